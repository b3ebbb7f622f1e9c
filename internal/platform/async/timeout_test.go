package async

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestRequestsShareTimersAndNoneEndsEarly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const timeout = 5 * time.Second
		shared, contexts := NewSharedTimeout(timeout), map[context.Context]bool{}
		for range timeout / time.Millisecond {
			ctx := shared.Context()
			deadline, _ := ctx.Deadline()
			if left := time.Until(deadline); left < timeout || left > timeout+timeout/250 {
				t.Fatalf("got %v, want %v, or up to 0.4 %% more", left, timeout)
			}
			contexts[ctx] = true
			time.Sleep(time.Millisecond)
		}
		if len(contexts) > periodsPerTimeout {
			t.Errorf("got %d contexts, want at most %d", len(contexts), periodsPerTimeout)
		}
		<-shared.Context().Done()
	})
}
