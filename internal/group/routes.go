package group

import (
	"slices"
	"sync"

	raft "example.com/raftactor/actor"
)

// Routes are the ways to members for a process outside of their network. From there, the address
// that a member advertises may lead nowhere, or to another cluster with the same names. So a member
// that has answered at one of the caller's own addresses, such as a forwarded port, gets all
// further requests there. A nil pointer has no routes. All methods are safe for concurrent use.
type Routes struct {
	contacts []string
	// advertised has the address in the latest status from each contact.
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

// forget ends the route through an address. Behind a load balancer, it may lead elsewhere by now.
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
