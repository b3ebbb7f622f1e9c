// Package request represents a request on its way through a member. [Decode] turns a message into a
// [Request], which gets exactly one [Reply]. A [Forward] carries it from a follower to the leader.
package request
