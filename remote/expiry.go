package raftremote

import (
	"fmt"
	"time"
)

// checkExpiry sets or clears the problem of a certificate that expires soon.
func (s *running) checkExpiry(t *TLS) {
	end, isSoon := t.expiry()
	if !isSoon {
		s.problem.Store(nil)
		return
	}
	problem := fmt.Sprintf("the TLS certificate expires at %s: replace its file in time",
		end.UTC().Format(time.RFC3339))
	if end.Before(time.Now()) {
		problem = fmt.Sprintf("the TLS certificate has expired at %s: replace its file",
			end.UTC().Format(time.RFC3339))
	}
	if before := s.problem.Swap(&problem); before == nil || *before != problem {
		s.logger.Warn(problem)
	}
}

// expiry returns the end of the certificate's validity, and whether less than a quarter is left.
func (t *TLS) expiry() (end time.Time, isSoon bool) {
	leaf, err := t.leaf()
	if err != nil {
		return time.Time{}, false
	}
	quarter := leaf.NotAfter.Sub(leaf.NotBefore) / 4
	return leaf.NotAfter, time.Until(leaf.NotAfter) < quarter
}
