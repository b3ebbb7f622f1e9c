package cloud

import (
	"errors"
	"flag"
	"fmt"
	"time"
)

// A Model describes the hardware.
type Model struct {
	Volume VolumeType
	// RoundTrip is added to the round trip of each connection on 127.0.0.1. Zero adds nothing.
	RoundTrip time.Duration
	// FileGiB, if positive, is the size of each volume, whose data is then in a temporary file. That
	// serves data sets larger than memory, but the host's disk can add to the volume's latency. By
	// default, a volume has 8 GiB and is in memory.
	FileGiB int64
}

// A VolumeType has the limits of each volume. Reads and writes share them.
type VolumeType struct {
	Name                string
	Latency             time.Duration
	OperationsPerSecond int
	MiBPerSecond        int
}

// The rates of these volumes are those of AWS gp3 and Azure P10. The latencies are assumed.
var (
	Fast = VolumeType{"fast", time.Millisecond, 3000, 125}
	Slow = VolumeType{"slow", 3 * time.Millisecond, 500, 100}
)

// BetweenZones is the default model.
var BetweenZones = Model{Volume: Fast, RoundTrip: time.Millisecond}

// The assumptions that all models share.
const (
	// jitterPercent is the largest deviation of a request's latency, in each direction.
	jitterPercent = 20
	// burst is the longest idle time for which a volume saves up its rates.
	burst = 50 * time.Millisecond
	// linkBytesPerSecond is the speed of the link to a volume, which also limits a burst.
	linkBytesPerSecond = 1e9
	// requestKiBMax is the size from which a request counts as several operations.
	requestKiBMax = 256
	// inMemoryBytes is the size of a volume without FileGiB.
	inMemoryBytes = 8 << 30
)

func (m Model) volumeBytes() int64 {
	if m.FileGiB > 0 {
		return m.FileGiB << 30
	}
	return inMemoryBytes
}

const roundTripMax = time.Second

// DefineFlags sets the default model, and defines the flags -volume and -rtt, which change it.
func (m *Model) DefineFlags(set *flag.FlagSet) {
	*m = BetweenZones
	set.Func("volume", fmt.Sprintf("run on a model of cloud hardware with volumes of this `type`: "+
		"%v, the default, or %v", Fast, Slow), m.setVolume)
	set.Func("rtt", "run on a model of cloud hardware with this `time` for a round trip: "+
		"1ms between zones, the default, or 30ms between regions", m.setRoundTrip)
}

func (m *Model) setVolume(name string) error {
	for _, volume := range []VolumeType{Fast, Slow} {
		if volume.Name == name {
			m.Volume = volume
			return nil
		}
	}
	return errors.New("want " + Fast.Name + " or " + Slow.Name)
}

func (m *Model) setRoundTrip(text string) error {
	roundTrip, err := time.ParseDuration(text)
	if err != nil || roundTrip < 0 || roundTrip > roundTripMax {
		return fmt.Errorf("want a time from 0s to %v, such as 30ms", roundTripMax)
	}
	m.RoundTrip = roundTrip
	return nil
}

// String returns the name and the limits.
func (v VolumeType) String() string {
	return fmt.Sprintf("%s (%v, %d IOPS, %d MiB/s)",
		v.Name, v.Latency, v.OperationsPerSecond, v.MiBPerSecond)
}

// Assumptions returns the paragraph that belongs beside each figure from the model.
func (m Model) Assumptions() string {
	return fmt.Sprintf("This is a model of cloud hardware, not a cloud. Each member has ext4 on a "+
		"volume of its own, of the type %v. The latency varies by up to %d %%. A volume has no "+
		"write cache, admits requests of up to %d KiB in their order, and saves up its rates for "+
		"at most %v. The network has a round trip of %v, no loss and no limit of bandwidth. The "+
		"members and the model share the host's cores.",
		m.Volume, jitterPercent, requestKiBMax, burst, m.RoundTrip)
}
