package turn

import (
	"log"
	"os"
	"testing"
)

// The program of the tests runs itself again for turns and replicas.
func TestMain(m *testing.M) {
	switch isChild, err := Serve(); {
	case err != nil:
		log.Fatal(err)
	case !isChild:
		os.Exit(m.Run())
	}
}
