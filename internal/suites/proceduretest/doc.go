// Package proceduretest runs the manual's procedures for operators as they are written, so that a
// page cannot have a step that loses data or never ends.
//
// A procedure is a block of a page in docs/ whose fence has a name, as in "```sh test=restart". It
// runs in bash, in a [Site] with the machines db1 to db6:
//
//	func TestRestart(t *testing.T) {
//		programs := proceduretest.NewPrograms(t)
//		programs.Build(t, "app", "cluster", "./internal/proceduretest/app")
//		s, isInside := proceduretest.Enter(t, programs)
//		if !isInside {
//			return
//		}
//		s.Install("app")
//		s.Run("found")
//		s.Run("restart")
//	}
//
// A site is a process of its own, in new namespaces of Linux. It has only a loopback interface, on
// which each host name has an address, so names and ports stay as the page has them. Its processes
// and volumes end with it. A machine is a directory, in which its commands run. So the only change
// to a block is that paths below /etc, /opt and /var lose their first slash.
//
// raftctl is the real program. The directory standins has ssh, scp, systemctl and lvextend.
// systemctl starts the service that the block "unit" describes. The test of each procedure ends
// with the shipped jobs and a rolling restart, because one procedure can break another.
//
// An operator may interrupt any script, and run it again. [Site.Interrupt] does so after a command
// that changes something. It does not cut such a command short, or the commands of one ssh call.
//
//	go test ./internal/suites/proceduretest -all     the three commonest procedures, as .ci/run does
//	go test ./internal/suites/proceduretest -every   all, also with many groups and grains
//	go test ./internal/suites/proceduretest -every -run Procedures/upgrade/grains -v
//	go test ./internal/suites/proceduretest -all -run Interrupted -seed 7     one interruption
package proceduretest
