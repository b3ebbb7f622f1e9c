package main

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	raftcluster "example.com/raftactor/cluster"
)

// A Ledger stores the accounts.
type Ledger = raftactor.Value[Rows, Access, Row]

// Rows is the state of a Ledger.
type Rows struct{ ByAccount raftactor.Map[string, Row] }

// A Row is the data of an account. LastDeposit identifies a repeated request.
type Row struct {
	Fence                raftcluster.Fence
	Balance, LastDeposit int64
}

// An Access returns the row of an account. With Save, it replaces the row first.
type Access struct {
	Account string
	Token   raftcluster.Token
	Save    *Row
}

// apply raises the fence also for a load, so that no predecessor changes the row after it.
func apply(rows *Rows, a Access) (Row, error) {
	row, _ := rows.ByAccount.Get(a.Account)
	if err := row.Fence.Admit(a.Token); err != nil {
		return Row{}, err
	}
	if a.Save != nil {
		row.Balance, row.LastDeposit = a.Save.Balance, a.Save.LastDeposit
	}
	rows.ByAccount.Set(a.Account, row)
	return row, nil
}

// An account is a grain. It answers a deposit with its balance, or with the text of an error.
type account struct {
	ledger *Ledger
	// row is nil until it is loaded.
	row *Row
}

func (a *account) Receive(ctx actor.Context) {
	if amount, ok := ctx.Message().(*wrapperspb.Int64Value); ok {
		if err := a.deposit(ctx, amount.Value); err != nil {
			ctx.Respond(wrapperspb.String(err.Error()))
			ctx.Stop(ctx.Self()) // the write may still be applied, but not after the next load
		} else {
			ctx.Respond(wrapperspb.Int64(a.row.Balance))
		}
	}
}

func (a *account) deposit(ctx actor.Context, amount int64) error {
	if a.row == nil {
		if err := a.access(ctx, nil); err != nil {
			return err
		}
	}
	if amount <= a.row.LastDeposit {
		return nil
	}
	return a.access(ctx, &Row{Balance: a.row.Balance + amount, LastDeposit: amount})
}

func (a *account) access(ctx actor.Context, save *Row) error {
	limited, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	name, token := cluster.GetClusterIdentity(ctx).Identity, raftcluster.TokenOf(ctx)
	row, err := a.ledger.Propose(limited, Access{Account: name, Token: token, Save: save})
	a.row = &row
	return err
}
