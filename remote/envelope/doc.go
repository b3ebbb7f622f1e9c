// Package envelope encodes the messages between members, for a [node.Transport] of your own. The
// sender calls [Append], and the receiver [Decode]. Package transporttest lists the other duties of
// a transport, and checks them.
//
// The format is the envelope of the library's link, which PROTOCOL.md in the directory above
// specifies. Members of different releases understand each other, because a decoder skips the
// fields and messages that it does not know. The format has no checksum, so the transport must
// deliver the bytes intact. This package does not link gRPC.
package envelope
