package node

import (
	"encoding/hex"
	"testing"
)

type memoLog struct {
	*MemoryLog
	memo []byte
}

func (l *memoLog) Memo() []byte { return l.memo }

func (l *memoLog) SetMemo(memo []byte) error {
	l.memo = memo
	return nil
}

func (l *memoLog) startNode(t *testing.T, cfg Config) *subject {
	t.Helper()
	n, err := New(cfg, l)
	must(t, err)
	return &subject{Node: n, tb: t, store: l.MemoryLog}
}

func TestTheLayoutOfTheMemo(t *testing.T) {
	memo, err := hex.DecodeString("0700000000000000" + "0300000000000000" + "01" + "0100" +
		"0200000000000000" + "0201000000000000" + "0900000004000000" + "ff")
	must(t, err)
	log := &memoLog{given{}.log(t), memo}
	s := log.startNode(t, Config{ID: 1})
	equal(t, "superseded", s.superseded, supersession{group: 7, by: 3})
	equal(t, "has joined", s.hasJoined, true)
	equal(t, "start", s.starts[0], peerStart{id: 2, incarnation: 0x102, start: NewStart(4, 9)})
	for length := 1; length < len(memo)-1; length++ {
		log.memo = memo[:length]
		if _, err := New(Config{ID: 1}, log); err == nil {
			t.Errorf("the node starts with %d bytes of its memo", length)
		}
	}
}

func TestTheDriversPartFollowsAnEmptyVerdict(t *testing.T) {
	log := &memoLog{MemoryLog: given{}.log(t)}
	_, err := log.startNode(t, Config{ID: 1}).Step(&DriverMemo{Data: []byte("abc")})
	must(t, err)
	const headerBytes, groupBytes = 19, 8
	equal(t, "memo", hex.EncodeToString(log.memo[headerBytes+groupBytes:]),
		"0000000000000000"+"00"+"00000000"+"0300"+"616263")
	s := log.startNode(t, Config{ID: 1})
	equal(t, "data", string(s.DriverMemo()), "abc")
	equal(t, "verdict", s.Outvoted(), Outvoted{})
}
