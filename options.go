package raftactor

import (
	"time"

	"github.com/hashicorp/go-hclog"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/host"
	raftremote "example.com/raftactor/remote"
)

// Options configure a member. The zero value is a group of one member, in memory.
//
// The groups in an actor system share its connections, whose settings come from the first group. A
// later group with another Address gets an error. So does one with TLS, unless the connections have
// TLS with the same authorities and cluster. Other differences in Listen, TLS and Insecure are
// ignored with a warning: docs/programming/groups.md has the cases in which they are an error, too.
type Options struct {
	// Dir is the directory of the member's data, which survives restarts. Groups in one actor
	// system can share it. Empty: the data is in memory.
	Dir string
	// Heal lets a process whose Dir is damaged repair it at the start, and get its data from the
	// other processes. That happens only if each affected group has a working majority without this
	// member, or is deleted. The former files stay in Dir, and the problem REPAIRED names them. The
	// call of Open or StoredGroups that opens the Dir decides, and reads all files once more.
	Heal bool
	// Compress compresses snapshots with zstd: in Dir, on their way to other members with this
	// option, and in the backups that this member or client writes. Members may differ in it.
	// Release 0.6 cannot open a compressed snapshot or backup.
	Compress bool

	// ID is the number of this member. Default: that of the founder at Address, or with Join that
	// of a restored Dir or one that the group gives, or 1.
	ID uint64
	// Founders are all members of a new group with their addresses:
	// "1=db1:7001,2=db2:7001,3=db3:7001". They are the same on all members, and at every start, but
	// their addresses may change. A member with data stays in the group of its data, and an empty
	// one that finds its group joins it. Without Founders and Join, this member founds the group
	// alone.
	Founders string
	// Join is the address of a member of an existing group: "db1:7001", or several with commas. The
	// new member becomes a voter when it has caught up, and the group has fewer than five. With
	// Founders, only the other processes join. Use the same options at every start.
	Join string
	// Import gives a new group existing data to begin with. Set it on all founders: the one with
	// the lowest ID imports the data, once. See [NewImport].
	Import *Import
	// Learner keeps the member from voting. It receives all commands.
	Learner bool
	// Priority says which processes lead: the fit ones with the highest priority, from 0 to 1,000.
	// With [NeverLeads], the member votes, and passes each leadership on if it can. A client
	// ignores it.
	Priority int
	// Address is the address at which the others reach this member, as HOST:PORT. Default: that in
	// Founders. Required for a member that joins, unless Remote is set.
	Address string
	// Listen is the address to listen on, if it differs: ":7001" means all interfaces.
	Listen string
	// TLS is the certificate of this process. "certs/db1" means the files certs/db1.crt and
	// certs/db1.key, and the authorities in certs/ca.crt. Changed files are read again. Required
	// for members with addresses, unless Insecure allows everyone who reaches the port to speak for
	// any member. "raftctl certs" creates a CA and certificates.
	TLS      string
	Insecure bool
	// TLSCert, TLSKey and TLSCA each replace one of the three files of TLS. With TLSCert, TLS may
	// be empty.
	TLSCert, TLSKey, TLSCA string
	// TLSMembers and TLSClients accept certificates without a raft:// URI by their names. They are
	// patterns with commas: "db-*.example.com" or "spiffe://example.com/db/*". TLSCluster is the
	// cluster of these certificates, by default "raftactor". See [raftremote.TLS].
	TLSMembers, TLSClients, TLSCluster string
	// TLSShared allows one certificate for all members. Each holder can then speak for all of them.
	TLSShared bool

	// Version is the version of the apply function. Raise it when older programs cannot apply all
	// commands. Commands of this process then wait until all members have this version, unless they
	// are a [VersionedCommand]. Older programs can be members until a command has needed it.
	Version uint32
	// OrderPerActor lets a command that waits for a Version hold up only the later commands of its
	// own actor, or those of Submit. Without it, all commands of Ask and Submit have one order, and
	// such a command fails after a second if it holds up another one.
	OrderPerActor bool
	// Skip are commands at which apply fails, each as GROUP:INDEX, with commas: "bank:4711". Set it
	// on all members, and keep it until the problem SKIPPING has ended on each. Other groups and
	// clients ignore it. An index without a group is skipped only where its command fails.
	Skip string
	// Codec encodes the state, the commands and their results. It is the same on all members.
	// Default: protobuf for protobuf messages, and JSON for everything else.
	Codec Codec
	// DeterministicCodec promises that Codec gives equal states equal bytes in every process.
	// Members then compare these bytes, and one whose state differs from the majority's stops
	// serving.
	DeterministicCodec bool
	// Strict turns these warnings into errors: a command that its MarshalJSON or MarshalText
	// changes is rejected, a snapshot fails if the methods of a type would restore another state, a
	// member does not restore a snapshot of which UnmarshalJSON drops a part, and Open refuses a
	// method Alarm that is not that of an [Alarmer].
	Strict bool
	// TimeZones is for a group that release 0.2 or 0.3 has begun outside UTC. It is the same on all
	// members and clients, for as long as the group exists. Default: LocalZones in such a group.
	TimeZones TimeZones
	// Store is an open store to use instead of Dir. Close does not close it.
	Store raft.Store
	// Remote connects the actor system already, so that Listen, TLS and Insecure are empty. Close
	// does not stop it.
	Remote *raftremote.Remote
	// PeerTimeout is the silence after which another process counts as unreachable. QueueBytesMax
	// limits the messages that wait for one connection. Defaults 1 s and 16 MiB. A Remote has its
	// own settings: see [raftremote.Config].
	PeerTimeout   time.Duration
	QueueBytesMax int
	// InFlightMax and InFlightBytesMax limit the commands that this value or member has sent, and
	// that have no result yet: see [raft.ClientConfig]. Defaults 4,096 and 64 MiB. Further commands
	// of Ask wait, up to InFlightBytesMax again. If InFlightMax is set, they fail at once instead.
	InFlightMax, InFlightBytesMax int
	// NoPacing sends the commands of Ask and Submit even if they may not finish in time: see
	// [raft.ClientConfig].
	NoPacing bool
	// HistoryBytes is the size of the latest commands and results that the member of a value keeps
	// in memory for [Value.SubscribeAfter], with 128 bytes more for each. Set it on all members:
	// clients then subscribe without a copy of the state. A client ignores it. Default: a member
	// keeps only the commands that the subscribers in its process need.
	HistoryBytes int
	// Limits are times and sizes that few programs change. They are the same on all members.
	Limits raft.Limits
	// Logger gets the log records. Default: the actor system's logger. A shared store or connection
	// logs to the logger of the group that has opened it.
	Logger hclog.Logger
}

// NeverLeads is the [Options].Priority of a voter that should not lead, for example at a third site
// that only breaks ties.
const NeverLeads = raft.NeverLeads

func (o Options) id() raft.ID { return raft.ID(max(o.ID, 1)) }

func (o Options) tls() host.TLS {
	return host.TLS{
		Name: o.TLS, Cert: o.TLSCert, Key: o.TLSKey, CA: o.TLSCA, Members: o.TLSMembers,
		Clients: o.TLSClients, Cluster: o.TLSCluster, Shared: o.TLSShared,
	}
}

// founder returns the founder that this process is, or nil.
func (o Options) founder(founders []raft.Member) *raft.Member {
	isOnly := len(founders) == 1 && o.Join == ""
	for _, m := range founders {
		hasID := m.ID == o.id() && (o.ID != 0 || isOnly)
		if hasID || o.ID == 0 && m.Address == o.address(nil) {
			return &m
		}
	}
	return nil
}

// address returns this member's address, or "".
func (o Options) address(founders []raft.Member) string {
	if own := o.founder(founders); own != nil {
		return own.Address
	}
	if o.Remote != nil {
		return o.Remote.Address()
	}
	return o.Address
}
