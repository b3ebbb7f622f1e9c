// Package transfer sends snapshots from one member to another, and reads them for backups.
//
// A transfer begins with an offer: an empty chunk at offset 0. The data follows only when the
// receiver has acknowledged the offer, so a member without room costs next to nothing. The sender
// then sends chunks as fast as the link's queue takes them. A [stream.Window] limits the memory of
// the chunks that the receiver has not written yet.
//
// Silence does not show whether chunks are lost or only late, and copies would make a slow link
// slower. So a sender repeats only its offer. That cannot overtake the chunks, so its
// acknowledgement shows which ones are lost, and the transfer continues there. Both sides wait
// longer for the end of an outage the more time they have spent on the transfer.
//
// The offer of a compressed snapshot has both its sizes. The sender decompresses it, unless the
// acknowledgement asks for the stored bytes.
//
// [Sender] and [Receiver] are actors. The raft actor delivers chunks, acknowledgements and ticks to
// them through a [Transfer], which limits the waiting messages.
package transfer
