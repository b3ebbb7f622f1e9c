package apply

import (
	"fmt"
	"hash/crc32"
	"slices"
	"testing"

	"example.com/raftactor/node"
)

// TestAChecksumCoversAWholeBlock: a member that restores a snapshot begins with the next block.
func TestAChecksumCoversAWholeBlock(t *testing.T) {
	b := blockChecksum{entries: 4}
	var got []string
	for _, index := range []node.Index{1, 2, 3, 4, 7, 8, 9, 10, 11, 12} {
		if c := b.add(index, []byte{byte(index)}, false); c != nil {
			got = append(got, fmt.Sprint(c.First, c.Last, c.Checksum))
		}
	}
	want := []string{
		fmt.Sprint(1, 4, crc32.Checksum([]byte{1, 2, 3, 4}, castagnoli)),
		fmt.Sprint(9, 12, crc32.Checksum([]byte{9, 10, 11, 12}, castagnoli)),
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAChecksumOmitsTheAnswerToARetry(t *testing.T) {
	b := blockChecksum{entries: 2}
	var got []string
	for index := node.Index(3); index <= 6; index++ {
		if c := b.add(index, []byte{byte(index)}, index == 3); c != nil {
			got = append(got, fmt.Sprint(c.First, c.Last, c.Checksum))
		}
	}
	want := []string{
		fmt.Sprint(3, 4, crc32.Checksum([]byte{4}, castagnoli)),
		fmt.Sprint(5, 6, crc32.Checksum([]byte{5, 6}, castagnoli)),
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
