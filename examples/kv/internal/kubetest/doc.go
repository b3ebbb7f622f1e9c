// Package kubetest checks the files that the example ships for Kubernetes and systemd, and runs the
// scripts of docs/operating/kubernetes.md as they are written.
//
// The scripts call a stand-in for kubectl, which runs the manifests' containers as processes. Each
// pod has a network namespace with a new IP address, and finds the others through a name server.
// Each container has its user, a read-only root without a shell, and a control group with its
// memory limit. Each claim is an ext4 file system of its size.
//
// The stand-in has no scheduler and no clock for CronJobs, and it restarts no container: one that
// ends by itself fails the test. It needs root, iproute2, e2fsprogs and rclone.
//
//	go test ./internal/kubetest                    a small state, and the disasters, as .ci/run does
//	go test ./internal/kubetest -every -timeout 0  a large state, a full log, and all scripts
package kubetest
