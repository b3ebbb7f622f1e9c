package raftremote

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"net"
	"net/url"
	"strings"
	"testing"
	"time"
)

// permittingSubjects returns the constraint of an authority to one organization.
func permittingSubjects(organization string) []pkix.Extension {
	name, _ := asn1.Marshal(pkix.Name{Organization: []string{organization}}.ToRDNSequence())
	base := asn1.RawValue{
		Class: asn1.ClassContextSpecific, Tag: directoryNameTag, IsCompound: true, Bytes: name,
	}
	value, _ := asn1.Marshal(subjectConstraints{Permitted: []subtree{{base}}})
	return []pkix.Extension{{Id: nameConstraintsID, Value: value}}
}

func TestNoNameEscapesTheConstraintsOfItsIssuer(t *testing.T) {
	type cert = x509.Certificate
	_, network, _ := net.ParseCIDR("10.1.0.0/16")
	_, network6, _ := net.ParseCIDR("fd01::/16")
	common := func(name string, organization ...string) cert {
		return cert{Subject: pkix.Name{CommonName: name, Organization: organization}}
	}
	uri := func(text string) cert {
		u, _ := url.Parse(text)
		return cert{URIs: []*url.URL{u}}
	}
	ip := func(text string) cert { return cert{IPAddresses: []net.IP{net.ParseIP(text)}} }
	hosts := cert{PermittedDNSDomains: []string{"dev.svc"}}
	others := cert{ExcludedDNSDomains: []string{"DB.prod.svc"}}
	addresses := cert{PermittedIPRanges: []*net.IPNet{network, network6}}
	uris := cert{PermittedURIDomains: []string{"dev.svc"}}
	mails := cert{PermittedEmailAddresses: []string{"dev.svc"}}
	subjects := cert{ExtraExtensions: permittingSubjects("dev")}
	for name, c := range map[string]struct {
		issuer, leaf cert
		pattern      string
		isMember     bool
	}{
		"no constraint":       {cert{}, common("db.prod.svc"), "*.prod.svc", true},
		"permitted":           {hosts, common("DB.dev.svc"), "*.dev.svc", true},
		"not permitted":       {hosts, common("db.prod.svc"), "*.prod.svc", false},
		"a longer label":      {hosts, common("db.nodev.svc"), "db.*.svc", false},
		"one label":           {hosts, common("db1"), "db*", false},
		"no valid host":       {hosts, common("d b.prod.svc"), "*.prod.svc", false},
		"no host is wanted":   {hosts, common("Database 1"), "Database *", true},
		"not excluded":        {others, common("db2.prod.svc"), "*.prod.svc", true},
		"excluded":            {others, common("db.prod.svc"), "*.prod.svc", false},
		"a wildcard":          {others, common("*.prod.svc"), "*.prod.svc", false},
		"a permitted address": {addresses, common("10.1.0.1"), "10.*.0.*", true},
		"another address":     {addresses, common("10.2.0.1"), "10.*.0.*", false},
		"no address":          {addresses, common("10.2.0.x"), "10.2.0.*", false},
		"a host as an address": {
			addresses, cert{DNSNames: []string{"10.2.0.1"}}, "10.2.0.[1-3]", false,
		},
		"a prefix of IPv6":      {addresses, common("fd00:1:2:3::1"), "FD00:1:2:3:*", false},
		"no IPv6 address":       {addresses, common("fd00:x"), "fd00:*", false},
		"a permitted prefix":    {addresses, common("fd01:1::1"), "fd01:*", true},
		"a text with colons":    {addresses, common("system:node:db"), "system:node:*", true},
		"a text like IPv6":      {addresses, common("db:billing"), "db:*", true},
		"a star before a colon": {addresses, common("app:billing"), "*:*", true},
		"an address and a zone": {addresses, common("fd00::1%eth0"), "fd00*", false},
		"a wildcard as a digit": {addresses, common("fd00:x"), "fd0[02]:*", false},
		"a suffix in the zone":  {addresses, common("fd01::1%x.2.0.1"), "*.2.0.1", false},
		"an address as a text":  {addresses, common("db::1"), "db:*", false},
		"a prefix, no colon":    {addresses, common("fd00::1"), "fd00*", false},
		"four labels":           {others, common("a.db.prod.svc"), "[a-z]*.*.*.*", false},
		"four labels, a digit":  {others, common("a1.db.prod.svc"), "*1.*.*.*", false},
		"four permitted labels": {hosts, common("a.db.dev.svc"), "*.*.*.*", true},
		"a space in a class":    {hosts, common("db1.prod.svc"), "db[^ @].prod.svc", false},
		"a final dot":           {others, common("db.prod.svc."), "db.prod.svc.", false},
		"a URN":                 {uris, common("urn:prod:db"), "urn:prod:*", false},
		"an address as a host":  {hosts, ip("db::1"), "db*", false},
		"any address":           {hosts, ip("10.2.0.1"), "*.*.*.*", true},
		"a permitted URI":       {uris, uri("spiffe://dev.svc/db"), "spiffe://*.svc/db", true},
		"a query as a host":     {uris, uri("x://dev.svc?.prod/db"), "x://*.prod/db", false},
		"a fragment as a host":  {uris, uri("x://dev.svc#.prod/db"), "x://*.prod/db", false},
		"URIs are not limited":  {hosts, uri("raft://c/db"), "db", true},
		"a permitted mailbox":   {mails, common("db@dev.svc"), "db@*.svc", true},
		"another mailbox":       {mails, common("db@prod.svc"), "db@*.svc", false},
		"a permitted subject":   {subjects, common("db", "Dev"), "db", true},
		"another subject":       {subjects, common("db", "prod"), "db", false},
		"no subject is trusted": {subjects, cert{DNSNames: []string{"db"}}, "db", true},
	} {
		root := issue(t, nil, "", 0, time.Hour)
		c.issuer.Subject.CommonName = "ca"
		c.issuer.IsCA, c.issuer.BasicConstraintsValid = true, true
		c.issuer.NotAfter, c.leaf.NotAfter = root.Leaf.NotAfter, root.Leaf.NotAfter
		issuer := sign(t, root, &c.issuer)
		below := sign(t, issuer, &cert{
			Subject:  pkix.Name{CommonName: "below"},
			NotAfter: root.Leaf.NotAfter, IsCA: true, BasicConstraintsValid: true,
		})
		for _, by := range []*tls.Certificate{issuer, below} {
			holder := trusting(root, sign(t, by, &c.leaf))
			other := trusting(root, issue(t, root, "raft://c/other", 0, time.Hour))
			holder.Members, other.Members = []string{c.pattern}, []string{c.pattern}
			_, own := holder.identityOf(holder.ownChains(holder.Certificate.Leaf))
			sides := map[string]error{"holder": own, "server": admit(t, other, holder)}
			for side, err := range sides {
				isRefused := err != nil && strings.Contains(err.Error(), "name constraints")
				if c.isMember && err != nil || !c.isMember && !isRefused {
					t.Errorf("%s, by %s: the %s got %v, want a member: %t", name, by.Leaf.Subject,
						side, err, c.isMember)
				}
			}
		}
	}
}

// admit returns the error of a server in a handshake with a client.
func admit(t *testing.T, server, client *TLS) error {
	near, far := net.Pipe()
	defer near.Close()
	config := client.config()
	config.InsecureSkipVerify = true
	go func() { _, _ = tls.Client(far, config).Read(make([]byte, 1)) }()
	_, _, err := server.server(t.Context(), near, func() {})
	return err
}
