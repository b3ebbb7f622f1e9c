package raftremote

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"path"
	"slices"
	"strings"
)

// defaultCluster is the default of TLS.Cluster, and also the default of "raftctl certs".
const defaultCluster = "raftactor"

// identityByName returns the identity of a certificate that has no raft:// URI.
func (t *TLS) identityByName(chains [][]*x509.Certificate) (Identity, error) {
	c, names := chains[0][0], namesOf(chains[0][0])
	counts := func(pattern, name string) bool {
		return matches(pattern, name) && isPermitted(chains, pattern, name)
	}
	system := firstMatch(t.Members, names, counts)
	if len(system) > nameBytesMax {
		return Identity{}, fmt.Errorf("the name %q in a certificate has more than %d bytes", system,
			nameBytesMax)
	}
	if system != "" || firstMatch(t.Clients, names, counts) != "" {
		cluster := cmp.Or(t.Cluster, defaultCluster)
		return Identity{Cluster: cluster, System: system, Certificate: c}, nil
	}
	if name := firstMatch(slices.Concat(t.Members, t.Clients), names, matches); name != "" {
		return Identity{}, fmt.Errorf("the certificate has no identity: the name constraints of "+
			"its issuer do not permit %q; use another name or issuer", name)
	}
	return Identity{}, fmt.Errorf("the certificate has no identity: add one of its names %q "+
		"to the TLS members %q or clients %q, or give it the URI raft://CLUSTER/SYSTEM for a "+
		"system with members, or raft://CLUSTER for a client", names, t.Members, t.Clients)
}

// namesOf returns the alternative names and the common name of a certificate.
func namesOf(c *x509.Certificate) []string {
	names, common := alternativeNames(c), c.Subject.CommonName
	if common != "" && !isURI(common) && !slices.Contains(names, common) {
		names = append(names, common)
	}
	return names
}

// alternativeNames returns the URIs, DNS names and IP addresses of a certificate.
func alternativeNames(c *x509.Certificate) (names []string) {
	for _, uri := range c.URIs {
		names = append(names, uri.String())
	}
	others := slices.Clone(c.DNSNames)
	for _, ip := range c.IPAddresses {
		others = append(others, ip.String())
	}
	for _, name := range others {
		if name != "" && !isURI(name) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

func isURI(name string) bool { return strings.Contains(name, "://") }

// firstMatch returns the first name that fits the earliest pattern, or "".
func firstMatch(patterns, names []string, fits func(pattern, name string) bool) string {
	for _, pattern := range patterns {
		for _, name := range names {
			if fits(pattern, name) {
				return name
			}
		}
	}
	return ""
}

// matches reports whether a name fits a pattern. A star stays within one segment of a URI, and
// within one label of any other name.
func matches(pattern, name string) bool {
	if !isURI(pattern) {
		if strings.Count(pattern, ".") != strings.Count(name, ".") {
			return false
		}
		pattern, name = strings.ToLower(pattern), strings.ToLower(name)
	}
	isMatch, _ := path.Match(pattern, name) // validatePatterns reports the error
	return isMatch
}

func (t *TLS) validatePatterns() error {
	for _, pattern := range slices.Concat(t.Members, t.Clients) {
		if _, err := path.Match(pattern, ""); err != nil || pattern == "" {
			return fmt.Errorf("invalid pattern %q for TLS members or clients: want a name such as "+
				"db-*.example.com", pattern)
		}
	}
	return nil
}

// checkHost returns an error if a system's certificate is not valid for a host. A member that is
// known by a URI may be anywhere: SPIFFE certifies workloads, not hosts.
func checkHost(id Identity, host string) error {
	if isURI(id.System) {
		return nil
	}
	return id.Certificate.VerifyHostname(host)
}
