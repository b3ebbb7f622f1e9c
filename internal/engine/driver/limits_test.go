package driver

import "reflect"

// The limits that these tests expect. The subjects of the raft actor do not export them.
const (
	receiversMax     = 2
	keptSnapshotsMax = 8
	snapshotReadsMax = 64
	syncsMax         = 256
	heldMessagesMax  = 1024
)

// private returns an unexported field of a subject, for checks that its queues stay bounded.
func private[T any](subject *T, path ...string) reflect.Value {
	v := reflect.ValueOf(subject).Elem()
	for _, name := range path {
		v = v.FieldByName(name)
	}
	return v
}
