// Package transfer sends snapshots from one member to another, and reads them for backups.
//
// A transfer begins with an offer: an empty chunk at offset 0. The data follows only when the
// receiver has acknowledged the offer, so a receiver without disk space costs the sender almost
// nothing. The sender then sends chunks as fast as the link's queue takes them. A [stream.Window]
// limits the memory of the chunks that the receiver has not written yet.
//
// Silence does not show whether chunks are lost or only late, and copies would make a slow link
// slower. So a sender repeats only its offer. The offer cannot overtake the chunks, so its
// acknowledgement shows which chunks are lost, and the transfer continues there. The more time both
// sides have spent on the transfer, the longer they wait for an outage to end.
//
// The offer of a compressed snapshot contains both its uncompressed ("plain") and its stored size.
// The sender decompresses the snapshot, unless the acknowledgement asks for the stored bytes.
//
// [Sender] and [Receiver] are actors. The raft actor delivers chunks, acknowledgements and ticks to
// them through a [Transfer], which limits the waiting messages.
package transfer
