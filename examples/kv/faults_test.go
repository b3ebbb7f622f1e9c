package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	"example.com/raftactor/raftactortest"
)

type fleet = raftactortest.Fleet[*api]

// serve passes a request to the handler of a simulated process. The header has names and values.
func (a *api) serve(
	ctx context.Context, method, path, body string, header ...string,
) *httptest.ResponseRecorder {
	request := httptest.NewRequestWithContext(ctx, method, path, strings.NewReader(body))
	for k := 0; k < len(header); k += 2 {
		request.Header.Set(header[k], header[k+1])
	}
	response := httptest.NewRecorder()
	a.handler().ServeHTTP(response, request)
	return response
}

func expectStatus(t *testing.T, want int, a *api, method, path string) {
	t.Helper()
	if got := a.serve(t.Context(), method, path, ""); got.Code != want {
		t.Fatalf("%s %s: got %d %s, want %d", method, path, got.Code, got.Body, want)
	}
}

// openFirstVersion is the program from before keys could expire, as far as the group can tell.
func openFirstVersion(
	ctx context.Context, s *actor.ActorSystem, o raftactor.Options,
) (*api, error) {
	kv, err := raftactor.Open(s, "kv", o, apply)
	return &api{kv, ctx}, err
}

func TestAKeyExpiresAfterItsLeaderIsKilled(t *testing.T) {
	t.Parallel()
	raftactortest.Run(t, 3, open, func(t *testing.T, f *fleet) {
		expectStatus(t, http.StatusCreated, f.Process(1).App(), "PUT", "/kv/offer?ttl=720h")
		f.Leader("kv").Kill()
		f.Advance(719 * time.Hour)
		expectStatus(t, http.StatusOK, f.Leader("kv").App(), "GET", "/kv/offer")
		f.Advance(time.Hour)
		expectStatus(t, http.StatusNotFound, f.Leader("kv").App(), "GET", "/kv/offer")
	})
}

func TestOnlyWritesWithATTLWaitForTheEndOfAnUpgrade(t *testing.T) {
	t.Parallel()
	raftactortest.Run(t, 3, openFirstVersion, func(t *testing.T, f *fleet) {
		p := f.Process(1)
		p.Stop()
		p.Install(open)
		p.Start()
		expectStatus(t, http.StatusCreated, p.App(), "PUT", "/kv/plain")
		expectStatus(t, http.StatusServiceUnavailable, p.App(), "PUT", "/kv/offer?ttl=1h")
		f.Upgrade(open)
		expectStatus(t, http.StatusCreated, p.App(), "PUT", "/kv/offer?ttl=1h")
	})
}

// Clients in all processes increment one key with If-Match, during faults and an upgrade.
func TestConditionalWritesLoseNoUpdate(t *testing.T) {
	t.Parallel()
	raftactortest.Explore(t, 3, func(t *testing.T) raftactortest.Scenario[*api] {
		var written, unknown atomic.Int64
		increment := func(ctx context.Context, a *api, _ *rand.Rand) error {
			old := a.serve(ctx, "GET", "/kv/count", "")
			count, _ := strconv.Atoi(old.Body.String())
			condition := []string{"If-None-Match", "*"}
			if old.Code == http.StatusOK {
				condition = []string{"If-Match", old.Header().Get("ETag")}
			}
			code := a.serve(ctx, "PUT", "/kv/count", strconv.Itoa(count+1), condition...).Code
			switch code {
			case http.StatusCreated, http.StatusNoContent:
				written.Add(1)
				return nil
			case http.StatusGatewayTimeout:
				unknown.Add(1)
			}
			return fmt.Errorf("status %d", code)
		}
		check := func(f *fleet) {
			body := f.Process(1).App().serve(t.Context(), "GET", "/kv/count", "").Body.String()
			got, _ := strconv.ParseInt(body, 10, 64)
			if least := written.Load(); got < least || got > least+unknown.Load() {
				t.Errorf("got %s, want %d and at most %d more", body, least, unknown.Load())
			}
		}
		return raftactortest.Scenario[*api]{
			Program: openFirstVersion, Upgrade: open, Work: increment, Check: check,
		}
	})
}
