package simtest

import cmap "github.com/orcaman/concurrent-map"

// The registry of an actor system has 1,024 maps, each with 32 shards. Their allocation is the
// largest cost of a test with several systems, so each map gets one shard.
func init() { cmap.SHARD_COUNT = 1 }
