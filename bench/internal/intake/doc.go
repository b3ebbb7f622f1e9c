// Package intake collects concurrent commands into batches, for the contenders whose driver is part
// of the benchmark: the floors and etcd-io/raft.
package intake
