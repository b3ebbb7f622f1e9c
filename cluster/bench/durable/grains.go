package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/jackc/pgx/v5/pgxpool"
	"google.golang.org/protobuf/types/known/timestamppb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	raftcluster "example.com/raftactor/cluster"
	"example.com/raftactor/cluster/internal/servicetest"
)

// The grains of both kinds add an Int64Value to their balance, and answer that. Zero is a read.
const durableKind, leasedKind = "durable", "leased"

// remindersPerGrain are set by a Timestamp, for that time. Each adds one to the balance.
const remindersPerGrain = 100

// grainsPerOpener get a state from a StringValue, which begins their identities. They then stop.
const grainsPerOpener = 1000

type durableAccount struct{ balance wrapperspb.Int64Value }

func (a *durableAccount) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		raftcluster.Keep(ctx, &a.balance)
	case *wrapperspb.Int64Value:
		if a.balance.Value += m.Value; ctx.Sender() != nil {
			ctx.Respond(&a.balance)
		}
	case *wrapperspb.StringValue:
		for k := range grainsPerOpener {
			raftcluster.Tell(ctx, durableKind, fmt.Sprint(m.Value, "-", k), wrapperspb.Bool(true))
		}
		ctx.Respond(&a.balance)
	case *wrapperspb.BoolValue:
		a.balance.Value = 1
		ctx.Stop(ctx.Self())
	case *timestamppb.Timestamp:
		for k := range remindersPerGrain {
			raftcluster.Remind(ctx, fmt.Sprint(k), time.Until(m.AsTime()), wrapperspb.Int64(1))
		}
		ctx.Respond(&a.balance)
	}
}

// The grains of largeKind have a state of about 10 KB. They add an Int64Value like the others, and
// stop afterwards if it is negative.
const largeKind = "large"

func newLargeAccount() actor.Actor {
	var state struct {
		Balance int64
		Text    string
	}
	return actor.ReceiveFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			raftcluster.Keep(ctx, &state)
		case *wrapperspb.Int64Value:
			if state.Text == "" {
				state.Text = strings.Repeat("x", 10_000)
			}
			state.Balance += m.Value
			if ctx.Respond(wrapperspb.Int64(state.Balance)); m.Value < 0 {
				ctx.Stop(ctx.Self())
			}
		}
	})
}

// A leasedAccount has a fenced row in PostgreSQL, as docs/grains/cluster.md describes it. It reads
// from its memory, and does not notice a repeated call.
type leasedAccount struct {
	pool    *pgxpool.Pool
	balance int64
}

const (
	createTable = `CREATE TABLE accounts (id text PRIMARY KEY, fence bigint, balance bigint)`
	loadRow     = `INSERT INTO accounts VALUES ($1, $2, 0) ON CONFLICT (id) DO UPDATE SET fence = $2
		WHERE accounts.fence <= $2 RETURNING balance`
	saveRow = `UPDATE accounts SET balance = $3 WHERE id = $1 AND fence = $2 RETURNING balance`
)

func (a *leasedAccount) Receive(ctx actor.Context) {
	row := func(statement string, more ...any) {
		if a.pool != nil {
			key := []any{cluster.GetClusterIdentity(ctx).Identity, int64(raftcluster.TokenOf(ctx))}
			row := a.pool.QueryRow(context.Background(), statement, append(key, more...)...)
			servicetest.Check(row.Scan(&a.balance))
		}
	}
	switch m := ctx.Message().(type) {
	case *actor.Started:
		row(loadRow)
	case *wrapperspb.Int64Value:
		if m.Value != 0 {
			row(saveRow, a.balance+m.Value)
		}
		ctx.Respond(wrapperspb.Int64(a.balance))
	}
}
