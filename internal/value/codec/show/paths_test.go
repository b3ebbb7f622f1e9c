package show

import (
	"fmt"
	"testing"
)

func TestShowForgetsOnlyLabelsThatAreNotInUse(t *testing.T) {
	var paths labelPaths
	paths.enter()
	for index := range 3 * generationBytesMax / (2 * overheadBytes) {
		paths.setIndex(index)
		paths.record(fmt.Sprint(index))
		paths.find("1")
	}
	if got := string(paths.appendPath(paths.appendPath(nil, "0"), "1")); got != "null[1]" {
		t.Errorf("got %s, want null[1]", got)
	}
}
