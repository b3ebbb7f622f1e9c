package link

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"example.com/raftactor/internal/wire/rafterr"
)

// A RefusedError is the reason why one of two systems refuses a connection.
type RefusedError struct{ Reason string }

func (e *RefusedError) Error() string { return rafterr.RefusalPrefix + e.Reason }

func refuse(format string, args ...any) error {
	return &RefusedError{Reason: shorten(fmt.Sprintf(format, args...))}
}

// CertificateRefusal converts err to a [*RefusedError] if it means that one side has rejected the
// other's certificate. It returns other errors unchanged.
func CertificateRefusal(err error) error {
	var expired x509.CertificateInvalidError
	var invalid *tls.CertificateVerificationError
	var alert *net.OpError
	switch {
	case errors.As(err, &expired) && expired.Reason == x509.Expired:
		if start := expired.Cert.NotBefore; time.Now().Before(start) {
			return refuse("its certificate is not valid before %v: check this machine's clock",
				start.UTC().Format(time.RFC3339))
		}
		return refuse("its certificate was valid until %v: replace its file",
			expired.Cert.NotAfter.UTC().Format(time.RFC3339))
	case errors.As(err, &invalid) && errors.As(err, new(x509.HostnameError)):
		return refuse("its certificate is not accepted here: %v: use a host that it names or, for "+
			"one with only a URI, set the TLS members here", invalid.Err)
	case errors.As(err, &invalid):
		return refuse("its certificate is not accepted here: %v: compare it with this system's "+
			"authorities", invalid.Err)
	case errors.As(err, &alert) && alert.Op == "remote error":
		if strings.HasSuffix(alert.Err.Error(), "handshake failure") {
			return refuse("%v: does it run without TLS?", alert.Err)
		}
		return refuse("it does not accept this system's certificate: %v: its log has the reason",
			alert.Err)
	default:
		return err
	}
}
