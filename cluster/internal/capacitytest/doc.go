// Package capacitytest checks that durable grains with Options.StatesOnDisk hold more data than
// memory. It needs Linux.
//
//	go test ./internal/capacitytest -all -v                        a few megabytes
//	go test ./internal/capacitytest -mb 2000 -v -timeout 0         the full size, on 25 GB of disk
//
// Real processes have the settings of a container with 512 MiB. Under a steady load, they go
// through a kill, a rolling restart, a join, a graceful departure, a backup and its restore, and
// then all grains are woken at once. The test fails if the resident memory of a process ever
// exceeds the limit, if a state is wrong, or if a call fails outside the kill and the waking. With
// -v, it prints the duration, the memory, the disk space and the delays of each step.
//
// A container's limit includes its page cache, so the test drops the members' files from that cache
// every second. Under bench's cloudrun, each member uses one of four volumes of the model:
//
//	go test -c -o /tmp/capacity.test ./internal/capacitytest
//	sudo cloudrun -volume slow -volumes 4 -gib 16 /tmp/capacity.test -mb 2000 -test.v
package capacitytest
