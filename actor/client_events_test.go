package raft

import "testing"

func TestClientsShareOneSubscription(t *testing.T) {
	f := newFixture(t)
	f.newStub(1, nil)
	before := f.system.EventStream.Length()
	clients := []*Client{f.client(ClientConfig{}, 1), f.client(ClientConfig{}, 1), f.client(ClientConfig{}, 1)}
	for _, c := range clients {
		if got := f.system.EventStream.Length() - before; got != 1 {
			t.Errorf("got %d subscriptions, want 1", got)
		}
		c.Close()
	}
	if got := f.system.EventStream.Length() - before; got != 0 {
		t.Errorf("got %d subscriptions after the last client, want 0", got)
	}
}
