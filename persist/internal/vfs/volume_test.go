package vfs

import (
	"math"
	"testing"
)

func TestSpaceNeverOverflows(t *testing.T) {
	const most = math.MaxInt64
	for name, c := range map[string]struct {
		total, free, blockBytes uint64
		want                    Space
	}{
		"ordinary":      {100, 10, 4096, Space{409600, 40960, false}},
		"unknown":       {0, 0, 512, Space{}},
		"8 EiB":         {1 << 43, 1 << 43, 1 << 20, Space{most, most, false}},
		"16 EiB":        {1 << 52, 1 << 52, 4096, Space{most, most, false}},
		"all bits set":  {math.MaxUint64, math.MaxUint64, 4096, Space{most, most, false}},
		"huge and full": {1 << 60, 1, 4096, Space{most, 4096, false}},
		"below zero":    {100, math.MaxUint64 - 4, 4096, Space{409600, 0, false}},
	} {
		if got := spaceOf(c.total, c.free, c.blockBytes); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
