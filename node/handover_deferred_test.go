package node

import "testing"

// deferringLeader returns a leader that has deferred its transfer to member 2.
func deferringLeader(t *testing.T) *subject {
	fit := Fitness{Condition: ConditionFit}
	s := leaderWithFitness(t, fit, Fitness{Condition: ConditionFit, Priority: 1}, fit)
	s.does(&DeferHandOvers{})
	s.ticks(1)
	equal(t, "due", s.IsHandOverDue(), true)
	equal(t, "successor", s.transfer.target, None)
	return s
}

func countEndedTransfers(actions []Action) (count int) {
	for _, a := range actions {
		if _, ok := a.(*TransferEnded); ok {
			count++
		}
	}
	return count
}

func (s *subject) mustStep(e Event) []Action {
	s.tb.Helper()
	actions, err := s.Step(e)
	if err != nil {
		s.tb.Fatal(err)
	}
	return actions
}

func TestADeferredHandOverBeginsAtTheDriversEventAndReportsItsEnd(t *testing.T) {
	s := deferringLeader(t)
	s.does(&HandOver{})
	equal(t, "successor", s.transfer.target, 2)
	equal(t, "due", s.IsHandOverDue(), false)
	ended := 0
	for range s.cfg.ElectionTicks {
		ended += countEndedTransfers(s.mustStep(&Tick{Elapsed: 1}))
	}
	equal(t, "ended transfers", ended, 1)
}

func TestAStalledLeaderDoesNotDeferItsHandOver(t *testing.T) {
	s := deferringLeader(t)
	s.does(&Fitness{Condition: ConditionStalled, DelayTicks: 20})
	s.ticks(1)
	equal(t, "successor", s.transfer.target, 2)
	equal(t, "due", s.IsHandOverDue(), false)
}

func TestADeferredHandOverWithoutASuccessorBacksOff(t *testing.T) {
	s := deferringLeader(t)
	s.reports(2, Fitness{Condition: ConditionSlow, Priority: 1})
	equal(t, "ended transfers", countEndedTransfers(s.mustStep(&HandOver{})), 1)
	s.reports(2, Fitness{Condition: ConditionFit, Priority: 1})
	s.ticks(1)
	equal(t, "due", s.IsHandOverDue(), false)
}
