package producttest

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/waittest"
)

// renewals loses a hidden field, and sets the number of its schema when it is restored.
type renewals struct {
	Schema int
	Starts []time.Time
	total  float64
}

func (r *renewals) UnmarshalJSON(data []byte) error {
	type fields renewals
	err := json.Unmarshal(data, (*fields)(r))
	r.Schema = 1
	return err
}

// A price rounds itself to cents.
type price float64

func (p price) MarshalJSON() ([]byte, error) { return fmt.Appendf(nil, "%.2f", float64(p)), nil }

type renew struct {
	Start time.Time
	Price price
}

// applyRenew returns the hours in UTC at which the subscriptions end, six months later.
func applyRenew(r *renewals, c renew) (hours string, _ error) {
	r.Schema = 1
	r.Starts, r.total = append(r.Starts, c.Start), r.total+float64(c.Price)
	for _, start := range r.Starts {
		hours += fmt.Sprint(start.AddDate(0, 6, 0).UTC().Hour())
	}
	return hours, nil
}

// A warningLog collects the records of a logger.
type warningLog struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *warningLog) Write(record []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(record)
}

func (l *warningLog) logger() hclog.Logger {
	return hclog.New(&hclog.LoggerOptions{Level: hclog.Warn, Output: l})
}

func (l *warningLog) has(text string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Contains(l.text.String(), text)
}

func (l *warningLog) await(t *testing.T, text string) {
	t.Helper()
	waittest.Until(t, "a warning with "+text, func() bool { return l.has(text) })
}

// In Berlin, six months after 09:00 in January is 07:00 UTC in time.Local, and 08:00 in a fixed
// zone.
func TestCommandsKeepTheirZonesOutsideUTC(t *testing.T) {
	if !proctest.IsAlone(t, "TZ=Europe/Berlin") {
		return
	}
	command := renew{time.Date(2026, 1, 15, 9, 0, 0, 0, time.Local), 0}
	released, _ := json.Marshal(command) // as both releases write it
	for name, c := range map[string]struct {
		isOld bool
		zones raftactor.TimeZones
		hour  string
	}{
		"22dacac":     {true, "", "7"},
		"065d517":     {true, raftactor.FixedZones, "8"},
		"a new group": {false, "", "8"},
		"a local one": {false, raftactor.LocalZones, "7"},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T) {
				var log warningLog
				o := reachable(t)
				o.Dir, o.InMemory, o.TimeZones, o.Logger = t.TempDir(), false, c.zones, log.logger()
				system := newSystem(t)
				v, err := raftactor.Open(system, "value", o, applyRenew)
				must(t, err)
				if c.isOld {
					client := raft.NewClient(system, v.PID())
					_, err = client.Propose(t.Context(), released)
					client.Close()
				} else {
					_, err = v.Propose(t.Context(), command)
				}
				must(t, errors.Join(err, v.Close(t.Context())))

				v = openValue(t, o, applyRenew) // from the log
				afterLog := propose(t, v, command)
				v = restarted(t, v, o, applyRenew)
				if got := propose(t, v, command); afterLog+got != strings.Repeat(c.hour, 5) {
					t.Errorf("got %s and %s, want only %s", afterLog, got, c.hour)
				}
				client, err := raftactor.Connect(newSystem(t), "value", o.Address,
					raftactor.Options{Insecure: true, TimeZones: c.zones}, applyRenew)
				must(t, err)
				defer client.Close(t.Context())
				for change, err := range client.Watch(t.Context()) {
					if must(t, err); change.Command == nil {
						propose(t, client, command)
						continue
					}
					if change.Result != strings.Repeat(c.hour, 4) {
						t.Errorf("a client's copy has %s, want only %s", change.Result, c.hour)
					}
					break
				}
				if name == "22dacac" {
					log.await(t, "Options.TimeZones")
				} else if log.has("Options.TimeZones") {
					t.Error("got a warning")
				}
			})
		})
	}
}

func TestAnUnknownChoiceOfZonesIsRefused(t *testing.T) {
	_, err := raftactor.Open(newSystem(t), "value", raftactor.Options{TimeZones: "Berlin"}, applyRenew)
	expectError(t, err, `invalid TimeZones "Berlin": want "local" or "fixed"`)
	t.Setenv("RAFTACTOR_TIME_ZONES", "utc")
	_, err = raftactor.OptionsFromEnv()
	expectError(t, err, "RAFTACTOR_TIME_ZONES=utc")
	t.Setenv("RAFTACTOR_TIME_ZONES", "fixed")
	if o, err := raftactor.OptionsFromEnv(); o.TimeZones != raftactor.FixedZones {
		t.Errorf("got %q, %v", o.TimeZones, err)
	}
}
