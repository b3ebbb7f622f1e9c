// Package transporttest is a test suite for implementations of [node.Transport]. It checks the
// contract with single envelopes, and then runs a group of raft actors over the transport, with
// commands of 1 MiB and a snapshot of 50 MiB. With -short, the snapshot has 6 MiB.
//
//	func TestTransport(t *testing.T) {
//		transporttest.Run(t, func(t *testing.T) (s transporttest.Subject) {
//			for k := range s.Endpoints {
//				own := mytransport.Listen("127.0.0.1:0")
//				t.Cleanup(own.Close)
//				s.Endpoints[k] = transporttest.Endpoint{Transport: own, Address: own.Addr()}
//			}
//			return s
//		})
//	}
//
// # Duties of a transport
//
// Raft repeats lost messages, so a transport may drop any envelope. It must not modify an envelope,
// block in Send, or deliver a forwarded request twice. Package envelope provides an encoding, and
// package remoting is a complete transport that uses only exported names.
//
//   - Split large envelopes. An envelope can contain 16 MiB of entries, or 64 MiB of forwarded
//     requests. Each message and request may travel in an envelope of its own. Never merge
//     envelopes. If a single command can be too large, implement [node.CommandLimiter].
//   - Keep the order of AppendEntries, TimeoutNow and heartbeats with Round 0, and the order of
//     chunks. Let all other messages overtake them, because late heartbeats cause elections.
//   - Bound the queues, since there is no backpressure. A leader sends each follower up to 16 MiB
//     of entries and 32 MiB of a snapshot without waiting. Drop what does not fit, and call
//     Unreachable.
//   - Number the forwarded requests, and pass each reply to its request's Answer. Begin at a random
//     number, because a reply may be meant for an earlier process. At the receiver, put the results
//     of NewForward into the envelope, without a wrapper.
//   - Call Drop only if a request certainly did not reach any member, because its client is told
//     that the command was not applied. If the request or its reply may be lost, forget the
//     request, and call Unreachable.
//   - Set FromAddress, and record it for each sender. A member that joins has no configuration yet,
//     so it replies without an address.
//   - Deliver an envelope with Stopped after a member's Leave, and when its process has certainly
//     ended. Only Stopped starts an election at once. Unreachable leaves that to the timeout.
//   - Hold no lock that Send or a reply needs while you call a Receiver or a ForwardedRequest.
//     Deliver may reply at once.
//   - Authenticate the senders, or state that your users must. A member trusts every envelope.
//
// To let members change their addresses, also implement [node.AddressedTransport]. Send then gets a
// moved member's old address, until the group has committed the new one. Use the address of that
// member's last message instead, if the message carries the Incarnation that the configuration
// lists for the member.
//
// # Limitations
//
// The suite has no slow links and no frozen processes. Test separately that heartbeats overtake
// entries, and that memory stays bounded.
package transporttest
