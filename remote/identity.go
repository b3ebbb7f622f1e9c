package raftremote

import (
	"crypto/x509"
	"errors"
	"fmt"
	"net/url"
	"strings"
)

// identityScheme is the scheme of the URI in a certificate.
const identityScheme = "raft"

// identityOf returns the identity in a certificate, given the certificate's verified chains. A
// certificate must have exactly one identity.
func (t *TLS) identityOf(chains [][]*x509.Certificate) (id Identity, err error) {
	c := chains[0][0]
	for _, uri := range c.URIs {
		if uri.Scheme != identityScheme {
			continue
		}
		if id.Certificate != nil {
			return Identity{}, errors.New("the certificate has two identities, want one URI " +
				"raft://CLUSTER/SYSTEM")
		}
		if id, err = parseIdentity(uri); err != nil {
			return Identity{}, err
		}
		id.Certificate = c
	}
	if id.Certificate == nil {
		return t.identityByName(chains)
	}
	return id, nil
}

func parseIdentity(uri *url.URL) (Identity, error) {
	system := strings.TrimPrefix(uri.Path, "/")
	isPlain := uri.Opaque == "" && uri.User == nil && uri.RawQuery == "" && uri.Fragment == ""
	if !isPlain || uri.Host == "" || strings.Contains(system, "/") ||
		len(uri.String()) > nameBytesMax {
		return Identity{}, fmt.Errorf("invalid URI %q in a certificate: want "+
			"raft://CLUSTER/SYSTEM, or raft://CLUSTER for a client", uri)
	}
	return Identity{Cluster: uri.Host, System: system}, nil
}
