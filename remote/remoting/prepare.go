package remoting

import (
	"github.com/asynkron/protoactor-go/remote"

	"example.com/raftactor/internal/platform/protoremote"
)

// Prepare is an option for remote.Configure that makes Proto.Actor's remoting reliable between real
// hosts, and lets members with TLS see who has sent a message. [New] requires it, and so do members
// and clients with TLS. A cluster of grains and a shared port apply it themselves. Peers need not
// use it. With Prepare, remoting
//
//   - reconnects once after a loss, instead of in a loop,
//   - stops dialing a dead process when it has given up on it,
//   - ends a connection whose host has acknowledged nothing for 10 s, and a dial after 5 s, so that
//     it reaches a host that was replaced under the same name,
//   - sends a burst in frames that any peer accepts, and accepts frames of 32 MiB instead of 4 MiB,
//   - receives with a fixed window of 16 MiB, instead of answering nearly each frame with a ping,
//   - turns a message of an unknown type into a dead letter, instead of ending the process,
//   - delivers a message to any spelling of its address, instead of forwarding it to itself, and
//   - begins with a small queue for each peer, instead of 16 MB.
//
// Pass Prepare last, or call it with the finished configuration before remote.NewRemote, because
// in most versions, remote.WithDialOptions and remote.WithServerOptions replace all earlier
// options. Your own settings still prevail. Prepare also adds a kind, by which the library
// recognizes the configuration.
//
// The time limits have a price. A network that is cut for about 8 s ends a connection: its waiting
// messages are lost, and watchers get Terminated. A peer that reads nothing for 10 s while its
// buffers are full has the same effect.
//
// The limit of 10 s requires Linux, a direct connection, and Prepare's dialer. Otherwise remoting
// may take six minutes to notice a lost host, unless you pass grpc.WithKeepaliveParams. Peers with
// Prepare accept a ping every 10 s. Prepare's dialer ignores HTTPS_PROXY, and
// grpc.WithContextDialer(nil) restores the default.
func Prepare(config *remote.Config) { protoremote.Prepare(config) }
