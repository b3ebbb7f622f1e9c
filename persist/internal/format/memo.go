package format

import (
	"slices"

	"example.com/raftactor/node"
)

// A memo is stored in a record of [KindFounders], and the real founders follow in the same batch. A
// release that does not know memos uses the last of these records, so it still opens the store.
const (
	// memoGroup marks the configuration that contains a memo. Real group ids are odd or zero.
	memoGroup node.GroupID = 1<<64 - 2
	// memoPartBytes is the maximum length of a member's address. A memo is stored in parts, as the
	// addresses of fake members.
	memoPartBytes = 1 << 10
	// MemoBytesMax limits a memo.
	MemoBytesMax = 64 << 10
)

// AppendMemo appends the record of a memo, which is not empty. [AppendFounders] must follow.
func AppendMemo(b []byte, key node.Incarnation, memo []byte) []byte {
	c := node.Configuration{Group: memoGroup}
	for part := range slices.Chunk(memo, memoPartBytes) {
		c.Members = append(c.Members, node.Member{
			ID: node.ID(len(c.Members) + 1), Suffrage: node.Voter, Address: string(part),
		})
	}
	return AppendFounders(b, key, c)
}

// Memo returns the memo in the result of [Record.Founders], or nil if the record contains the real
// founders.
func Memo(c node.Configuration) (memo []byte) {
	if c.Group != memoGroup {
		return nil
	}
	for _, m := range c.Members {
		memo = append(memo, m.Address...)
	}
	return memo
}
