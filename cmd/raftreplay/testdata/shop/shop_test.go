package shop

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

// TestTheShopOpensWithStock has a planted bug: the shop opens without waiting for its stock. A
// customer needs so many more steps than the delivery that only a rare order shows it.
func TestTheShopOpensWithStock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stock atomic.Int64
		var delivery sync.WaitGroup
		defer delivery.Wait()
		delivery.Go(func() {
			t.Log("the stock arrives")
			stock.Add(1)
		})
		t.Log("the shop opens")
		for range 3 {
			var step sync.WaitGroup
			step.Go(func() { t.Log("the customer takes a step") })
			step.Wait()
		}
		if stock.Load() == 0 {
			t.Error("the shelf is empty")
		}
	})
}
