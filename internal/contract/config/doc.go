// Package config contains the configuration of a member: its defaults, its validation, and the
// node's configuration that follows from it.
//
// Package raft declares the fields again, because its documentation would not show the fields of an
// alias. A new field goes into both packages, and a test in package raft fails until it is copied.
package config
