package report

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"slices"

	"example.com/raftactor/bench/internal/page"
	"example.com/raftactor/bench/internal/workload"
)

// A Report is all of a run, for machines.
type Report struct {
	Command string
	Commit  string `json:",omitempty"`
	Machine page.Machine
	Model   *ModelInfo `json:",omitempty"` // nil on real hardware
	Series  []*Series
}

// WriteJSON writes the report to a file, or to standard output if that is "-".
func WriteJSON(name string, r Report, stdout io.Writer) error {
	text, err := json.MarshalIndent(r, "", "\t")
	if err != nil {
		return err
	}
	text = append(text, '\n')
	if name == "-" {
		_, err = stdout.Write(text)
		return err
	}
	return os.WriteFile(name, text, 0o644)
}

// ReadJSON reads what WriteJSON has written.
func ReadJSON(name string) (Report, error) {
	var r Report
	text, err := os.ReadFile(name)
	if err != nil {
		return r, err
	}
	if err := json.Unmarshal(text, &r); err != nil {
		return r, fmt.Errorf("%s is no report of -json: %w", name, err)
	}
	for _, s := range r.Series {
		if s == nil || !slices.Contains(workload.Names(), s.Cell.Workload) {
			return r, fmt.Errorf("%s has a workload that this version does not know", name)
		}
	}
	return r, nil
}

// good are the series of a report that have figures.
func good(r Report) []*Series {
	return slices.DeleteFunc(slices.Clone(r.Series), func(s *Series) bool {
		return len(s.Rounds) == 0 || s.Error != ""
	})
}
