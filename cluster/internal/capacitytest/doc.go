// Package capacitytest checks that durable grains with Options.StatesOnDisk hold more data than
// memory. It needs Linux.
//
//	go test ./internal/capacitytest -all -v                        a few megabytes
//	go test ./internal/capacitytest -mb 2000 -v -timeout 0         the full size, on 40 GB of disk
//
// Real processes have the settings of a container with 512 MiB. Under a steady load, they go
// through a kill, a rolling restart, a join, a graceful departure, a backup and its restore, and
// then all grains are woken at once. The test fails if the resident memory of a process ever
// exceeds the limit, if a state is wrong, or if a call fails outside the kill and the waking. With
// -v, it prints the duration, the memory and the disk space of each step.
//
// Unlike a container, the test does not limit the page cache.
package capacitytest
