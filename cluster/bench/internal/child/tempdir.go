package child

import (
	"os"
	"os/signal"
	"sync"
	"syscall"
)

// TempDir returns a new directory for the data of the children. cleanUp kills all children, and
// removes the directory. Ctrl-C and SIGTERM do the same, and then end the program.
func TempDir() (dir string, cleanUp func(), err error) {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	if dir, err = os.MkdirTemp("", "raftcluster"); err != nil {
		signal.Stop(signals)
		return "", nil, err
	}
	cleanUp = sync.OnceFunc(func() {
		killAll()
		_ = os.RemoveAll(dir) // the program is about to end
	})
	go func() {
		<-signals
		cleanUp()
		os.Exit(1)
	}()
	return dir, cleanUp, nil
}
