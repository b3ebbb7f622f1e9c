package contender

import "context"

// A Builder returns the program of a contender.
type Builder func(ctx context.Context, s Setup) (program string, err error)

// A Setup is the input of a Builder.
type Setup struct {
	Dir  string // for the programs that it builds
	Etcd string // the name or path of the etcd server
}

// An AbsentError names what this machine lacks for a contender, and the remedy. The run continues
// without that contender.
type AbsentError string

// Error implements error.
func (e AbsentError) Error() string { return string(e) }
