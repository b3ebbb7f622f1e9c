package report

import (
	"fmt"
	"strings"

	"example.com/raftactor/bench/internal/cloud"
)

// With -volume or -rtt, bench runs on a model of cloud hardware. The contenders do not know: the
// driver mounts a new volume on the directory of each replica, and loopback has the delay.

// A ModelInfo describes the model on which a report was measured.
type ModelInfo struct {
	// Assumptions is stored as text, so that -show repeats those of the run.
	Assumptions string
	Model       cloud.Model
	Calibration cloud.Calibration
}

// heading precedes the tables.
func (m *ModelInfo) heading() string {
	return fmt.Sprintf("On a model of cloud hardware, with %s volumes and a round trip of %v:",
		m.Model.Volume.Name, m.Model.RoundTrip)
}

// note follows the tables.
func (m *ModelInfo) note() string {
	return strings.TrimSpace(m.Assumptions + " " + m.Calibration.String())
}
