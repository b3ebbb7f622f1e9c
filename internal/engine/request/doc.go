// Package request has a request on its way through a member. [Decode] makes a [Request] of a
// message, which gets exactly one [Reply]. A [Forward] carries it from a follower to the leader.
package request
