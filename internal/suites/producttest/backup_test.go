package producttest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/persist"
)

// A failingCodec fails to encode the state on demand.
type failingCodec struct{ fails atomic.Bool }

func (c *failingCodec) Marshal(v any) ([]byte, error) {
	if _, isState := v.(*bank); isState && c.fails.Load() {
		return nil, errors.New("no room")
	}
	return json.Marshal(v)
}

func (*failingCodec) Unmarshal(data []byte, v any) error { return json.Unmarshal(data, v) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestBackupFailsWithItsSnapshot(t *testing.T) {
	simulate(t, func(t *testing.T) {
		codec := &failingCodec{}
		v := open(t, newSystem(t), raftactor.Options{Codec: codec})
		defer v.Close(context.Background())
		must(t, v.Backup(t.Context(), io.Discard))
		_, err := v.Propose(t.Context(), transfer{"ann", "bob", 1})
		must(t, err)
		codec.fails.Store(true)
		if err := v.Backup(t.Context(), io.Discard); err == nil || !strings.Contains(err.Error(), "no room") {
			t.Errorf("got %v, want the snapshot's error instead of an old snapshot", err)
		}
	})
}

// Each backup has the acknowledged commands, also if another snapshot is in progress.
func TestConcurrentBackupsAreComplete(t *testing.T) {
	simulate(t, func(t *testing.T) {
		v := open(t, newSystem(t), raftactor.Options{Dir: t.TempDir()})
		defer v.Close(context.Background())
		var all sync.WaitGroup
		for range 4 {
			name := filepath.Join(t.TempDir(), "backup")
			all.Go(func() {
				for range 5 {
					if err := checkBackup(t.Context(), v, name); err != nil {
						t.Error(err)
						return
					}
				}
			})
		}
		all.Wait()
	})
}

func checkBackup(ctx context.Context, v *bankValue, name string) error {
	if _, err := v.Propose(ctx, transfer{"ann", "bob", 1}); err != nil {
		return err
	}
	status, err := v.Status(ctx)
	if err != nil {
		return err
	}
	var data bytes.Buffer
	if err := errors.Join(v.Backup(ctx, &data), os.WriteFile(name, data.Bytes(), 0o600)); err != nil {
		return err
	}
	backup, err := persist.OpenBackup(name)
	if err != nil {
		return err
	}
	defer backup.Close()
	if uint64(backup.Meta.Index) < status.AppliedIndex {
		return fmt.Errorf("the backup ends at %d, want %d", backup.Meta.Index, status.AppliedIndex)
	}
	return nil
}

// The parts of a backup reuse their memory.
func TestALargeBackupHasEachPart(t *testing.T) {
	simulate(t, func(t *testing.T) {
		v := openValue(t, raftactor.Options{}, applyEdit)
		for _, letter := range []string{"a", "b", "c", "d"} {
			propose(t, v, edit{Key: letter, Value: letter, Repeat: 1 << 20})
		}
		var data bytes.Buffer
		name := filepath.Join(t.TempDir(), "backup")
		must(t, errors.Join(v.Backup(t.Context(), &data), os.WriteFile(name, data.Bytes(), 0o600)))
		backup, err := persist.OpenBackup(name)
		must(t, err)
		defer backup.Close()
		state, err := io.ReadAll(io.NewSectionReader(backup, 0, backup.Size()))
		must(t, err)
		for _, letter := range []string{"a", "b", "c", "d"} {
			if !bytes.Contains(state, []byte(`"`+strings.Repeat(letter, 1<<20)+`"`)) {
				t.Errorf("the backup lacks the value of %s", letter)
			}
		}
	})
}

// openSnapshotFiles returns the number of this process's descriptors for the snapshots of a store.
func openSnapshotFiles(t *testing.T, dir string) (count int) {
	descriptors, err := filepath.Glob("/proc/self/fd/*")
	if must(t, err); len(descriptors) == 0 {
		t.Skip("the system does not list the open files")
	}
	for _, descriptor := range descriptors {
		file, _ := os.Readlink(descriptor) // it may have been closed meanwhile
		if strings.HasPrefix(file, filepath.Join(dir, "snapshots", "books-")) {
			count++
		}
	}
	return count
}

// A process may have more groups than descriptors.
func TestASnapshotWaitsForRepeatedRequestsWithoutAnOpenFile(t *testing.T) {
	for name, size := range map[string]int{"one part": 10, "many parts": 500 << 10} {
		t.Run(name, func(t *testing.T) {
			withFakeTime(t, func(t *testing.T, system *actor.ActorSystem) {
				o := raftactor.Options{Dir: t.TempDir(), Compress: size > 10}
				v, err := raftactor.Open(system, "books", o, applyEdit)
				must(t, err)
				defer v.Close(context.Background())
				read := func(index uint64) *raft.SnapshotPart {
					t.Helper()
					request := &raft.ReadSnapshot{Index: index}
					reply, err := system.Root.RequestFuture(v.PID(), request, time.Second).Result()
					part, ok := reply.(*raft.SnapshotPart)
					if !ok {
						t.Fatalf("got %v and %v, want a part", reply, err)
					}
					return part
				}
				expectFiles := func(want int) {
					t.Helper()
					synctest.Wait()
					files, err := os.ReadDir(filepath.Join(o.Dir, "snapshots"))
					if open := openSnapshotFiles(t, o.Dir); len(files) != want || open != 0 {
						t.Errorf("got %d files, %d open, and %v, want %d, none open", len(files),
							open, err, want)
					}
				}
				propose(t, v, edit{Key: "a", Value: "a", Repeat: size})
				must(t, v.Backup(t.Context(), io.Discard))
				first := read(0)
				expectFiles(1)

				propose(t, v, edit{Key: "a", Value: "b", Repeat: size})
				must(t, v.Snapshot(t.Context()))
				time.Sleep(50 * time.Second)
				if again := read(first.Index); !bytes.Equal(again.Data, first.Data) {
					t.Error("the repeated request got different data")
				}
				expectFiles(2)
				time.Sleep(61 * time.Second)
				expectFiles(1)
			})
		})
	}
}
