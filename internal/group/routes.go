package group

import (
	"slices"
	"sync"

	raft "example.com/raftactor/actor"
)

// Routes maps the members' advertised addresses to the addresses that a process outside their
// network must dial. From outside, an advertised address may lead nowhere, or to a different
// cluster with the same names. So once a member has answered at an address that the caller has
// supplied, such as a forwarded port, all further requests to that member go there. A nil *Routes
// changes no address. All methods are safe for concurrent use.
type Routes struct {
	contacts []string
	// advertised maps each contact to the address in its latest status.
	advertised sync.Map
}

// NewRoutes returns routes through the addresses that the caller has chosen.
func NewRoutes(contacts []string) *Routes { return &Routes{contacts: contacts} }

// Record records the status with which an address has answered.
func (r *Routes) Record(asked string, s *raft.Status) {
	if r != nil && s.Address != "" && slices.Contains(r.contacts, asked) {
		r.advertised.Store(asked, s.Address)
	}
}

// forget drops the route through the address asked, after a request has failed there. Behind a load
// balancer, that address may lead to a different member by now.
func (r *Routes) forget(asked string) {
	if r != nil {
		r.advertised.Delete(asked)
	}
}

// To returns the address to dial for an advertised one.
func (r *Routes) To(address string) string {
	if r == nil || slices.Contains(r.contacts, address) {
		return address
	}
	for _, contact := range r.contacts {
		if advertised, _ := r.advertised.Load(contact); advertised == address {
			return contact
		}
	}
	return address
}
