package main

import (
	"errors"
	"time"

	"github.com/asynkron/protoactor-go/cluster"

	raftcluster "example.com/raftactor/cluster"
	"example.com/raftactor/cluster/example/durable/bank"
)

// An account implements the generated interface bank.Account.
type account struct{ state bank.Statement }

func (a *account) Init(ctx cluster.GrainContext) { raftcluster.Keep(ctx, &a.state) }

func (a *account) Terminate(cluster.GrainContext) {}

func (a *account) Show(*bank.Nothing, cluster.GrainContext) (*bank.Statement, error) {
	return &a.state, nil
}

func (a *account) Deposit(m *bank.Money, _ cluster.GrainContext) (*bank.Statement, error) {
	a.state.Balance += m.Amount
	return &a.state, nil
}

// Transfer pays now, or sets a reminder. The new balance, the message and the reply are one commit.
func (a *account) Transfer(p *bank.Payment, ctx cluster.GrainContext) (*bank.Statement, error) {
	if p.DelayMs > 0 {
		delay := time.Duration(p.DelayMs) * time.Millisecond
		raftcluster.Remind(ctx, "pay "+p.To, delay, &bank.Payment{To: p.To, Amount: p.Amount})
		return &a.state, nil
	}
	if a.state.Balance < p.Amount {
		return nil, errors.New("the balance is too low")
	}
	a.state.Balance -= p.Amount
	a.state.Payments++
	raftcluster.Tell(ctx, "Account", p.To, &bank.Money{Amount: p.Amount})
	return &a.state, nil
}

// ReceiveDefault gets the messages of Tell and Remind.
func (a *account) ReceiveDefault(ctx cluster.GrainContext) {
	switch m := ctx.Message().(type) {
	case *bank.Money:
		a.state.Balance += m.Amount
	case *bank.Payment:
		if _, err := a.Transfer(m, ctx); err != nil {
			ctx.Logger().Warn("a delayed payment is not made", "error", err)
		}
	}
}
