package transfer

import "testing"

func TestOnlyTransfersToOneAddressDivideAChunk(t *testing.T) {
	var r Routes
	r.add("far", 4)
	r.add("near", 1)
	if far, near := r.chunkBytes("far"), r.chunkBytes("near"); far != ChunkBytes/4 || near != ChunkBytes {
		t.Errorf("got %d and %d bytes, want a quarter of a chunk and a whole one", far, near)
	}
}
