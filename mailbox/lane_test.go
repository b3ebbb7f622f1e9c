package mailbox

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// TestLaneQueueIsABoundedQueue compares a lane with a slice.
func TestLaneQueueIsABoundedQueue(t *testing.T) {
	type element struct{ n, bytes int }
	rapid.Check(t, func(t *rapid.T) {
		q := laneQueue{
			messagesMax: rapid.IntRange(1, 20).Draw(t, "messagesMax"),
			bytesMax:    rapid.IntRange(1, 100).Draw(t, "bytesMax"),
		}
		var model []element
		sum := func(of []element) (bytes int) {
			for _, e := range of {
				bytes += e.bytes
			}
			return bytes
		}
		posted := 0
		t.Repeat(map[string]func(*rapid.T){
			"push": func(t *rapid.T) {
				bytes := rapid.IntRange(0, 120).Draw(t, "bytes")
				fits := len(model) == 0 ||
					len(model) < q.messagesMax && sum(model)+bytes <= q.bytesMax
				if got := q.hasRoom(size{1, bytes}); got != fits {
					t.Fatalf("room for %d bytes: got %v, want %v", bytes, got, fits)
				}
				if fits {
					q.push(posted, size{1, bytes})
					model = append(model, element{posted, bytes})
					posted++
				}
			},
			"take": func(t *rapid.T) {
				messagesMax := rapid.IntRange(1, 10).Draw(t, "messagesMax")
				bytesMax := rapid.IntRange(1, 100).Draw(t, "bytesMax")
				end := slices.IndexFunc(model, func(e element) bool { return e.bytes == exclusive })
				if end < 0 {
					end = len(model)
				}
				got, isExclusive := q.take(messagesMax, bytesMax)
				switch {
				case isExclusive:
					if end != 0 || len(got) != 1 {
						t.Fatalf("took %d as exclusive, the exclusive message is at %d", len(got), end)
					}
				case len(got) == 0 && len(model) > 0:
					t.Fatal("took nothing")
				case len(got) > messagesMax || len(got) > end:
					t.Fatalf("took %d, limit %d, the exclusive message is at %d", len(got), messagesMax, end)
				case len(got) > 1 && sum(model[:len(got)]) > bytesMax:
					t.Fatalf("took %d bytes, limit %d", sum(model[:len(got)]), bytesMax)
				}
				q.release()
				for i, m := range q.taking.messages[:q.delivered] {
					if m != nil {
						t.Fatalf("element %d is still held after release", i)
					}
				}
				model = model[len(got):]
			},
			"": func(t *rapid.T) {
				if q.waiting != len(model) || q.bytes != sum(model) {
					t.Fatalf("%d messages of %d bytes, want %d of %d", q.waiting, q.bytes, len(model), sum(model))
				}
			},
		})
	})
}

func TestLaneQueueReleasesMemoryAfterABurst(t *testing.T) {
	q := laneQueue{messagesMax: Unlimited, bytesMax: Unlimited}
	turn := func(messages int) {
		for range messages {
			q.push("m", size{1, 1})
		}
		q.take(Unlimited, Unlimited)
		q.release()
	}
	turn(100_000)
	for range 4 {
		turn(10)
	}
	if held := cap(q.posted.messages) + cap(q.taking.messages); held > 2*smallCap {
		t.Errorf("room for %d messages is held after the burst", held)
	}
}
