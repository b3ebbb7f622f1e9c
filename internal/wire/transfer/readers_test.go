package transfer

import (
	"bytes"
	"io"
	"testing"
	"time"

	"example.com/raftactor/internal/platform/compress"
	"example.com/raftactor/node"
)

// A countingStorage has one snapshot, and counts its open readers.
type countingStorage struct {
	node.Storage
	data    []byte
	readers int
}

func (s *countingStorage) OpenSnapshot(node.SnapshotMeta) (node.SnapshotReader, error) {
	s.readers++
	return countedReader{bytes.NewReader(s.data), s}, nil
}

type countedReader struct {
	*bytes.Reader
	storage *countingStorage
}

func (r countedReader) Close() error {
	r.storage.readers--
	return nil
}

func compressedStorage(t *testing.T, plain string) *countingStorage {
	var stored bytes.Buffer
	_, err := compress.Write(&stored, true, func(w io.Writer) error {
		_, err := io.WriteString(w, plain)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return &countingStorage{data: stored.Bytes()}
}

func readWhole(r *Readers, s *countingStorage, acceptsCompressed bool) (string, error) {
	request := PartRequest{Index: 1, AcceptsCompressed: acceptsCompressed}
	_, _, data, err := r.Read(s, node.SnapshotMeta{Index: 1}, request)
	return string(data), err
}

func TestClientsOfOneSnapshotGetTheFormsThatTheyAskFor(t *testing.T) {
	storage, readers := compressedStorage(t, "state"), &Readers{}
	defer readers.Close()
	for accepts, want := range map[bool]string{false: "state", true: string(storage.data)} {
		if got, err := readWhole(readers, storage, accepts); got != want || err != nil {
			t.Errorf("got %q, %v, want %q", got, err, want)
		}
	}
}

func TestASnapshotWithADamagedEndIsClosedAgain(t *testing.T) {
	storage := compressedStorage(t, "state")
	storage.data = storage.data[:len(storage.data)-1]
	if _, err := readWhole(&Readers{}, storage, false); err == nil || storage.readers != 0 {
		t.Errorf("got %v and %d readers, want an error and none", err, storage.readers)
	}
}

// A request has a goroutine of its own, which may run after its member has closed the storage. In
// https://github.com/hashicorp/raft/issues/262, a snapshot stayed open after such a stop.
func TestALateRequestOpensNoSnapshotOfAStoppedMember(t *testing.T) {
	storage, readers := &countingStorage{data: []byte("state")}, &Readers{}
	if _, err := readWhole(readers, storage, false); err != nil {
		t.Fatal(err)
	}
	readers.Close()
	if _, err := readWhole(readers, storage, false); err == nil || storage.readers != 0 {
		t.Errorf("got %v and %d readers, want an error and none", err, storage.readers)
	}
}

// A hangingStorage reports that a snapshot is being opened, and then waits until it is released.
type hangingStorage struct {
	node.Storage
	entered, released chan struct{}
}

func (s hangingStorage) OpenSnapshot(node.SnapshotMeta) (node.SnapshotReader, error) {
	close(s.entered)
	<-s.released
	return nil, io.ErrUnexpectedEOF
}

func TestCloseDoesNotWaitForAReadThatHangs(t *testing.T) {
	s, readers := hangingStorage{nil, make(chan struct{}), make(chan struct{})}, &Readers{}
	defer close(s.released)
	go readers.Read(s, node.SnapshotMeta{Index: 1}, PartRequest{Index: 1})
	<-s.entered
	closed := make(chan struct{})
	go func() {
		readers.Close()
		close(closed)
	}()
	select {
	case <-closed:
	case <-time.After(time.Minute):
		t.Error("Close waits for the disk")
	}
}
