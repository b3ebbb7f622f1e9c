package link

import (
	"math"
	"testing"
)

func TestTheLastMarkIsEchoedOnce(t *testing.T) {
	c := &conn{t: new(Transport), queue: newQueue(math.MaxInt32)}
	for offset := range int64(2) {
		f := new(coder)
		f.encodePart(partMark, func() { f.mark(&mark{offset: offset, sentAt: 7}) })
		f.decodes = true
		f.decodeParts(func(kind uint8) { c.handle(f, kind) })
	}
	w, got := writer{conn: c, pace: newPace(nil)}, mark{}
	f := &coder{decodes: true, data: w.nextFrame().data[prefixBytes:]}
	f.decodeParts(func(kind uint8) {
		if kind == partEcho {
			f.mark(&got)
		}
	})
	if want := (mark{offset: 1, sentAt: 7}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if w.nextFrame() != nil {
		t.Error("got a second frame")
	}
}
