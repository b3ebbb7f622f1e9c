// This is the process of a host that runs the last release.
package main

import (
	"example.com/raftactor/cluster/internal/networktest/service"
	"example.com/raftactor/internal/harness/hosttest"
	"example.com/raftactor/internal/harness/proctest"
)

func main() {
	s, _ := proctest.Settings[service.Settings]()
	hosttest.UseNameServer(s.NameServer, 0)
	service.Run(s)
}
