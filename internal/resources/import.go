package resources

import (
	"cmp"
	"errors"
	"io"
	"math/rand/v2"
	"time"

	"example.com/raftactor/internal/platform/compress"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
)

// emptySessions is the header of a snapshot whose group has never had a session.
var emptySessions = session.EncodeHeader(new(session.Table))

// A FirstState is the state with which an imported group begins.
type FirstState struct {
	// Index is the index of the snapshot. Version is the version of the program.
	Index   node.Index
	Version uint32
	// Voters are the group's initial members. The incarnation of the importing member is filled in
	// from its store.
	Voters []node.Member
	// Data is the state machine's part of the snapshot.
	Data io.WriterTo
	// Compress stores the snapshot compressed.
	Compress bool
	// Check is called after Data is stored, and returns an error if the data cannot be restored. It
	// may be nil.
	Check func(io.Reader) error
}

// Import installs the first snapshot of a new group in a member without data, and returns what the
// store then contains. After an error or a crash, the member has either the whole state or none of
// it.
func (res *Set) Import(group string, id node.ID, first FirstState) (Stored, error) {
	var storage node.Storage
	err := whileInUse(time.Second, func() (err error) {
		storage, err = res.Store.Open(group, id)
		return err
	})
	if err != nil {
		return Stored{}, err
	}
	if err := cmp.Or(first.install(storage, id), storage.Close()); err != nil {
		return Stored{}, err
	}
	return res.read(group, id, time.Second)
}

func (f FirstState) install(storage node.Storage, id node.ID) error {
	log := storage.Log()
	if log.LastIndex() > 1 {
		return errors.New("the store has data of this member already")
	}
	meta := node.SnapshotMeta{Index: f.Index, Term: 1, ConfigurationIndex: f.Index}
	meta.Configuration = node.NewConfiguration(f.Voters...)
	var founders []node.ID
	for k, voter := range meta.Configuration.Members {
		founders = append(founders, voter.ID)
		if voter.ID == id {
			meta.Configuration.Members[k].Incarnation = log.Incarnation()
		}
	}
	meta.Configuration.Group, meta.Configuration.Version = node.GroupID(rand.Uint64()|1), f.Version
	var err error
	if meta.Handle, err = f.write(storage, meta); err != nil {
		return err
	}
	if err := f.check(storage, meta); err != nil {
		storage.DropSnapshot(meta.Handle)
		return err
	}
	state := log.HardState()
	state.Term = max(state.Term, meta.Term)
	// The snapshot comes last, because a crash may lose the last writes.
	err = cmp.Or(log.SetHardState(state), log.SetFounders(node.Voters(founders...)),
		log.Install(meta))
	if err != nil {
		return err
	}
	return rescue.Commit(storage)
}

func (f FirstState) write(storage node.Storage, meta node.SnapshotMeta) (handle any, err error) {
	w, err := storage.CreateSnapshot(meta)
	if err != nil {
		return nil, err
	}
	defer w.Abort()
	_, err = compress.Write(w, f.Compress, func(plain io.Writer) error {
		if _, err := plain.Write(emptySessions); err != nil {
			return err
		}
		_, err := f.Data.WriteTo(plain)
		return err
	})
	if err != nil {
		return nil, err
	}
	return w.Commit()
}

// check reads the snapshot back, and passes it to f.Check. This is the last chance to reject it:
// once the log refers to the snapshot, the import is never repeated.
func (f FirstState) check(storage node.Storage, meta node.SnapshotMeta) error {
	if f.Check == nil {
		return nil
	}
	stored, err := storage.OpenSnapshot(meta)
	if err != nil {
		return err
	}
	defer stored.Close()
	r, err := compress.Plain(stored)
	if err != nil {
		return err
	}
	start := int64(len(emptySessions))
	return f.Check(io.NewSectionReader(r, start, r.Size()-start))
}
