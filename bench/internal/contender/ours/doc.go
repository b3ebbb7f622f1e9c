// Package ours has the contenders that are raftactor: one for each of its interfaces, encodings and
// transports. It also has [Echo], the floor of a hop through Proto.Actor's remoting.
package ours
