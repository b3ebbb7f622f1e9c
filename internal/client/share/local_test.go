package share_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	raft "example.com/raftactor/actor"
)

// queryLocal checks that the answer comes from the state after the last resize, to length.
func (f *fixture) queryLocal(length int) func(context.Context, int) error {
	minIndex := f.members[0].WriteIndex()
	return func(ctx context.Context, n int) error {
		got, index, err := plus.GetLocal(ctx, f.client, n, minIndex)
		if err == nil && (got != length+n || index < minIndex) {
			return fmt.Errorf("got %d at index %d, want %d from %d", got, index, length+n, minIndex)
		}
		return err
	}
}

func TestLocalReadsShareRequestsWithoutAMajority(t *testing.T) {
	simulate(t, func(f *fixture) {
		f.resize(3)
		read := func(ctx context.Context, _ int) error {
			_, err := f.client.ReadLocal(ctx, f.members[0].WriteIndex(), func(s *string) {
				if len(*s) != 3 {
					f.Errorf("got %d bytes, want 3", len(*s))
				}
				*s = ""
			})
			return err
		}
		f.must(read(f.Context(), 0)) // the client learns that the state is small
		f.processes[1].Kill()
		f.processes[2].Kill()
		f.fetches.Store(0)
		if f.crowd(read); f.fetches.Load() > 6 {
			f.Errorf("got %d fetches, want four single ones and two shared ones", f.fetches.Load())
		}
		f.crowd(f.queryLocal(3))
		queries, batches := f.queries.Load(), f.batches.Load()
		if queries != callers || batches != 3 {
			f.Errorf("got %d queries and %d batches, want %d and 3", queries, batches, callers)
		}
	})
}

func TestALocalReadWaitsOnlyForItsOwnIndex(t *testing.T) {
	simulate(t, func(f *fixture) {
		now, err := f.client.ReadLocal(f.Context(), 0, func(*string) {})
		f.must(err)
		start := time.Now()
		time.AfterFunc(500*time.Millisecond, func() { f.resize(3) })
		f.crowd(func(ctx context.Context, n int) (err error) {
			got, minIndex, want := 0, now+uint64(n%2), 3*(n%2)
			if n%4 < 2 {
				got, _, err = plus.GetLocal(ctx, f.client, 0, minIndex)
			} else {
				_, err = f.client.ReadLocal(ctx, minIndex, func(s *string) { got = len(*s) })
			}
			if took := time.Since(start); got != want || want == 0 && took > 100*time.Millisecond {
				f.Errorf("got %d bytes at index %d after %v, want %d", got, minIndex, took, want)
			}
			return err
		})
	})
}

func TestAuthorizeSeesEachLocalQuery(t *testing.T) {
	simulate(t, func(f *fixture) {
		f.crowd(func(ctx context.Context, n int) error {
			if n%2 == 0 {
				return f.queryLocal(0)(ctx, n)
			}
			_, _, err := secret.GetLocal(ctx, f.client, n, 0)
			return matchAll(err, raft.ErrDenied)
		})
	})
}
