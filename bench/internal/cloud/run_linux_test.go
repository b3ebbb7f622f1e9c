package cloud

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// The guest runs the same test again, and its failures reach the output of the first process. A
// busy host is slower than the model, so the test has only lower bounds for times.
func TestTheModelDelaysAndKeepsData(t *testing.T) {
	if !IsChild() {
		if err := Check(); err != nil {
			t.Skip(err)
		}
	}
	var out bytes.Buffer
	code, err := Run(Config{
		Model: Model{Volume: Slow, RoundTrip: 30 * ms}, Volumes: 1,
		Args: []string{"-test.run=^" + t.Name() + "$"}, Stdout: &out, Stderr: &out,
	}, func(h *Host) int {
		if c, err := h.Calibrate(); err != nil || c.RoundTrip < 30*ms || c.Write < 2800*ms/1000 {
			t.Errorf("got %#v, %v, want a round trip of 30 ms and a write of 3 ms", c, err)
		}
		for range 2 { // the second volume reuses the loop device
			if err := tryVolume(h); err != nil {
				t.Error(err)
			}
		}
		return 0
	})
	if code != 0 || err != nil {
		t.Errorf("got the exit code %d, the error %v, and\n%s", code, err, &out)
	}
}

func tryVolume(h *Host) error {
	dir := filepath.Join(h.Dir(), "volume")
	v, err := h.Mount(dir)
	if err != nil {
		return err
	}
	if _, err := h.Mount(dir + "2"); err == nil {
		return errors.New("mounted more volumes than configured")
	}
	if files, err := os.ReadDir(dir); err != nil || len(files) > 0 {
		return fmt.Errorf("a new volume: got %v, %v, want no file", files, err)
	}
	isDirect, err := os.ReadFile(fmt.Sprintf("/sys/block/loop%d/loop/dio", v.loops[0]))
	if err != nil || string(isDirect) != "1\n" {
		return fmt.Errorf("direct I/O: got %q, %v, want 1, so that requests overlap", isDirect, err)
	}
	return errors.Join(tryFile(filepath.Join(dir, "file")), v.Unmount())
}

// tryFile writes the bytes of a quarter of a second, and reads them from the device.
func tryFile(name string) error {
	want := bytes.Repeat([]byte("seven b"), Slow.MiBPerSecond<<20/4/7)
	f, err := os.Create(name)
	if err != nil {
		return err
	}
	defer f.Close()
	start := time.Now()
	if _, err := f.Write(want); err != nil {
		return err
	}
	if err := f.Sync(); err != nil {
		return err
	}
	if err := unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED); err != nil {
		return err
	}
	if got, err := os.ReadFile(name); err != nil || !bytes.Equal(got, want) {
		return fmt.Errorf("reading: got %d bytes, %v, want the written data", len(got), err)
	}
	if got, want := time.Since(start), time.Second/2-burst; got < want {
		return fmt.Errorf("writing and reading: got %v, want at least %v", got, want)
	}
	return nil
}
