package replay

import (
	"cmp"

	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/vfs"
)

// Salvage calls visit with every intact batch in a directory in order, including batches after
// damage.
func Salvage(fs vfs.FS, dir string, visit func(*Batch) error) error {
	r := &reader{fs: fs, log: &Log{Dir: dir}}
	if err := r.readHeaders(); err != nil {
		return err
	}
	for _, g := range r.all {
		if err := r.salvage(g, visit); err != nil {
			return err
		}
	}
	return nil
}

// salvage calls visit with every intact batch of a segment.
func (r *reader) salvage(g *Segment, visit func(*Batch) error) (err error) {
	if g.headerErr != nil {
		return nil
	}
	if err := r.open(g); err != nil {
		return err
	}
	defer r.file.close()
	failed := r.file.blocks(format.BlockBytes, func(offset int64, block []byte) bool {
		c, b := cursor{segment: g, file: &r.file, offset: offset}, Batch{}
		h, _, invalid := c.header(block, offset)
		if invalid != nil {
			return false
		}
		c.position = format.Position{Sequence: h.Durable, Chain: h.Previous}
		if _, err = c.next(&b); b.Segment != nil && b.successor() == 0 {
			err = visit(&b)
		}
		return err != nil
	})
	return cmp.Or(err, failed)
}
