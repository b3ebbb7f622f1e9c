package producttest

import (
	"testing"

	"example.com/raftactor"
	"example.com/raftactor/raftactortest"
)

// These commands have a method MinVersion.
type (
	minVersionOf[T any]      struct{ N int }
	minVersionByValue[T any] struct{ N int }
	minVersionForState       struct{ N int }
	minVersionWithError      struct{ N int }
	pointerWithoutMethods    *minVersionOf[uint32]
	namedVersion             uint32
)

func (*minVersionOf[T]) MinVersion() (version T)        { return version }
func (minVersionByValue[T]) MinVersion() (version T)    { return version }
func (minVersionForState) MinVersion(*int) uint32       { return 0 }
func (minVersionWithError) MinVersion() (uint32, error) { return 0, nil }

func applyNothing[C any](*int, C) (int, error) { return 0, nil }

func openWithCommand[C any](t *testing.T) error {
	v, err := raftactor.Open(newSystem(t), "versions", raftactor.Options{}, applyNothing[C])
	if err == nil {
		must(t, v.Close(t.Context()))
	}
	return err
}

func TestAMinVersionThatWouldBeIgnoredIsAnError(t *testing.T) {
	const wrongType, wrongReceiver = "want MinVersion() uint32, or another name", "is never called"
	simulate(t, func(t *testing.T) {
		expectError(t, openWithCommand[minVersionOf[int]](t), wrongType)
		expectError(t, openWithCommand[*minVersionOf[uint64]](t), wrongType)
		expectError(t, openWithCommand[minVersionByValue[namedVersion]](t), wrongType)
		expectError(t, openWithCommand[raftactor.WithMeta[minVersionOf[int]]](t), wrongType)
		expectError(t, openWithCommand[minVersionForState](t), wrongType)
		expectError(t, openWithCommand[minVersionWithError](t), wrongType)
		expectError(t, openWithCommand[**minVersionOf[uint32]](t), wrongReceiver)
		expectError(t, openWithCommand[pointerWithoutMethods](t), wrongReceiver)

		_, err := raftactor.Connect(newSystem(t), "versions", "127.0.0.1:1",
			raftactor.Options{Insecure: true, Codec: jsonCodec{}},
			applyNothing[interface{ MinVersion() int }])
		expectError(t, err, wrongType)
		_, err = raftactor.Messages[minVersionOf[int], int]{}.Propose(minVersionOf[int]{})
		expectError(t, err, wrongType)
	})
	expectError(t, raftactortest.Check(raftactor.Options{}, applyNothing, minVersionOf[int]{}),
		wrongType)
}

func TestACorrectOrUnrelatedMinVersionOpens(t *testing.T) {
	simulate(t, func(t *testing.T) {
		must(t, openWithCommand[minVersionOf[uint32]](t))
		must(t, openWithCommand[*minVersionOf[uint32]](t))
		must(t, openWithCommand[*minVersionByValue[uint32]](t))
		must(t, openWithCommand[raftactor.WithMeta[*minVersionOf[uint32]]](t))
		must(t, openWithCommand[minVersionOf[string]](t))
		must(t, openWithCommand[minVersionOf[struct{ Major, Minor int }]](t))
		must(t, openWithCommand[struct{ MinVersion int }](t))
		must(t, openWithCommand[struct{ Package minVersionOf[int] }](t))
	})
}
