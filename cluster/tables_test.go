package raftcluster

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/cluster"

	"example.com/raftactor/admin"
)

func TestTheAdminPageHasProcessesLeasesAndShards(t *testing.T) {
	t.Parallel()
	options := founders(t, 1, patience)
	options[0].Singletons = []*cluster.ClusterIdentity{cluster.NewClusterIdentity("one", "clock")}
	n := startAll(t, options, newKind(nil))[0]
	group, err := n.provider.Group(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	reply := httptest.NewRecorder()
	o := admin.Options{Tables: n.provider.Tables}
	request := httptest.NewRequest(http.MethodGet, "/tables", nil)
	admin.Handler(o, group).ServeHTTP(reply, request)
	if strings.Contains(reply.Body.String(), "clock") {
		t.Errorf("got the singleton without a permission: %s", reply.Body)
	}
	o.Authorize = func(*http.Request, string, admin.Action) bool { return true }
	admin.Handler(o, group).ServeHTTP(reply, request)
	got := strings.Join(strings.Fields(reply.Body.String()), "")
	for _, want := range []string{
		`["` + n.ActorSystem.Address() + `","1","k,` + cluster.TopicActorKind + `","held",`,
		`,"2048"]`, `["k","1024","0","0"]`, `kind\"clock\"`,
	} {
		if !strings.Contains(got, want) {
			t.Errorf("got %s, want %s in it", got, want)
		}
	}
}
