// Package stream moves large data between two processes at the speed of their connection, in
// bounded memory: snapshots, backups and large answers.
//
// Sending one request at a time would move only one part per round trip. So a [Reader] has many
// requests in flight, as many as its [Window] allows. The member's link passes them on as fast as
// its queue takes the replies, which leaves congestion to TCP. Other transports have only the
// window. A member whose data has no file serves the requests from a [Source].
//
// Silence does not show whether parts are lost or only late, and copies would make a slow link
// slower. So a reader repeats a request only with evidence: a rejection, a lost connection, or a
// reply to a small request that it has sent later.
package stream
