package raftremote

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// The name constraints of a CA limit the names that it may certify. Package x509 compares each
// alternative name with the constraints of its own type, and does not look at the subject. But a
// pattern matches the text of any name: a common name may pass for a host, and a DNS name for an IP
// address. A name must therefore also satisfy the constraints for the type that its pattern
// implies, and an IP address must always satisfy the constraints on IP addresses.

// isPermitted reports whether all CAs in at least one of the chains may certify a name that has
// matched a pattern.
func isPermitted(chains [][]*x509.Certificate, pattern, name string) bool {
	return slices.ContainsFunc(chains, func(chain []*x509.Certificate) bool {
		leaf := chain[0]
		isOnlyInSubject := !slices.Contains(alternativeNames(leaf), name)
		return !slices.ContainsFunc(chain[1:], func(ca *x509.Certificate) bool {
			return !permits(ca, pattern, name) || isOnlyInSubject && !permitsSubject(ca, leaf)
		})
	})
}

// permits reports whether a CA may certify a name. The form of the pattern decides which
// constraints apply: those on IP addresses for 10.0.0.* or fd00:1:*, on URIs for spiffe://db/* or
// urn:db:*, and on email addresses for db@example.com. None apply to other text with a space, a
// colon or a slash. Any other pattern is for DNS names.
func permits(ca *x509.Certificate, pattern, name string) bool {
	name = strings.TrimRight(strings.ToLower(name), ".") // a final dot names the same host
	literal := strings.ToLower(wildcard.ReplaceAllString(pattern, ""))
	// An IPv6 zone can be any text, so an address with a zone is checked in a way that can only
	// reject it, never permit it.
	withoutZone, _, _ := strings.Cut(name, "%")
	ip, bare := net.ParseIP(name), net.ParseIP(withoutZone)
	if bare != nil && !permitsIP(ca, bare) ||
		isAddressPattern(pattern, literal) && !permitsIP(ca, ip) {
		return false
	}
	switch {
	case isURI(pattern), strings.HasPrefix(literal, "urn:"):
		return len(ca.PermittedURIDomains)+len(ca.ExcludedURIDomains) == 0 || hasPlainHost(name)
	case ip != nil && strings.Trim(literal, "0123456789.") == "":
		return true
	case strings.Contains(literal, "@"):
		domain := name[strings.LastIndex(name, "@")+1:]
		contains := func(c string) bool {
			return strings.EqualFold(c, name) || isInDomain(domain, c)
		}
		return satisfies(ca.PermittedEmailAddresses, ca.ExcludedEmailAddresses, contains)
	case strings.ContainsAny(literal, " :/"): // such as "Billing Service", not a host
		return true
	}
	contains := func(domain string) bool { return isInDomain(name, domain) }
	covers := func(domain string) bool {
		return strings.HasPrefix(name, "*") && matches(name, domain)
	}
	return satisfies(ca.PermittedDNSDomains, ca.ExcludedDNSDomains, contains) &&
		!slices.ContainsFunc(ca.ExcludedDNSDomains, covers)
}

// satisfies reports whether a name is in no excluded subtree and, if there are permitted subtrees,
// in one of them.
func satisfies[T any](permitted, excluded []T, contains func(T) bool) bool {
	return (len(permitted) == 0 || slices.ContainsFunc(permitted, contains)) &&
		!slices.ContainsFunc(excluded, contains)
}

// isInDomain reports whether a name in lower case is in a domain. A domain that begins with a dot
// contains only its subdomains.
func isInDomain(name, domain string) bool {
	domain = strings.ToLower(domain)
	return domain == "" || name == domain ||
		strings.HasSuffix(name, "."+strings.TrimPrefix(domain, "."))
}

// hasPlainHost reports whether the text that a pattern treats as a URI's host is the host that
// package x509 has checked. For example, the real host of spiffe://dev?.prod/db is dev.
func hasPlainHost(name string) bool {
	_, rest, _ := strings.Cut(name, "://")
	seen, _, _ := strings.Cut(rest, "/")
	uri, err := url.Parse(name)
	return err == nil && seen != "" && uri.Host == seen
}

func permitsIP(ca *x509.Certificate, ip net.IP) bool {
	contains := func(r *net.IPNet) bool { return r.Contains(ip) }
	return satisfies(ca.PermittedIPRanges, ca.ExcludedIPRanges, contains)
}

// wildcard matches the characters of a pattern that do not stand for themselves.
var wildcard = regexp.MustCompile(`[*?\\]+|\[[^]]*]`)

// isAddressPattern reports whether a pattern is only for IP addresses. literal is the pattern in
// lower case and without its wildcards. A star may stand for several groups of an IPv6 address.
func isAddressPattern(pattern, literal string) bool {
	isText := strings.Contains(literal, ":") && !ipv6Form.MatchString(pattern)
	return addressForm.MatchString(literal) && literal != "..." && !isText
}

var (
	addressForm = regexp.MustCompile(`^(\d*(\.\d*){3}|([\da-f]{0,4}:)+[\da-f.]*)$`)
	// ipv6Form does not match "db:*", because the IPv6 address of a host begins with four digits.
	ipv6Form = regexp.MustCompile(`(?i)^(([\da-f?]|\[[^]]*]){4}|[\da-f]{1,4}\*):|::`)
)

// subjectConstraints are the parts of the extension for name constraints (RFC 5280, 4.2.1.10).
type subjectConstraints struct {
	Permitted []subtree `asn1:"optional,tag:0"`
	Excluded  []subtree `asn1:"optional,tag:1"`
}

type subtree struct{ Base asn1.RawValue }

var nameConstraintsID = asn1.ObjectIdentifier{2, 5, 29, 30}

// directoryNameTag is the type of the subtrees that constrain a subject.
const directoryNameTag = 4

// permitsSubject reports whether a CA may certify the subject of a certificate. Package x509
// ignores constraints on the subject, unless they are marked critical, in which case it rejects the
// CA.
func permitsSubject(ca, leaf *x509.Certificate) bool {
	isConstraints := func(e pkix.Extension) bool { return e.Id.Equal(nameConstraintsID) }
	k := slices.IndexFunc(ca.Extensions, isConstraints)
	if k < 0 {
		return true
	}
	var c subjectConstraints
	if _, err := asn1.Unmarshal(ca.Extensions[k].Value, &c); err != nil {
		return false
	}
	isOther := func(s subtree) bool { return s.Base.Tag != directoryNameTag }
	subject := partsOfName(leaf.RawSubject)
	contains := func(s subtree) bool {
		base := partsOfName(s.Base.Bytes)
		return len(base) <= len(subject) && slices.Equal(base, subject[:len(base)])
	}
	permitted := slices.DeleteFunc(c.Permitted, isOther)
	return satisfies(permitted, slices.DeleteFunc(c.Excluded, isOther), contains)
}

// partsOfName returns the parts of an encoded distinguished name, in a form for comparisons.
func partsOfName(der []byte) (parts []string) {
	var name pkix.RDNSequence
	if _, err := asn1.Unmarshal(der, &name); err != nil {
		return []string{string(der)}
	}
	for _, part := range name {
		parts = append(parts, strings.ToLower(fmt.Sprint(part)))
	}
	return parts
}
