package raftremote

import (
	"crypto/x509"
	"fmt"
	"slices"
	"time"
)

// checkExpiry reports a problem while the certificate is in the last quarter of its lifetime, and
// clears the problem otherwise.
func (s *running) checkExpiry(current *TLS) {
	c := s.expiring.Load()
	if time.Until(c.NotAfter) >= c.NotAfter.Sub(c.NotBefore)/4 {
		s.problem.Store(nil)
		return
	}
	subject, end := "the TLS certificate", c.NotAfter.UTC().Format(time.RFC3339)
	if c.IsCA {
		subject += fmt.Sprintf(" of the authority %q", c.Subject)
	}
	file := current.describeFileOf(c)
	problem := fmt.Sprintf("%s expires at %s: replace %s in time", subject, end, file)
	if c.NotAfter.Before(time.Now()) {
		problem = fmt.Sprintf("%s has expired at %s: replace %s", subject, end, file)
	}
	if before := s.problem.Swap(&problem); before == nil || *before != problem {
		s.logger.Warn(problem)
	}
}

// firstToExpire returns the certificate of this system's chain that expires first. If there are
// several chains, it uses the chain that stays valid longest. The certificates have already been
// validated.
func (t *TLS) firstToExpire() *x509.Certificate {
	leaf, _ := t.leaf()
	chains, err := t.chains(leaf, t.intermediates(), x509.ExtKeyUsageClientAuth)
	if invalid, ok := err.(x509.CertificateInvalidError); ok { // expired since the validation
		return invalid.Cert
	} else if err != nil {
		return leaf
	}
	byEnd := func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }
	var firsts []*x509.Certificate
	for _, chain := range chains {
		firsts = append(firsts, slices.MinFunc(chain, byEnd))
	}
	return slices.MaxFunc(firsts, byEnd)
}
