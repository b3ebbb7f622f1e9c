// Package routing carries messages between the processes of a cluster, through Proto.Actor's
// remoting.
//
// A [Router] holds the newest [View] of the roster, which has a [Peer] for each lease. It also
// creates the [Sender] that receives the reply to a message. [Reach] probes the peers, to find out
// whether remoting works. wire.go defines the protocol of requests and rejections, and topics.go
// the messages of topics. A [Courier] delivers their batches, to each subscriber at its own pace.
//
// The retries of a request are in package raftcluster, because they also involve durable grains.
package routing
