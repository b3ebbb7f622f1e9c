package compress

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
)

// ReplaceStart returns the stored form of plain, a result of [Plain], with start in place of its
// first oldBytes. Closing the result closes plain.
//
// If the data is compressed, start must have oldBytes, too. Only the blocks that contain start are
// then compressed again.
func ReplaceStart(plain Data, oldBytes int64, start []byte) (Data, error) {
	r, isUnpacked := plain.(*reader)
	if !isUnpacked {
		rest := io.NewSectionReader(plain, oldBytes, plain.Size()-oldBytes)
		return joined{plain, []part{bytes.NewReader(start), rest}}, nil
	}
	if int64(len(start)) != oldBytes {
		return nil, fmt.Errorf("replacing %d compressed bytes by %d", oldBytes, len(start))
	}
	blocks := (oldBytes + blockBytes - 1) / blockBytes
	end := min(blocks*blockBytes, r.size)
	var changed bytes.Buffer
	if _, err := Write(&changed, true, func(w io.Writer) error {
		unchanged := io.NewSectionReader(r, oldBytes, end-oldBytes)
		_, err := io.Copy(w, io.MultiReader(bytes.NewReader(start), unchanged))
		return err
	}); err != nil {
		return nil, err
	}
	// changed is complete compressed data. The other frames belong before its lengths, and their
	// lengths after these.
	lengthsEnd := changed.Len() - sizeBytes
	framesEnd := lengthsEnd - int(blocks)*lengthBytes
	frames, tail := changed.Bytes()[:framesEnd], changed.Bytes()[framesEnd:lengthsEnd]
	kept := r.offsets[blocks:]
	for k, offset := range kept[1:] {
		tail = binary.LittleEndian.AppendUint32(tail, uint32(offset-kept[k]))
	}
	tail = binary.LittleEndian.AppendUint64(tail, uint64(r.size))
	keptFrames := io.NewSectionReader(r.stored, kept[0], kept[len(kept)-1]-kept[0])
	return joined{r.stored, []part{bytes.NewReader(frames), keptFrames, bytes.NewReader(tail)}}, nil
}

type part interface {
	io.ReaderAt
	Size() int64
}

// joined is the concatenation of its parts.
type joined struct {
	io.Closer
	parts []part
}

// Size implements [Data].
func (j joined) Size() (size int64) {
	for _, p := range j.parts {
		size += p.Size()
	}
	return size
}

// ReadAt implements [Data].
func (j joined) ReadAt(p []byte, offset int64) (done int, err error) {
	for _, next := range j.parts {
		if count := int(min(int64(len(p)-done), next.Size()-offset)); count > 0 {
			n, err := next.ReadAt(p[done:done+count], offset)
			if done += n; n < count {
				return done, err
			}
		}
		offset = max(0, offset-next.Size())
	}
	if done < len(p) {
		return done, io.EOF
	}
	return done, nil
}
