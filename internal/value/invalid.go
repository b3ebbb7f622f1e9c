package value

import raft "example.com/raftactor/actor"

// An invalidError rejects a command or an argument that cannot travel to the members. It matches
// [raft.ErrInvalid], like a member's rejection, because no retry can succeed.
type invalidError struct{ error }

func (e invalidError) Unwrap() error { return e.error }

func (invalidError) Is(target error) bool { return target == raft.ErrInvalid }

// invalid returns err as an invalidError, or nil if err is nil.
func invalid(err error) error {
	if err == nil {
		return nil
	}
	return invalidError{err}
}
