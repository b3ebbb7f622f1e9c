package raftactor

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/async"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/member"
	"example.com/raftactor/internal/value/codec"
	"example.com/raftactor/internal/value/paging"
	"example.com/raftactor/internal/value/state"
)

// A stateReader is the part of a [Value] that depends on its state alone. It reads the member in
// this process, or asks one in another.
type stateReader[S any] struct {
	group      *group.Group
	encoding   encoding
	askTimeout time.Duration
	// member and local are nil without a member in this process.
	member *member.Member
	local  *state.Guard[S]
	// pollers returns the client for requests that wait for a change.
	pollers func() *raft.Client
	// warnAmbiguous is that of the value's machine.
	warnAmbiguous func(call []byte)
}

// A stateCopy is a state that belongs to its reader.
type stateCopy[S any] struct {
	stateHeader
	state  *S
	origin codec.Origin
	// isPartial: the group's state has fields that this program does not know.
	isPartial bool
}

// pollPause is the time between the requests of a watcher for which no member can wait.
const pollPause = 250 * time.Millisecond

// fetch returns a copy of the state.
func (r *stateReader[S]) fetch(ctx context.Context, request string) (c stateCopy[S], err error) {
	read := func(s strictness) (decoding, err error) {
		c = stateCopy[S]{state: new(S), isPartial: s == lenient}
		err = r.ask(ctx, r.group.Client(), []byte(request), func(pages *paging.Reader) {
			c.state = new(S)
			if decoding = binary.Read(pages, binary.BigEndian, &c.stateHeader); decoding == nil {
				c.origin, decoding = r.encoding.decodeState(pages, c.state, s)
			}
		}, func(old raft.Result) {
			c.stateHeader = stateHeader{Index: old.Index}
			c.origin, decoding = r.encoding.decodeState(bytes.NewReader(old.Data), c.state, s)
		})
		return decoding, err
	}
	decoding, err := read(stored)
	if decoding != nil && err == nil {
		decoding, err = read(lenient)
	}
	if decoding != nil && err == nil {
		err = fmt.Errorf("raftactor: reading the state of %q: %w", r.group.Name(), decoding)
	}
	return c, err
}

// ask sends a request until read has got all pages of the answer that it wants. A member of 22dacac
// replies with its whole state, which readOld gets.
func (r *stateReader[S]) ask(
	ctx context.Context, client *raft.Client, request []byte,
	read func(*paging.Reader), readOld func(raft.Result),
) error {
	for pause := time.Millisecond; ; pause = min(2*pause, time.Second) {
		first, err := client.Query(ctx, request)
		if err != nil {
			return err
		}
		if !paging.IsPage(first.Data) {
			readOld(first)
			return nil
		}
		pages := paging.NewReader(first.Data, func(request []byte) ([]byte, error) {
			page, err := client.QueryLocal(ctx, request, 0)
			return page.Data, err
		})
		read(pages)
		if pages.Discard(); !errors.Is(pages.Err(), paging.ErrLost) {
			return pages.Err()
		}
		_ = async.Sleep(ctx, pause)
	}
}

// get returns the result of a query.
func (r *stateReader[S]) get(ctx context.Context, call queryCall[S]) ([]byte, error) {
	if r.local == nil {
		request := append([]byte(requestAnswer), call.encoded...)
		whole, _, err := r.askRemote(ctx, r.group.Client(), request, call)
		return whole, err
	}
	if _, err := r.member.Ready(ctx); err != nil {
		return nil, r.group.Explain(err)
	}
	return call.ask(func(see func(*S)) error { return r.readLocal(ctx, see) })
}

// readLocal calls see with the state of the member in this process.
func (r *stateReader[S]) readLocal(ctx context.Context, see func(*S)) error {
	switch err := r.local.ReadWithin(ctx, see); err {
	case nil:
		return nil
	case ctx.Err():
		return fmt.Errorf("raftactor: waiting for apply or a snapshot: %w: %w", raft.ErrNotApplied,
			err)
	default:
		return fmt.Errorf("%w: the member has failed: %w", raft.ErrNotApplied, err)
	}
}

// askRemote returns the result of a query from a member in another process. isOwn reports that this
// process has computed it from the whole state, so that the member has not waited for a change.
func (r *stateReader[S]) askRemote(
	ctx context.Context, client *raft.Client, request []byte, call queryCall[S],
) (whole []byte, isOwn bool, err error) {
	if isAmbiguous[S](call.encoded) {
		r.warnAmbiguous(call.encoded)
	} else {
		whole, isOwn, err = r.askByName(ctx, client, request, call)
		// Answers travel in pages. So a reply that is too large was the state, which fetch can get.
		if !errors.Is(err, raft.ErrTooLarge) {
			return whole, isOwn, err
		}
	}
	fetched, err := r.fetch(ctx, requestState)
	if err == nil {
		whole, err = call.ask(func(see func(*S)) error {
			see(fetched.state)
			return nil
		})
	}
	return whole, true, err
}

// askByName sends a query to a member. It replies with its state if the name is ambiguous there,
// or if it is one of 22dacac.
func (r *stateReader[S]) askByName(
	ctx context.Context, client *raft.Client, request []byte, call queryCall[S],
) (whole []byte, isOld bool, err error) {
	var failure error
	err = r.ask(ctx, client, request, func(pages *paging.Reader) {
		whole, failure = pages.ReadAll()
	}, func(old raft.Result) {
		isOld = true
		whole, failure = call.ask(func(see func(*S)) error {
			s := new(S)
			_, err := r.encoding.decodeState(bytes.NewReader(old.Data), s, lenient)
			if err == nil {
				see(s)
			}
			return err
		})
	})
	if err == nil {
		err = failure
	}
	return whole, isOld, err
}

// watch yields each new result of a query, until yield returns false.
func (r *stateReader[S]) watch(
	ctx context.Context, call queryCall[S], yield func([]byte) bool,
) error {
	if r.local == nil {
		return r.watchRemote(ctx, call, yield)
	}
	if _, err := r.member.Ready(ctx); err != nil {
		return r.group.Explain(err)
	}
	running, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(r.group.Running(), cancel)()
	watcher := r.local.NewWatcher()
	defer watcher.Close()
	for last, isFirst := uint64(0), true; ; isFirst = false {
		whole, err := call.ask(watcher.Read)
		if err != nil {
			return err
		}
		if sum := answerSum(whole); isFirst || sum != last {
			if last = sum; !yield(whole) {
				return nil
			}
		}
		if watcher.Wait(running) != nil {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			return errors.Join(raft.ErrClosed, r.group.Err())
		}
	}
}

// watchRemote has each request wait at the member. So it needs nothing of a member that has failed,
// and notices one that is cut off.
func (r *stateReader[S]) watchRemote(
	ctx context.Context, call queryCall[S], yield func([]byte) bool,
) error {
	request := append([]byte(requestAnswer), call.encoded...)
	for last, isFirst := uint64(0), true; ; isFirst = false {
		whole, isOwn, err := r.askRemote(ctx, r.pollers(), request, call)
		if err != nil {
			return err
		}
		if sum := answerSum(whole); isFirst || len(whole) > 0 && sum != last {
			if last = sum; !yield(whole) {
				return nil
			}
		}
		if isOwn {
			_ = async.Sleep(ctx, pollPause)
		}
		request = binary.BigEndian.AppendUint64([]byte(requestChange), last)
		request = append(request, call.encoded...)
	}
}
