package producttest

import (
	"strings"
	"testing"

	"example.com/raftactor"
)

// The environment configures a member. A misspelt variable is an error.
func TestOptionsFromEnv(t *testing.T) {
	t.Setenv("RAFTACTOR_ID", "2")
	t.Setenv("RAFTACTOR_FOUNDERS", "1=db1:7001,2=db2:7001")
	t.Setenv("RAFTACTOR_INSECURE", "true")
	got, err := raftactor.OptionsFromEnv()
	if want := (raftactor.Options{ID: 2, Founders: "1=db1:7001,2=db2:7001", Insecure: true}); got != want || err != nil {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
	t.Setenv("RAFTACTOR_ID", "two")
	t.Setenv("RAFTACTOR_PEERS", "db1")
	_, err = raftactor.OptionsFromEnv()
	if err == nil || !strings.Contains(err.Error(), "RAFTACTOR_ID=two") || !strings.Contains(err.Error(), "RAFTACTOR_PEERS=db1: unknown") {
		t.Errorf("got %v, want both errors", err)
	}
}
