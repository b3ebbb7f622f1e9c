package dial

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/internal/resources"
	raftremote "example.com/raftactor/remote"
)

// WaitPause is the time between two checks of a command that waits.
const WaitPause = 200 * time.Millisecond

// A Connection contains the flags with which a command reaches running processes.
type Connection struct {
	At []string `required:"" placeholder:"HOST:PORT" env:"RAFTCTL_AT" help:"Member addresses."`

	Timeout     time.Duration `default:"10s" help:"Longest time to wait."`
	Credentials `embed:""`

	// NewSystem is not a flag: [Connection.AfterApply] sets it.
	NewSystem func() *actor.ActorSystem `kong:"-"`
}

// Credentials are the flags for TLS, with which a command authenticates to the processes.
type Credentials struct {
	TLS      string `placeholder:"FILE" env:"RAFTACTOR_TLS" help:"Certificate and key: certs/db1."`
	Insecure bool   `env:"RAFTACTOR_INSECURE" help:"Connect without TLS."`

	TLSCert string `placeholder:"FILE" env:"RAFTACTOR_TLS_CERT" help:"Certificate file."`
	TLSKey  string `placeholder:"FILE" env:"RAFTACTOR_TLS_KEY" help:"Private key file."`
	TLSCA   string `name:"tls-ca" placeholder:"FILE" env:"RAFTACTOR_TLS_CA" help:"CA file."`

	TLSMembers string `placeholder:"NAMES" env:"RAFTACTOR_TLS_MEMBERS" help:"Member name patterns."`
	TLSClients string `placeholder:"NAMES" env:"RAFTACTOR_TLS_CLIENTS" help:"Client name patterns."`
	TLSCluster string `placeholder:"NAME" env:"RAFTACTOR_TLS_CLUSTER" help:"Cluster name in URIs."`
}

// AfterApply stores the factory that was passed to raftctl.Run. The parser calls it.
func (c *Connection) AfterApply(newSystem func() *actor.ActorSystem) error {
	c.NewSystem = newSystem
	return nil
}

// OneGroup has the flags of a command for one running group.
type OneGroup struct {
	Connection `embed:""`
	Group      string `required:"" placeholder:"G" help:"Name of the group."`
}

// A Selection has the flags of a command for one group or for all.
type Selection struct {
	Group string `required:"" xor:"groups" placeholder:"G" help:"Name of the group, unless --all."`
	All   bool   `required:"" xor:"groups" help:"All open groups, instead of --group."`
}

// TLSSettings returns the flags in the form that a member uses.
func (c Credentials) TLSSettings() resources.TLS {
	return resources.TLS{
		Name: c.TLS, Cert: c.TLSCert, Key: c.TLSKey, CA: c.TLSCA, Members: c.TLSMembers,
		Clients: c.TLSClients, Cluster: c.TLSCluster,
	}
}

// Validate checks the flags. The parser calls it.
func (c Connection) Validate() error {
	if len(c.At) > 0 && c.Insecure == c.TLSSettings().IsSet() {
		return errors.New("use either --tls with a certificate, such as certs/db1, or --insecure")
	}
	return nil
}

// Patience returns how long to wait for the other members once one has replied, so that a frozen
// member does not make the whole command time out.
func (c Connection) Patience() time.Duration { return min(c.Timeout/4, 5*time.Second) }

// Connect calls a function with connections to the processes, which all groups share.
func (c Connection) Connect(do func(*Processes) error) (err error) {
	c.At = resources.SplitList(c.At...)
	if len(c.At) == 0 {
		return errors.New("--at needs an address")
	}
	if c.Timeout <= 0 {
		return fmt.Errorf("--timeout is %v, want a time such as 30s", c.Timeout)
	}
	cfg := raftremote.Config{Insecure: c.Insecure, Logger: hclog.NewNullLogger()}
	if cfg.TLS, err = c.TLSSettings().Load(); err != nil {
		return err
	}
	system := c.NewSystem()
	remote, err := raftremote.Start(system, cfg)
	if err != nil {
		return err
	}
	defer func() { // flush the last messages, such as the end of a backup, even after a timeout
		ctx, cancel := context.WithTimeout(context.Background(), min(c.Timeout, time.Second))
		defer cancel()
		_ = remote.Stop(ctx)
	}()
	return do(newProcesses(c, system))
}
