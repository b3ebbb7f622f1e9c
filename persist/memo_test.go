package persist

import (
	"bytes"
	"errors"
	"testing"

	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/node"
)

func TestAMemoSurvivesRestartsAndKeepsTheFounders(t *testing.T) {
	memo := bytes.Repeat([]byte{0, 0xff, 7}, 20_000)
	for name, founders := range map[string]node.Configuration{
		"founder": node.Voters(1, 2), "joiner": {},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			for start := range 4 {
				s, err := Open(dir, Options{SegmentBytes: 1 << 20, Logger: hclog.NewNullLogger()})
				if err != nil {
					t.Fatal(err)
				}
				m, err := s.Open("g", 1)
				if err != nil {
					t.Fatal(err)
				}
				log := m.Log().(node.MemoLog)
				if start == 0 {
					err = errors.Join(m.Log().SetFounders(founders), log.SetMemo([]byte("old")),
						log.SetMemo(memo))
				}
				if got := m.Log().Founders(); !got.Equal(founders) {
					t.Errorf("start %d: got the founders %v, want %v", start, got, founders)
				}
				if got := log.Memo(); !bytes.Equal(got, memo) {
					t.Errorf("start %d: got another memo, of %d bytes", start, len(got))
				}
				if err := errors.Join(err, m.Close(), s.Close()); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}
