// Package persisttest is a test suite for implementations of a store. It checks everything that a
// node and its driver expect: the contracts of [node.Log] and [node.Storage], and the contract of
// the store.
//
//	func TestStore(t *testing.T) {
//		persisttest.Run(t, func(t *testing.T) persisttest.Subject {
//			return persisttest.Subject{Store: mystore.New()}
//		})
//	}
//
// Run calls the function for each check, so that each begins with an empty store. For a durable
// store, set Reopen. Then the suite also checks that synced records survive:
//
//	func TestStore(t *testing.T) {
//		persisttest.Run(t, func(t *testing.T) persisttest.Subject {
//			dir := t.TempDir()
//			store := mustOpen(t, dir)
//			t.Cleanup(func() { store.Close() })
//			return persisttest.Subject{
//				Store: store,
//				Reopen: func() persisttest.Store {
//					mustClose(t, store)
//					store = mustOpen(t, dir)
//					return store
//				},
//				MemoryBytes: 1 << 20,
//			}
//		})
//	}
//
// # Checks
//
// The suite compares a member's storage with a simple model: a slice of entries and a few fields.
// It compares them after each operation, since staged records are readable, after a sync, and after
// the member and the store have been opened again. The last checks run random operations. A failure
// prints their seed; set [Subject].Seed to it to repeat the failure.
//
// # Limitations
//
// The suite simulates no crashes and no failures of the disk. Test separately that acknowledged
// writes survive them.
package persisttest
