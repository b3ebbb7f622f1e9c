package producttest

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
	"example.com/raftactor/internal/observe/raftstatus"
)

// isSame compares the exported fields of two options. OptionsFromEnv also sets an unexported one.
func isSame(a, b raftactor.Options) bool {
	x, y := reflect.ValueOf(a), reflect.ValueOf(b)
	for k := range x.NumField() {
		if x.Type().Field(k).IsExported() && !x.Field(k).Equal(y.Field(k)) {
			return false
		}
	}
	return true
}

// The environment configures a member. A misspelt variable is an error.
func TestOptionsFromEnv(t *testing.T) {
	t.Setenv("RAFTACTOR_ID", "2")
	t.Setenv("RAFTACTOR_FOUNDERS", "1=db1:7001,2=db2:7001")
	t.Setenv("RAFTACTOR_INSECURE", "true")
	got, err := raftactor.OptionsFromEnv()
	want := raftactor.Options{ID: 2, Founders: "1=db1:7001,2=db2:7001", Insecure: true}
	if !isSame(got, want) || err != nil {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
	t.Setenv("RAFTACTOR_ID", "two")
	t.Setenv("RAFTACTOR_PEERS", "db1")
	_, err = raftactor.OptionsFromEnv()
	if err == nil || !strings.Contains(err.Error(), "RAFTACTOR_ID=two") || !strings.Contains(err.Error(), "RAFTACTOR_PEERS=db1: unknown") {
		t.Errorf("got %v, want both errors", err)
	}
}

func TestEachLimitHasAVariable(t *testing.T) {
	var want raftactor.Options
	limits, words := reflect.ValueOf(&want.Limits).Elem(), regexp.MustCompile(`[A-Z][a-z]*`)
	for k := range limits.NumField() {
		field := limits.Field(k)
		field.SetInt(int64(k + 1))
		name := strings.Join(words.FindAllString(limits.Type().Field(k).Name, -1), "_")
		t.Setenv("RAFTACTOR_"+strings.ToUpper(name), fmt.Sprint(field))
	}
	if got, err := raftactor.OptionsFromEnv(); !isSame(got, want) || err != nil {
		t.Errorf("got %+v, %v, want %+v", got.Limits, err, want.Limits)
	}
}

func TestLimitsInVariablesHaveUnits(t *testing.T) {
	t.Setenv("RAFTACTOR_PEER_TIMEOUT", "1.5s")
	t.Setenv("RAFTACTOR_QUEUE_BYTES_MAX", "32 MiB")
	t.Setenv("RAFTACTOR_SNAPSHOT_ENTRIES", "unlimited")
	want := raftactor.Options{PeerTimeout: 1500 * time.Millisecond, QueueBytesMax: 32 << 20}
	want.Limits.SnapshotEntries = raft.Unlimited
	if got, err := raftactor.OptionsFromEnv(); !isSame(got, want) || err != nil {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}

func TestAWrongVariableHasItsCause(t *testing.T) {
	for variable, want := range map[string]string{
		"RAFTACTOR_ELECTION_TIMEOUT=500":          "with its unit",
		"RAFTACTOR_COMMAND_BYTES_MAX=4MB":         "such as 512KiB",
		"RAFTACTOR_RETAIN_BYTES=9999999999999GiB": "such as 512KiB",
		"RAFTACTOR_PENDING_MAX=1KiB":              "a whole number",
		"RAFTACTOR_DIR=data # the volume":         "has a comment",
		"RAFTACTOR_DIR=\"data\"\t#the volume":     "has a comment",
		"RAFTACTOR_DIR= # in memory":              "has a comment",
		"RAFTACTOR_DIR=data\rRAFTACTOR_ID=1\r":    "has a carriage return",
		"RAFTACTOR_ID=1 # the first":              "has a comment",
	} {
		t.Run(variable, func(t *testing.T) {
			name, value, _ := strings.Cut(variable, "=")
			t.Setenv(name, value)
			_, err := raftactor.OptionsFromEnv()
			expectText(t, err, want)
		})
	}
}

func TestTheWordsOfACommentAreNoPatterns(t *testing.T) {
	t.Setenv("RAFTACTOR_TLS_MEMBERS", `"db-*" # but not web-*`)
	t.Setenv("RAFTACTOR_TLS_CLIENTS", "# formerly *\nshop\t#and admin\nurn:app#1")
	want := raftactor.Options{TLSMembers: "db-*", TLSClients: "shop\nurn:app#1"}
	if got, err := raftactor.OptionsFromEnv(); !isSame(got, want) || err != nil {
		t.Errorf("got %q and %q, %v, want %q and %q", got.TLSMembers, got.TLSClients, err,
			want.TLSMembers, want.TLSClients)
	}
}

func TestAnOddDirWithDataStaysInUse(t *testing.T) {
	for _, name := range []string{"data # 1", "data\rmore"} {
		dir := filepath.Join(t.TempDir(), name)
		must(t, os.MkdirAll(filepath.Join(dir, "snapshots"), 0o700))
		t.Setenv("RAFTACTOR_DIR", dir)
		if got, err := raftactor.OptionsFromEnv(); got.Dir != dir || err != nil {
			t.Errorf("got %q, %v, want %q", got.Dir, err, dir)
		}
	}
}

func TestANewDirMayHaveANumberSign(t *testing.T) {
	volume := filepath.Join(t.TempDir(), "disk # a")
	must(t, os.Mkdir(volume, 0o700))
	for value, want := range map[string]string{
		"shard #2/data": "shard #2/data", `"a # b"`: "a # b", volume: volume,
	} {
		t.Setenv("RAFTACTOR_DIR", value)
		if got, err := raftactor.OptionsFromEnv(); got.Dir != want || err != nil {
			t.Errorf("got %q, %v, want %q", got.Dir, err, want)
		}
	}
}

func TestACommentThatLooksLikeANumberLeadsToNoEmptyDir(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, dir := range []string{"data/snapshots", "data #3", "data #4/snapshots", "new"} {
		must(t, os.MkdirAll(dir, 0o700))
	}
	for value, isValid := range map[string]bool{
		"data #2nd disk": false, `"data" #2`: false, "data\t#2/3": false, "new #2": false,
		"data #3": false, "data #4 #5": false,
		"data #4": true, `"data #2"`: true, "data #3/store": true, "data#2": true,
	} {
		t.Setenv("RAFTACTOR_DIR", value)
		if got, err := raftactor.OptionsFromEnv(); (err == nil) != isValid {
			t.Errorf("%s: got %q, %v, want valid: %t", value, got.Dir, err, isValid)
		}
	}
	t.Setenv("RAFTACTOR_DIR", "data #2")
	if _, err := raftactor.OptionsFromEnv(); !strings.Contains(fmt.Sprint(err), "quote the name") {
		t.Errorf("got %v, want the remedy for a deliberate name", err)
	}
}

func TestAHugeCommandBytesMaxCarriesLargeCommands(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for _, limit := range []string{"unlimited", "4GiB"} {
		t.Run(limit, func(t *testing.T) {
			t.Setenv("RAFTACTOR_COMMAND_BYTES_MAX", limit)
			o, err := raftactor.OptionsFromEnv()
			must(t, err)
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				p := w.Processes(2)
				p[0].Options.Limits, p[1].Options.Limits = o.Limits, o.Limits
				_, err := openSink(t, "sink", p)[0].Propose(patient(t), strings.Repeat("x", 5<<20))
				must(t, err)
			})
		})
	}
}

func TestPeerTimeoutLetsMembersConnectOverASlowNetwork(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(2)
		for _, each := range p {
			each.Options.PeerTimeout, each.Options.Limits.ElectionTimeout = 12*time.Second, 6*time.Second
		}
		p[0].SetLink(simtest.Link{Delay: 1200 * time.Millisecond})
		values := openSumsAt(t, "sum", p...)
		time.Sleep(2 * time.Minute)
		add(t, values[0], 1)
		if got := statusOf(t, values[0]).Release; got != raftstatus.Release {
			t.Errorf("got the release %q, want %q", got, raftstatus.Release)
		}

		logs := logTo(p[0])
		p[0].Options.PeerTimeout = time.Second
		openSumsAt(t, "later", p[0])
		expectRecord(t, logs, "PeerTimeout is 1s, but 12s for the connections")
	})
}

func TestVariablesLimitTheCommandsInFlight(t *testing.T) {
	t.Setenv("RAFTACTOR_INSECURE", "true")
	t.Setenv("RAFTACTOR_IN_FLIGHT_MAX", "2")
	t.Setenv("RAFTACTOR_IN_FLIGHT_BYTES_MAX", "1KiB")
	limited, err := raftactor.OptionsFromEnv()
	must(t, err)
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p, o := w.Founder(), limited
		o.Founders, o.Dir = p.Options.Founders, p.Options.Dir
		member := closing(t)(raftactor.Open(p.System, "sum", o, addUp))
		client := closing(t)(raftactor.Connect(w.System(), "sum", p.Address, limited, addUp))
		add(t, client, 1)
		p.Disk.SetSyncTime(time.Second)
		for _, v := range []*sumValue{member, client} {
			start := time.Now()
			for k := range 3 {
				v.Submit(t.Context(), 1)
				if hasWaited := time.Since(start) >= time.Second; hasWaited != (k == 2) {
					t.Errorf("command %d is in flight after %v, want only the third to wait", k+1,
						time.Since(start))
				}
			}
			add(t, v, 1)
		}
		p.Disk.Heal()

		limited.InFlightMax = 1 << 16
		_, err := raftactor.Open(w.System(), "sum", limited, addUp)
		expectText(t, err, "InFlightMax is 65536")
		limited.InFlightBytesMax = -1
		_, err = raftactor.Connect(w.System(), "sum", p.Address, limited, addUp)
		expectText(t, err, "InFlightBytesMax is -1")
	})
}

func TestAnInvalidBooleanNamesTheValidOnes(t *testing.T) {
	for _, name := range []string{"IN_MEMORY", "HEAL", "COMPRESS", "TLS_SHARED", "INSECURE"} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("RAFTACTOR_"+name, "yes")
			_, err := raftactor.OptionsFromEnv()
			expectError(t, err, "RAFTACTOR_"+name+"=yes: want true or false")
		})
	}
}
