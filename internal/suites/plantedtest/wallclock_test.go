package plantedtest_test

import (
	"context"
	"math/rand/v2"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/suites/plantedtest"
	"example.com/raftactor/raftactortest"
)

func TestWallClockInAResult(t *testing.T) {
	sampletest.SkipIfQuick(t)
	plantedtest.Try(t, `(?s)different results.*use Meta.Time`,
		func(_ *testing.T, hasBug bool) raftactortest.Scenario[theatre] {
			return raftactortest.Scenario[theatre]{
				Processes: 1, Program: open(1, sellSeats(hasBug, true)), Work: buySeat,
				LateReplay: true,
			}
		})
}

func TestWallClockInTheStateOfAnUpgrade(t *testing.T) {
	sampletest.SkipIfQuick(t)
	plantedtest.Try(t, `(?s)another state.*use Meta.Time`,
		func(_ *testing.T, hasBug bool) raftactortest.Scenario[theatre] {
			return raftactortest.Scenario[theatre]{
				Program: open(1, sellSeats(false, false)), Work: buySeat,
				Upgrade: open(2, sellSeats(hasBug, false)), LateReplay: true,
			}
		})
}

type purchase struct {
	raftactor.Meta
	ValidUntil time.Time
}

type theatre = *raftactor.Value[int, purchase, bool]

// sellSeats returns an apply function that checks a voucher against the host's clock. The twin uses
// the command's time. Only the first commands find a seat, so the replay needs the whole log.
func sellSeats(hasBug, showsSale bool) func(*int, purchase) (bool, error) {
	return func(sold *int, p purchase) (bool, error) {
		now := p.Time
		if hasBug {
			now = time.Now()
		}
		if *sold == 5 || now.After(p.ValidUntil) {
			return false, nil
		}
		*sold++
		return showsSale, nil
	}
}

func buySeat(ctx context.Context, b theatre, _ *rand.Rand) error {
	_, err := b.Propose(ctx, purchase{ValidUntil: time.Now().AddDate(1, 0, 0)})
	return err
}
