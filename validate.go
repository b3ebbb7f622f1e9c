package raftactor

import (
	"errors"
	"fmt"
	"math"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
)

// priorityMax is the highest priority, as in package raft.
const priorityMax = 1000

// members validates the options, and returns the founders. Its error lists every invalid option.
func (o Options) members() (members []raft.Member, err error) {
	_, err = o.tls().Load()
	_, invalidSkip := parseSkip(o.Skip, "")
	faults := []error{o.checkNetwork(), err, invalidSkip, o.checkImport(), o.checkInFlight()}
	if info, err := os.Stat(o.Dir); err == nil && !info.IsDir() {
		faults = append(faults, fmt.Errorf("the Dir %q is not a directory", o.Dir))
	}
	if o.Dir != "" && o.Store != nil {
		faults = append(faults, errors.New("set Dir or Store, not both"))
	}
	if o.Heal && o.Store != nil {
		faults = append(faults, errors.New("an open Store cannot heal: set Dir instead, or no Heal"))
	}
	if o.Priority < NeverLeads || o.Priority > priorityMax {
		faults = append(faults, fmt.Errorf("the Priority is %d: want 0 to %d, or NeverLeads",
			o.Priority, priorityMax))
	}
	if o.HistoryBytes < 0 {
		faults = append(faults, fmt.Errorf("HistoryBytes is %d, want 0 (default) or more",
			o.HistoryBytes))
	}
	if o.Join != "" {
		faults = append(faults, checkAddresses(o.Join))
	}
	switch {
	case o.Founders != "":
		if members, err = parseFounders(o.Founders); err != nil {
			return nil, errors.Join(append(faults, err)...)
		}
	case o.Join == "":
		members = []raft.Member{{ID: o.id(), Address: o.address(nil)}}
	}
	if o.Join != "" && o.founder(members) == nil {
		return members, errors.Join(append(faults, o.checkJoiner())...)
	}
	return members, errors.Join(append(faults, o.checkFounder(members))...)
}

func (o Options) inFlight() group.InFlight {
	return group.InFlight{
		CountMax: o.InFlightMax, BytesMax: o.InFlightBytesMax, NoPacing: o.NoPacing,
	}
}

func (o Options) checkInFlight() (err error) {
	if o.InFlightMax < 0 || o.InFlightMax > math.MaxUint16 {
		err = fmt.Errorf("InFlightMax is %d, want 0 (default) to %d", o.InFlightMax, math.MaxUint16)
	}
	if o.InFlightBytesMax < 0 {
		err = errors.Join(err,
			fmt.Errorf("InFlightBytesMax is %d, want 0 (default) or more", o.InFlightBytesMax))
	}
	return err
}

func (o Options) checkJoiner() (err error) {
	if o.Store != nil && o.ID == 0 {
		err = errors.New("a member with Join and Store needs an ID")
	}
	if o.Address == "" && o.Remote == nil {
		err = errors.Join(err, errors.New("a member with Join needs an Address, at which the "+
			"others reach it"))
	}
	return err
}

func (o Options) checkFounder(founders []raft.Member) (err error) {
	switch own := o.founder(founders); {
	case own == nil && o.ID == 0 && len(founders) > 1 && o.Address != "":
		err = fmt.Errorf("ID is missing, and the Address %q is not in the Founders %q: correct "+
			"the address, or set Join", o.Address, o.Founders)
	case own == nil && o.ID == 0 && len(founders) > 1:
		err = fmt.Errorf("ID is missing: which of the Founders %q is this process?", o.Founders)
	case own == nil:
		err = fmt.Errorf("member %d is not one of the Founders %q: check ID, or set Join", o.id(),
			o.Founders)
	case o.Address != "" && o.Address != own.Address:
		err = fmt.Errorf("the Address is %q, but %q in Founders: use one address, or check that "+
			"this process has the ID %d", o.Address, own.Address, own.ID)
	}
	if o.Import != nil && o.Join != "" && len(founders) == 1 {
		err = errors.Join(err, errors.New("a single founder with Join cannot tell whether its "+
			"group has the Import already: list three Founders, or set only one of the two"))
	}
	if o.Learner {
		err = errors.Join(err, errors.New("founders vote: a Learner needs Join, and is no founder"))
	}
	return err
}

func parseFounders(list string) (members []raft.Member, err error) {
	for _, founder := range splitList(list) {
		number, address, _ := strings.Cut(founder, "=")
		number, address = strings.TrimSpace(number), strings.TrimSpace(address)
		id, invalid := strconv.ParseUint(number, 10, 64)
		if invalid != nil || id == 0 || checkAddresses(address) != nil {
			err = errors.Join(err, fmt.Errorf("invalid founder %q: want ID=HOST:PORT, for "+
				"example 1=db1:7001", founder))
		}
		isSame := func(m raft.Member) bool { return m.ID == raft.ID(id) || m.Address == address }
		if id != 0 && slices.ContainsFunc(members, isSame) {
			err = errors.Join(err, fmt.Errorf("founder %q repeats an ID or an address", founder))
		}
		members = append(members, raft.Member{ID: raft.ID(id), Address: address})
	}
	return members, err
}

// splitList splits a list at commas and line breaks, and drops empty elements. If no element is
// left, it returns the list itself as the only element, so that the caller reports it as invalid.
func splitList(list string) (elements []string) {
	for e := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' || r == '\n' }) {
		if e = strings.TrimSpace(e); e != "" {
			elements = append(elements, e)
		}
	}
	if len(elements) == 0 {
		return []string{list}
	}
	return elements
}

// checkAddresses returns an error for each element of a comma-separated list that is not HOST:PORT.
func checkAddresses(list string) (err error) {
	for _, address := range splitList(list) {
		host, port, _ := net.SplitHostPort(address)
		_, invalid := strconv.ParseUint(port, 10, 16)
		if invalid != nil || host == "" || strings.Contains(host, "=") {
			err = errors.Join(err, fmt.Errorf("invalid address %q: want HOST:PORT", address))
		}
	}
	return err
}

func (o Options) hasAddress() bool {
	return o.Founders != "" || o.Join != "" || o.Address != "" || o.Remote != nil
}

// checkNetwork validates the combination of the network options.
func (o Options) checkNetwork() error {
	isSecured := o.tls().IsSet() || o.Insecure
	if o.Remote != nil {
		if o.Address != "" || o.Listen != "" || isSecured {
			return errors.New("with Remote, set no Address, Listen, TLS and Insecure")
		}
		return nil
	}
	var faults []error
	isNetwork := o.hasAddress()
	switch {
	case o.tls().IsSet() && o.Insecure:
		faults = append(faults, errors.New("set TLS or Insecure, not both"))
	case !isNetwork && (isSecured || o.Listen != ""):
		faults = append(faults, errors.New("the member has no address: set Founders, Join or "+
			"Address; for a member without a network, unset Listen, TLS and Insecure"))
	case isNetwork && !isSecured:
		faults = append(faults, errors.New("members with addresses need TLS, or Insecure: true"))
	}
	return errors.Join(faults...)
}
