package pemfile

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
)

// CountUnreadable returns the number of certificates in the result of [Read] that are truncated or
// otherwise invalid. The packages pem and x509 skip them silently.
func CountUnreadable(text []byte) int {
	count := max(bytes.Count(text, []byte("-----BEGIN CERTIFICATE-")),
		bytes.Count(text, []byte("-----END CERTIFICATE-")))
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if _, err := x509.ParseCertificate(block.Bytes); err == nil && block.Type == "CERTIFICATE" {
			count--
		}
	}
	return count
}
