package raftcluster

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/internal/harness/sampletest"
)

// A pipeline passes a large order through stages, each of which sends it on to
// several accounts. The last stage only counts. The first one is slow, so a backlog builds up.
type pipeline struct {
	// fanOut has the number of receivers of each stage.
	fanOut []int
	// heads is the number of further accounts in the first stage.
	heads int
	// isDelayed makes the orders wait as reminders instead of messages.
	isDelayed bool
	// hasNewReceivers sends each order to new accounts, whose start sets a reminder.
	hasNewReceivers bool
}

const orderBytes, budget = 16 << 10, 1 << 20

func (p pipeline) receive(ctx actor.Context) (isPassedOn bool) {
	self := cluster.GetClusterIdentity(ctx).Identity
	order, isOrder := ctx.Message().(*wrapperspb.BytesValue)
	if _, isStart := ctx.Message().(*actor.Started); isStart && strings.Contains(self, "new") {
		Remind(ctx, "expiry", time.Hour, wrapperspb.String("delete"))
	}
	if !isOrder {
		return true
	}
	stage, _ := strconv.Atoi(self[:1])
	switch name := strings.TrimRight(string(order.Value), "\x00"); {
	case ctx.Sender() != nil && p.isDelayed:
		Remind(ctx, name, time.Minute, order)
		ctx.Respond(wrapperspb.String("{}"))
	case ctx.Sender() != nil:
		number, _ := strconv.Atoi(name)
		Tell(ctx, "account", fmt.Sprint("0-", number%(1+p.heads)), order)
		ctx.Respond(wrapperspb.String("{}"))
	case stage == len(p.fanOut):
		Tell(ctx, "account", "total", wrapperspb.String("add 1"))
	default:
		if stage == 0 {
			time.Sleep(time.Duration(1+p.heads) * 100 * time.Millisecond)
		}
		for k := range p.fanOut[stage] {
			to := fmt.Sprint(stage+1, "-", k)
			if p.hasNewReceivers {
				to += "-new-" + name
			}
			Tell(ctx, "account", to, order)
		}
	}
	return false
}

func TestABacklogThatFillsTheBudgetDrains(t *testing.T) {
	for name, p := range map[string]pipeline{
		"two receivers":     {fanOut: []int{2}},
		"three stages":      {fanOut: []int{4, 3, 2}},
		"across partitions": {fanOut: []int{16}, heads: 7},
		"reminders":         {fanOut: []int{3}, isDelayed: true},
		"starts add data":   {fanOut: []int{1}, hasNewReceivers: true},
	} {
		t.Run(name, func(t *testing.T) {
			simulateWith(t, 1, durableOptions, func(e *estate) {
				e.account.set(p.receive)
				e.limitMemory(e.machines[0], 4*budget)
				want := sendOrdersUntilRefused(e, e.machines[0].node, p.isDelayed)
				for _, receivers := range p.fanOut {
					want *= receivers
				}
				began := time.Now()
				for ; e.call("total", "").Balance < want; time.Sleep(10 * time.Second) {
					stored := storedBytes(e)
					if stored > 8*budget || time.Since(began) > 20*time.Minute {
						e.Fatalf("got %v of %d, with %d bytes", e.call("total", ""), want, stored)
					}
				}
				e.expectAccount("total", want)
				e.awaitHealth()
			})
		})
	}
}

// The last stage is slow, so each earlier one fills its allowance in each partition. That brings
// the replicas close to the ceiling, which each partition may pass by the turn that it has begun.
func TestABacklogInManyPartitionsDrainsWithinTheCeiling(t *testing.T) {
	sampletest.SkipIfQuick(t)
	const stages, partitions = 6, 32
	const bytesMax = budget + budget/2 + 16<<20 + partitions*2*orderBytes
	o := durableOptions
	o.Partitions = partitions
	simulateWith(t, 1, o, func(e *estate) {
		e.account.set(func(ctx actor.Context) bool {
			order, isOrder := ctx.Message().(*wrapperspb.BytesValue)
			if !isOrder {
				return true
			}
			self := cluster.GetClusterIdentity(ctx).Identity
			switch stage, _ := strconv.Atoi(self[:1]); {
			case ctx.Sender() != nil:
				Tell(ctx, "account", "0-", order)
				ctx.Respond(wrapperspb.String("{}"))
			case stage == stages+1:
				time.Sleep(50 * time.Millisecond)
				Tell(ctx, "account", "total", wrapperspb.String("add 1"))
			case stage == stages:
				Tell(ctx, "account", fmt.Sprint(stage+1, "-"), order)
			default:
				time.Sleep(100 * time.Millisecond)
				for k := range 2 {
					Tell(ctx, "account", fmt.Sprint(stage+1, self[1:], k), order)
				}
			}
			return false
		})
		e.limitMemory(e.machines[0], 4*budget)
		want := sendOrdersUntilRefused(e, e.machines[0].node, false) << stages
		for began := time.Now(); e.call("total", "").Balance < want; time.Sleep(10 * time.Second) {
			if stored := storedBytes(e); stored > bytesMax || time.Since(began) > time.Hour {
				e.Fatalf("got %v of %d, with %d bytes", e.call("total", ""), want, stored)
			}
		}
	})
}

// sendOrdersUntilRefused returns the number of accepted orders.
func sendOrdersUntilRefused(e *estate, n *node, areReminders bool) (accepted int) {
	for ; ; accepted++ {
		order := make([]byte, orderBytes)
		copy(order, fmt.Sprint(accepted))
		_, err := n.Request("0-entrance", "account", wrapperspb.Bytes(order))
		if err == nil {
			continue
		}
		if !errors.Is(err, ErrDiscarded) ||
			!areReminders && !strings.Contains(err.Error(), "messages that wait") {
			e.Errorf("got %v, want a refusal that blames the messages", err)
		}
		return accepted
	}
}

// Each turn keeps a little less than its message takes, and sends the next message.
func TestAChainOfMessagesDoesNotGrowTheStatesBeyondTheBudget(t *testing.T) {
	simulateWith(t, 1, durableOptions, func(e *estate) {
		e.account.set(func(ctx actor.Context) bool {
			self, _ := strconv.Atoi(cluster.GetClusterIdentity(ctx).Identity)
			if script, isScript := ctx.Message().(*wrapperspb.StringValue); isScript && self < 400 {
				Tell(ctx, "account", fmt.Sprint(self+1), script)
			}
			return true
		})
		e.limitMemory(e.machines[0], 4*budget)
		e.call("0", "note "+strings.Repeat("x", orderBytes))
		time.Sleep(time.Minute)
		if stored := storedBytes(e); stored > budget+4*orderBytes {
			e.Errorf("got %d bytes, want about %d", stored, budget)
		}
	})
}

// The receivers pass most of each order on, which needs no overdraft.
func TestCopiesOfABacklogThatWaitElsewhereStayBounded(t *testing.T) {
	for name, test := range map[string]struct {
		passOn   func(ctx actor.Context, name string, order *wrapperspb.BytesValue)
		bytesMax int64
	}{
		"at a slow grain": {func(ctx actor.Context, _ string, order *wrapperspb.BytesValue) {
			Tell(ctx, "account", "slow", order)
		}, 5 * budget},
		"as reminders": {func(ctx actor.Context, name string, order *wrapperspb.BytesValue) {
			Remind(ctx, name, time.Hour, order)
		}, 20 * budget},
	} {
		t.Run(name, func(t *testing.T) {
			simulateWith(t, 1, durableOptions, func(e *estate) {
				e.account.set(func(ctx actor.Context) bool {
					order, isOrder := ctx.Message().(*wrapperspb.BytesValue)
					switch self := cluster.GetClusterIdentity(ctx).Identity; {
					case isOrder && self == "slow":
						time.Sleep(time.Second)
					case isOrder && self[0] == '1':
						name := strings.TrimRight(string(order.Value), "\x00")
						test.passOn(ctx, name, wrapperspb.Bytes(order.Value[100:]))
					default:
						return pipeline{fanOut: []int{28}}.receive(ctx)
					}
					return false
				})
				e.limitMemory(e.machines[0], 4*budget)
				sendOrdersUntilRefused(e, e.machines[0].node, false)
				for range 60 {
					time.Sleep(10 * time.Second)
					if stored := storedBytes(e); stored > test.bytesMax {
						e.Fatalf("got %d bytes, want at most %d", stored, test.bytesMax)
					}
				}
			})
		})
	}
}

func storedBytes(e *estate) int64 {
	return e.machines[0].node.provider.Status(e.Context()).StoredBytes
}
