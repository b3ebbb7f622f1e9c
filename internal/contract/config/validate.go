package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/node"
)

// Validate returns an error with all faults of the configuration.
func (c Config) Validate() error {
	full := c.WithDefaults()
	var faults []error
	fault := func(format string, args ...any) {
		faults = append(faults, fmt.Errorf("raft: config: "+format, args...))
	}
	if !node.IsGroupName(c.Group) {
		fault("Group is %q: it takes 1 to 128 letters, digits, '.', '_' or '-', and no '.' at the "+
			"start", c.Group)
	}
	if c.Store == nil {
		fault("Store is nil: without one the member would forget its vote; NewMemoryStore() " +
			"makes one in memory")
	}
	if c.Transport == nil {
		fault("Transport is nil: NewMemoryTransport() makes one within this process")
	}
	for _, m := range c.Members {
		if err := c.CheckAddress(m.Address); err != nil {
			fault("Members: the address of member %d: %w", m.ID, err)
		}
	}
	if slices.Contains(c.Skip, 0) || len(c.Skip) > hooks.SkipMax {
		fault("Skip takes up to %d indices from 1 up, as in the error of the failed member",
			hooks.SkipMax)
	}
	if c.Priority < node.NeverLeads || c.Priority > priorityMax {
		fault("Priority is %d: want 0 to %d, or NeverLeads", c.Priority, priorityMax)
	}
	for _, d := range full.durations() {
		if *d.value < time.Millisecond {
			fault("%s is %v: at least 1ms", d.name, *d.value)
		}
	}
	for _, limit := range c.limits() {
		if *limit.value < 0 {
			fault("%s is %d: it must not be negative; 0 means the default", limit.name,
				*limit.value)
		}
	}
	if transport := hooks.TransportOf(c.Transport).Limiter; transport != nil &&
		full.CommandBytesMax > transport.CommandBytesMax() {
		fault("CommandBytesMax is %d, but the transport carries commands of at most %d bytes: "+
			"lower it, or raise the transport's limit", full.CommandBytesMax,
			transport.CommandBytesMax())
	}
	if full.TickInterval > full.HeartbeatInterval {
		fault("TickInterval (%v) must not be longer than HeartbeatInterval (%v)", full.TickInterval,
			full.HeartbeatInterval)
	}
	if full.HeartbeatInterval >= full.ElectionTimeout {
		fault("HeartbeatInterval (%v) must be less than ElectionTimeout (%v)",
			full.HeartbeatInterval, full.ElectionTimeout)
	}
	isOwn := func(m node.Member) bool { return m.ID == c.ID }
	if len(c.Members) > 0 && !slices.ContainsFunc(c.Members, isOwn) {
		fault("Members does not contain member %d; to join an existing group, leave it empty", c.ID)
		full.Members = nil // avoids a second error from the node
	}
	return errors.Join(append(faults, full.NodeConfig().Validate())...)
}

// CheckAddress returns an error if the transport cannot use the address.
func (c Config) CheckAddress(address string) error {
	if checker := hooks.TransportOf(c.Transport).Validator; checker != nil {
		return checker.CheckAddress(address)
	}
	return nil
}

// CheckFounderAddresses checks that the initial members have distinct addresses, and that this
// member's address is the transport's. It returns all faults.
func (c Config) CheckFounderAddresses() error {
	transport := hooks.TransportOf(c.Transport).Addressed
	if transport == nil || len(c.Members) == 0 {
		return nil
	}
	var faults []error
	address := strings.TrimSpace(transport.Address())
	for i, m := range c.Members {
		for _, other := range c.Members[:i] {
			if m.Address == other.Address {
				faults = append(faults, fmt.Errorf("raft: the founders %d and %d have the same "+
					"address %s", other.ID, m.ID, m.Address))
			}
		}
		if m.ID != c.ID || m.Address == address {
			continue
		}
		hint := "correct the ID or an address"
		hasAddress := func(m node.Member) bool { return m.Address == address }
		if k := slices.IndexFunc(c.Members, hasAddress); k >= 0 {
			hint = fmt.Sprintf("that is the address of member %d: is the ID wrong?",
				c.Members[k].ID)
		}
		faults = append(faults, fmt.Errorf("raft: founder %d has the address %s, but this actor "+
			"system has the address %s: %s", c.ID, m.Address, address, hint))
	}
	return errors.Join(faults...)
}

// priorityMax is the highest [Config].Priority.
const priorityMax = 1000
