// Package etcd runs etcd-io/raft, the core of etcd.
//
// That library comes without a driver, so this package follows its documentation and the etcd
// server. All input since the last Ready goes into the next one, with the proposals as one message.
// The leader sends before it saves, and a separate goroutine applies the entries.
package etcd
