// Package certs implements the command certs of raftctl, which creates and renews the certificates
// of a cluster, and their CA.
package certs
