package link

import (
	"crypto/tls"
	"crypto/x509"
	"strings"
	"testing"
)

func TestTheRemedyForACertificateFitsTheCause(t *testing.T) {
	for want, cause := range map[string]error{
		"this system's authorities": x509.UnknownAuthorityError{},
		"set the TLS members":       x509.HostnameError{Certificate: &x509.Certificate{}},
	} {
		got := CertificateRefusal(&tls.CertificateVerificationError{Err: cause})
		if !strings.Contains(got.Error(), want) {
			t.Errorf("got %v, want %q in it", got, want)
		}
	}
}
