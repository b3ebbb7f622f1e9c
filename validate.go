package raftactor

import (
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"

	raft "example.com/raftactor/actor"
)

// members returns the founders, or all errors of the options.
func (o Options) members() (members []raft.Member, err error) {
	_, err = o.loadTLS()
	faults := []error{o.checkNetwork(), err}
	if info, err := os.Stat(o.Dir); err == nil && !info.IsDir() {
		faults = append(faults, fmt.Errorf("the Dir %q is not a directory", o.Dir))
	}
	if o.Dir != "" && o.Store != nil {
		faults = append(faults, errors.New("set Dir or Store, not both"))
	}
	if o.Join != "" {
		if o.Founders != "" {
			faults = append(faults, errors.New("set Join or Founders, not both: Join is for "+
				"members that are added later"))
		}
		if o.Store != nil && o.ID == 0 {
			faults = append(faults, errors.New("a member with Join and Store needs an ID"))
		}
		return nil, errors.Join(append(faults, checkAddresses(o.Join))...)
	}
	if o.Learner {
		faults = append(faults, errors.New("founders vote: a Learner needs Join"))
	}
	if o.Founders == "" {
		return []raft.Member{{ID: o.id(), Address: o.address(nil)}}, errors.Join(faults...)
	}
	if members, err = parseFounders(o.Founders); err != nil {
		return nil, errors.Join(append(faults, err)...)
	}
	isFounder := slices.ContainsFunc(members, func(m raft.Member) bool { return m.ID == o.id() })
	if address := o.address(members); isFounder && o.Address != "" && o.Address != address {
		faults = append(faults, fmt.Errorf("the Address is %q, but %q in Founders: use one address",
			o.Address, address))
	}
	if o.ID == 0 && len(members) > 1 {
		return members, errors.Join(append(faults, fmt.Errorf("ID is missing: which of the "+
			"Founders %q is this process?", o.Founders))...)
	}
	if !isFounder {
		faults = append(faults, fmt.Errorf("member %d is not one of the Founders %q: check ID",
			o.id(), o.Founders))
	}
	return members, errors.Join(faults...)
}

func parseFounders(list string) (members []raft.Member, err error) {
	for founder := range strings.SplitSeq(list, ",") {
		number, address, _ := strings.Cut(strings.TrimSpace(founder), "=")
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

// checkAddresses returns the errors of a list with commas.
func checkAddresses(list string) (err error) {
	for address := range strings.SplitSeq(list, ",") {
		host, port, _ := net.SplitHostPort(strings.TrimSpace(address))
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

// checkNetwork returns the errors of the options for the network.
func (o Options) checkNetwork() error {
	isSecured := o.TLS != "" || o.Insecure
	if o.Remote != nil {
		if o.Address != "" || o.Listen != "" || isSecured {
			return errors.New("with Remote, set no Address, Listen, TLS and Insecure")
		}
		return nil
	}
	var faults []error
	isNetwork := o.hasAddress()
	switch {
	case o.TLS != "" && o.Insecure:
		faults = append(faults, errors.New("set TLS or Insecure, not both"))
	case !isNetwork && (isSecured || o.Listen != ""):
		faults = append(faults, errors.New("the member has no address: set Founders, Join or "+
			"Address, or no Listen, TLS and Insecure"))
	case isNetwork && !isSecured:
		faults = append(faults, errors.New("members with addresses need TLS, or Insecure: true"))
	}
	if o.Join != "" && o.Address == "" {
		faults = append(faults, errors.New("a member with Join needs an Address, at which the "+
			"others reach it"))
	}
	return errors.Join(faults...)
}
