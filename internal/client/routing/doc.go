// Package routing chooses the member that gets a client's requests.
//
// # The problem
//
// A program gives its client one or a few members. Any of them may fail or be replaced, and the
// leader changes. So the client has to discover the other members, notice which of them work, and
// still never use a different group of the same name.
//
// # One table, one route
//
// All of that knowledge comes from one request, GetStatus. The [Table] lists the members, with the
// last reply of each (table.go, report.go). The members that the program has named are the given
// members. Only they, and members in the client's own actor system, decide the group's ID.
//
// A [Router] sends the status requests (ask.go), and keeps the [Route], which is the member that
// gets the client's requests. The route changes for these reasons:
//
//	reason                                         next member                  file
//	---------------------------------------------  ---------------------------  ---------
//	an attempt has failed there                    the next one in the table    router.go
//	a different member reports that it leads       the leader                   leader.go
//	a read is late, and the member is not fit      the leader, if that is fit   leader.go
//	the client's own member is ready again         that member                  own.go
//	the member was removed while the client idled  a voter                      quiet.go
//
// An address is a way to a member, and not its name. A client that is given a tunnel or a load
// balancer does not follow the leader while that address works, and uses only the voters that have
// answered with its group's ID (alias.go).
//
// The client follows a new group at the given addresses, unless that group has begun empty in place
// of a durable one (replacement.go).
//
// A stream of applied commands does not use the route, but chooses its own member from the same
// table (stream.go).
//
// The router knows no requests. It tells its [Client] when it has left a member, and the client
// decides which attempts to repeat.
//
// # Known gaps
//
//   - An idle client notices a new voter only when it loses the connection to an old one. It loses
//     a group whose voters all leave processes that keep running, or whose only voter is replaced,
//     or whose former voters all stop together.
//   - A client follows an empty replacement if it first hears from members that have lost the proof
//     of its bootstrap, by a change of members, a snapshot and a restart.
//   - A given member that was removed and keeps running can name former voters to the client.
//     Commands still work, but a backup or a check of the health can fail.
//   - The rare probes of a client behind an alias are silent only in its own link. Proto.Actor's
//     remoting repeats and logs each failed dial, and a cluster with other certificates logs the
//     rejected connection.
package routing
