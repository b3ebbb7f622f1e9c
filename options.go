package raftactor

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/host"
	raftremote "example.com/raftactor/remote"
)

// Options configure a member. The zero value is a group of one member, in memory.
//
// The groups in an actor system share its connections. An Address, Listen, TLS or Insecure that
// differs from that of an open group is an error.
type Options struct {
	// Dir is the directory of the member's data, which survives restarts. Groups in one actor
	// system can share it. Empty: the data is in memory.
	Dir string

	// ID is the number of this member. Required with several Founders. Default 1, and with Join one
	// that the group gives.
	ID uint64
	// Founders are all members of a new group with their addresses:
	// "1=db1:7001,2=db2:7001,3=db3:7001". They are the same on all members, and at every start, but
	// their addresses may change. Empty: this member founds the group alone.
	Founders string
	// Join is the address of a member of an existing group: "db1:7001", or several with commas. The
	// new member becomes a voter when it has caught up, unless there are five. Use the same options
	// at every start.
	Join string
	// Learner keeps the member from voting. It receives all commands.
	Learner bool
	// Address is the address at which the others reach this member, as HOST:PORT. Default: that in
	// Founders. Required with Join.
	Address string
	// Listen is the address to listen on, if it differs: ":7001" means all interfaces.
	Listen string
	// TLS is the certificate of this process. "certs/db1" means the files certs/db1.crt and
	// certs/db1.key, and the authorities in certs/ca.crt. Changed files are read again. Required
	// for members with addresses, unless Insecure allows everyone who reaches the port to speak for
	// any member. "raftctl certs" makes certificates for a first try.
	TLS      string
	Insecure bool

	// Version is the version of the apply function. Raise it when older programs cannot apply all
	// commands. Commands of this process then wait until all members have this version, unless they
	// are a [VersionedCommand]. After that, older programs cannot be members any more.
	Version uint32
	// Codec encodes the state, the commands and their results. It is the same on all members.
	// Default: protobuf for protobuf messages, and JSON for everything else.
	Codec Codec
	// Store is an open store to use instead of Dir. Close does not close it.
	Store raft.Store
	// Remote connects the actor system already, so that Listen, TLS and Insecure are empty. Close
	// does not stop it.
	Remote *raftremote.Remote
	// Limits are times and sizes that few programs change. They are the same on all members.
	Limits raft.Limits
	// Logger gets the log records. Default: the actor system's logger. A shared store or connection
	// logs to the logger of the group that has opened it.
	Logger hclog.Logger
}

// OptionsFromEnv returns the options in the environment: RAFTACTOR_DIR, RAFTACTOR_ID,
// RAFTACTOR_FOUNDERS, RAFTACTOR_JOIN, RAFTACTOR_ADDRESS, RAFTACTOR_LISTEN, RAFTACTOR_TLS and
// RAFTACTOR_INSECURE. An unknown variable with this prefix is an error.
func OptionsFromEnv() (o Options, err error) {
	const prefix = "RAFTACTOR_"
	var faults []error
	for _, variable := range os.Environ() {
		name, value, _ := strings.Cut(variable, "=")
		// Kubernetes sets RAFTACTOR_SERVICE_HOST, RAFTACTOR_PORT and others for a service with this
		// name.
		isService := strings.Contains(name, "_SERVICE_") || strings.HasPrefix(name, prefix+"PORT")
		if !strings.HasPrefix(name, prefix) || value == "" || isService {
			continue
		}
		switch strings.TrimPrefix(name, prefix) {
		case "DIR":
			o.Dir = value
		case "ID":
			o.ID, err = strconv.ParseUint(value, 10, 64)
		case "FOUNDERS":
			o.Founders = value
		case "JOIN":
			o.Join = value
		case "ADDRESS":
			o.Address = value
		case "LISTEN":
			o.Listen = value
		case "TLS":
			o.TLS = value
		case "INSECURE":
			o.Insecure, err = strconv.ParseBool(value)
		default:
			err = errors.New("unknown variable")
		}
		if err != nil {
			faults = append(faults, fmt.Errorf("%s=%s: %w", name, value, err))
			err = nil
		}
	}
	if len(faults) > 0 {
		return Options{}, fmt.Errorf("raftactor: invalid environment: %w", errors.Join(faults...))
	}
	return o, nil
}

func (o Options) id() raft.ID { return raft.ID(max(o.ID, 1)) }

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

// loadTLS returns the certificates, or nil if there are none.
func (o Options) loadTLS() (*raftremote.TLS, error) {
	if o.TLS == "" {
		return nil, nil
	}
	name := strings.TrimSuffix(o.TLS, ".crt")
	return raftremote.LoadTLS(name+".crt", name+".key", filepath.Join(filepath.Dir(name), "ca.crt"))
}

// address returns this member's address, or "".
func (o Options) address(members []raft.Member) string {
	if o.Founders == "" && o.Remote != nil {
		return o.Remote.Address()
	}
	for _, m := range members {
		if m.ID == o.id() {
			return m.Address
		}
	}
	return o.Address
}

// openHost opens the host of a member, whose address may be empty.
func (o Options) openHost(system *actor.ActorSystem, address string) (*host.Host, error) {
	return o.openHostWith(system, host.Config{
		Dir: o.Dir, Store: o.Store, Address: address, Listen: o.Listen,
	})
}

// openClientHost opens the host of a value without a member.
func (o Options) openClientHost(system *actor.ActorSystem) (*host.Host, error) {
	return o.openHostWith(system, host.Config{IsClient: true})
}

func (o Options) openHostWith(system *actor.ActorSystem, cfg host.Config) (*host.Host, error) {
	certificates, err := o.loadTLS()
	if err != nil {
		return nil, err
	}
	cfg.TLS, cfg.Insecure, cfg.Remote = certificates, o.Insecure, o.Remote
	cfg.CommandBytesMax, cfg.Logger = o.Limits.CommandBytesMax, o.Logger
	return host.Open(system, cfg)
}
