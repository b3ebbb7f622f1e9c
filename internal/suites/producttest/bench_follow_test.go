package producttest

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"example.com/raftactor"
)

type textsValue = raftactor.Value[int, string, int]

// BenchmarkHistory proposes to three members on loopback, with 1,024 commands in flight. Its CPU
// profile shows the share of package feed.
func BenchmarkHistory(b *testing.B) {
	for _, bytes := range []int{16, 1024} {
		b.Run(fmt.Sprintf("%dB", bytes), func(b *testing.B) {
			members, _ := openTexts(b)
			submitTexts(b, members[0], 1, bytes)
			b.ResetTimer()
			submitTexts(b, members[0], b.N, bytes)
		})
	}
}

// BenchmarkFollow catches up from the files of the history.
func BenchmarkFollow(b *testing.B) {
	for _, bytes := range []int{16, 1024} {
		members, client := openTexts(b)
		commands := 8 << 20 / (bytes/10 + 16)
		submitTexts(b, members[0], commands, bytes)
		for k, v := range []*textsValue{members[0], client} {
			name := fmt.Sprintf("%dB/%s", bytes, []string{"member", "client"}[k])
			b.Run(name, func(b *testing.B) {
				b.ReportAllocs()
				for left := b.N; left > 0; left -= commands {
					followTexts(b, v, min(left, commands))
				}
				b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "commands/s")
			})
		}
	}
}

// openTexts opens three members, of which the first leads, and a client.
func openTexts(b *testing.B) (members []*textsValue, client *textsValue) {
	closing := func(v *textsValue, err error) *textsValue {
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { v.Close(context.Background()) })
		return v
	}
	first := freeAddress(b)
	founders := fmt.Sprintf("1=%s,2=%s,3=%s", first, freeAddress(b), freeAddress(b))
	for id := range uint64(3) {
		o := raftactor.Options{ID: id + 1, Founders: founders, Dir: b.TempDir(), Insecure: true}
		if id > 0 {
			o.Priority = raftactor.NeverLeads
		}
		members = append(members, closing(raftactor.Open(newSystem(b), "texts", o, countTexts)))
	}
	return members, closing(raftactor.Connect(newSystem(b), "texts", first,
		raftactor.Options{Insecure: true}, countTexts))
}

func submitTexts(b *testing.B, v *textsValue, count, bytes int) {
	text := strings.Repeat("x", bytes)
	var inFlight [1024]*raftactor.Proposal[int]
	for k := range count + len(inFlight) {
		slot := &inFlight[k%len(inFlight)]
		if *slot != nil {
			if _, err := (*slot).Result(); err != nil {
				b.Fatal(err)
			}
		}
		if *slot = nil; k < count {
			*slot = v.Submit(b.Context(), text)
		}
	}
}

func followTexts(b *testing.B, v *textsValue, count int) {
	for r, err := range v.Follow(b.Context(), "") {
		if err != nil {
			b.Fatal(err)
		}
		if r.Result == count {
			return
		}
	}
}
