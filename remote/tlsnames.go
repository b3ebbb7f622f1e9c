package raftremote

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"path"
	"slices"
	"strings"
)

// defaultCluster is the default of TLS.Cluster, and that of "raftctl certs".
const defaultCluster = "raftactor"

// identityByName returns the identity of a certificate without a URI of raftactor.
func (t *TLS) identityByName(c *x509.Certificate) (Identity, error) {
	names := namesOf(c)
	system := firstMatch(t.Members, names)
	switch {
	case len(system) > nameBytesMax:
		return Identity{}, fmt.Errorf("the name %q in a certificate has more than %d bytes", system,
			nameBytesMax)
	case system == "" && firstMatch(t.Clients, names) == "":
		return Identity{}, fmt.Errorf("the certificate has no identity: add one of its names %q "+
			"to the TLS members %q or clients %q, or give it the URI raft://CLUSTER/SYSTEM for a "+
			"system with members, or raft://CLUSTER for a client", names, t.Members, t.Clients)
	}
	return Identity{Cluster: cmp.Or(t.Cluster, defaultCluster), System: system, Certificate: c}, nil
}

// namesOf returns the URIs, DNS names, IP addresses and the common name of a certificate.
func namesOf(c *x509.Certificate) (names []string) {
	for _, uri := range c.URIs {
		names = append(names, uri.String())
	}
	others := slices.Clone(c.DNSNames)
	for _, ip := range c.IPAddresses {
		others = append(others, ip.String())
	}
	for _, name := range append(others, c.Subject.CommonName) {
		if name != "" && !isURI(name) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

func isURI(name string) bool { return strings.Contains(name, "://") }

// firstMatch returns the first name that the earliest pattern matches, or "".
func firstMatch(patterns, names []string) string {
	for _, pattern := range patterns {
		for _, name := range names {
			if matches(pattern, name) {
				return name
			}
		}
	}
	return ""
}

// matches reports whether a name fits a pattern. A star stays within one segment of a URI, and
// within one label of another name.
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

// checkHost returns an error if a system must not be at a host. A member that is known by a URI may
// be anywhere: SPIFFE certifies workloads, not hosts.
func checkHost(id Identity, host string) error {
	if isURI(id.System) {
		return nil
	}
	return id.Certificate.VerifyHostname(host)
}
