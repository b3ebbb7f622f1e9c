package raftctl

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/admin"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/resources"
)

// flipInLog damages the first occurrence of a text in the only segment of a store.
func flipInLog(t *testing.T, dir, text string) {
	files, _ := filepath.Glob(filepath.Join(dir, "*.wal"))
	data, err := os.ReadFile(files[0])
	must(t, err)
	data[bytes.Index(data, []byte(text))] ^= 1
	must(t, os.WriteFile(files[0], data, 0o600))
}

// startStored is the program of docs/programming/groups.md.
func (h *tenantHost) startStored(want ...string) {
	h.t.Helper()
	got, err := raftactor.StoredGroups(newSystem(), h.options)
	if err != nil || !slices.Equal(got, want) {
		h.t.Fatalf("got the stored groups %v and %v, want %v", got, err, want)
	}
	h.start(got...)
}

func (h *tenantHost) expectReadiness(code int, want string) {
	h.t.Helper()
	w, request := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/readyz", nil)
	admin.SystemHandler(admin.Options{}, h.system).ServeHTTP(w, request)
	if w.Code != code || !strings.Contains(w.Body.String(), want) {
		h.t.Errorf("got %d and %s, want %d and %q", w.Code, w.Body, code, want)
	}
}

func (h *tenantHost) expectMarker(want bool) {
	h.t.Helper()
	if got := resources.IsRepaired(h.options.Dir); got != want {
		h.t.Errorf("the store has the marker of a repair: got %t, want %t", got, want)
	}
}

// emptyByRepair stops a process, and has a repair empty all its members.
func (h *tenantHost) emptyByRepair() {
	h.stop()
	removeFiles(h.t, h.options.Dir, "*.end")
	mustCtl(h.t, "wal", "repair", h.options.Dir, "--yes")
}

func TestHealingBringsBackAllGroupsThatStillExist(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, c := range map[string]struct {
		damage     func(t *testing.T, dir string)
		hidesNames bool
	}{
		"no end file": {func(t *testing.T, dir string) { removeFiles(t, dir, "*.end") }, false},
		"no log":      {func(t *testing.T, dir string) { removeFiles(t, dir, "*.wal") }, true},
		"the header":  {func(t *testing.T, dir string) { flipInLog(t, dir, "raftwal") }, true},
		"a name":      {func(t *testing.T, dir string) { flipInLog(t, dir, "g0002") }, true},
	} {
		simulateAs(t, name, func(t *testing.T) {
			hosts := startTenantHosts(t, onDisk(t))
			h := hosts[2]
			h.stop()
			c.damage(t, h.options.Dir)
			must(t, hosts[0].values["g0000"].Delete(withDeadline(t)))
			h.options.Heal = true
			h.startStored(tenantNames()[1:]...)
			time.Sleep(5 * time.Second)
			h.expectMarker(c.hidesNames)
			hosts[0].stop()
			h.expectTotals(0, 7)
		})
	}
}

func TestHealingOfHiddenGroupsNeedsTheirMajorities(t *testing.T) {
	simulate(t, func(t *testing.T) {
		hosts := startTenantHosts(t, onDisk(t))
		h := hosts[2]
		h.stop()
		flipInLog(t, h.options.Dir, "raftwal")
		h.options.Heal = true
		for k, want := range []string{"has no working quorum", "the corruption hides the groups"} {
			hosts[k].stop()
			_, err := raftactor.StoredGroups(newSystem(), h.options)
			if !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
		h.expectMarker(false)
	})
}

func TestAnEmptiedGroupIsReportedUntilItIsOpenedOrDeleted(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		hosts := startTenantHosts(t, onDisk(t))
		h := hosts[2]
		h.emptyByRepair()
		h.start(tenantNames()[1:]...)
		time.Sleep(5 * time.Second)
		h.expectReadiness(http.StatusServiceUnavailable, "not opened again (g0000)")
		expectOutput(t, exitOK, "not opened again (g0000)",
			"status", "--group=g0001", "--insecure", "--at", h.options.Address)
		must(t, hosts[0].values["g0000"].Delete(withDeadline(t)))
		time.Sleep(20 * time.Second)
		h.expectReadiness(http.StatusOK, "ok")
		h.expectMarker(false)
	})
}

func TestASilentGroupHoldsUpNoOtherAfterARepair(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		hosts := startTenantHosts(t, onDisk(t))
		h := hosts[2]
		h.emptyByRepair()
		must(t, hosts[1].values["g0000"].Close(t.Context()))
		h.startStored(tenantNames()...)
		time.Sleep(10 * time.Second)
		h.expectReadiness(http.StatusOK, "ok")
		h.expectMarker(true)
		propose(t, listCalled(t, h.system, "new", raftactor.Options{Dir: h.options.Dir}), "a")
	})
}

func TestAnEmptiedMemberFindsTheTombstoneOfProcessesThatStartLater(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		hosts := startTenantHosts(t, onDisk(t))
		h := hosts[2]
		h.emptyByRepair()
		must(t, hosts[0].values["g0000"].Delete(withDeadline(t)))
		hosts[0].stop()
		hosts[1].stop()
		h.startStored(tenantNames()...)
		hosts[0].startStored(tenantNames()[1:]...)
		hosts[1].startStored(tenantNames()[1:]...)
		time.Sleep(10 * time.Second)
		if err := h.values["g0000"].Err(); !errors.Is(err, raftactor.ErrDeleted) {
			t.Errorf("got %v, want ErrDeleted", err)
		}
		h.expectMarker(false)
	})
}

func TestTheAdviceForLoneMembersNamesThemAllAndKeepsTheirData(t *testing.T) {
	simulate(t, func(t *testing.T) {
		o, system := raftactor.Options{Dir: t.TempDir()}, newSystem()
		first := listCalled(t, system, "a", o)
		propose(t, first, "damaged")
		later := listCalled(t, system, "b", o)
		propose(t, later, "kept")
		must(t, errors.Join(first.Close(t.Context()), later.Close(t.Context())))
		damageEntry(t, o.Dir, "damaged")
		advice := "raftctl recover " + o.Dir + " --all --into NEW-DIR"
		if _, err := raftactor.StoredGroups(system, o); !strings.Contains(fmt.Sprint(err), advice) {
			t.Errorf("got %v, want %q", err, advice)
		}
		expectOutput(t, exitFailed, "from nothing: a/1, b/1\n", "wal", "repair", o.Dir)
		expectOutput(t, exitFailed, "a, b. To keep their data, run: "+advice,
			"wal", "repair", o.Dir)
		into := t.TempDir()
		mustCtl(t, "recover", o.Dir, "--all", "--into", into, "--yes")
		expectList(t, listCalled(t, system, "b", raftactor.Options{Dir: into}), "kept")
	})
}
