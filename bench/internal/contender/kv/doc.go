// Package kv has the contenders of the workload kv: examples/kv and the etcd server. Each runs as
// three processes, with a client in a fourth.
package kv
