package certs

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/internal/resources"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/remote/certs"
)

// certificateDays is the validity of the certificates.
const certificateDays = 90

// Create is the command "certs".
type Create struct {
	Dir     string   `arg:"" help:"Directory for the certificates."`
	Hosts   []string `arg:"" help:"Hosts of the members, for example: db1 db2 db3."`
	Clients []string `placeholder:"HOST" help:"Hosts of clients that members dial, as for grains."`
	Cluster string   `placeholder:"NAME" help:"Default: as in the directory, or raftactor."`
}

// Run executes the command. The parser calls it.
func (c *Create) Run(out *print.Printer) error {
	c.Hosts, c.Clients = resources.SplitList(c.Hosts...), resources.SplitList(c.Clients...)
	if len(c.Hosts) == 0 {
		return errors.New("missing hosts, for example: db1 db2 db3")
	}
	if err := checkHosts(slices.Concat(c.Hosts, c.Clients)); err != nil {
		return err
	}
	_, err := os.Stat(filepath.Join(c.Dir, "ca.crt"))
	hadCA := err == nil
	if err := c.write(); err != nil {
		return fmt.Errorf("making certificates: %w", err)
	}
	if hadCA {
		out.Line("Used the existing CA in %s.", c.Dir)
	} else {
		out.Line("Created a new CA in %s. Processes with a different CA reject its certificates: "+
			"to renew theirs, name the directory of their CA instead.", c.Dir)
	}
	out.Line("%s has ca.crt, and a certificate and a key for each host and for clients.\n"+
		"New ones are valid for %d days. To add hosts or renew certificates, call this again "+
		"with the names; that of the clients is client. Keep %s in a safe place.",
		c.Dir, certificateDays, filepath.Join(c.Dir, "authority"))
	if host := c.Hosts[0]; host != "client" {
		out.Line("Start the member on %s with TLS: %q", host, filepath.Join(c.Dir, host))
	}
	for _, host := range c.Clients {
		out.Line("Start the client on %s with TLS: %q", host, filepath.Join(c.Dir, "client-"+host))
	}
	return nil
}

func checkHosts(hosts []string) error {
	for _, name := range hosts {
		if net.ParseIP(name) == nil && strings.ContainsAny(name, `:/\=?#@%"'`) {
			return fmt.Errorf("invalid host %q: want a name or an IP address, without a port", name)
		}
	}
	return nil
}

func (c *Create) write() error {
	existing := clusterIn(c.Dir)
	c.Cluster = cmp.Or(c.Cluster, existing, "raftactor")
	if existing != "" && existing != c.Cluster {
		return fmt.Errorf("%s has certificates of the cluster %q: choose another directory for %q",
			c.Dir, existing, c.Cluster)
	}
	authority, err := certs.OpenAuthority(c.Dir)
	if err != nil {
		return err
	}
	authority.Validity = certificateDays * 24 * time.Hour
	for _, host := range c.Hosts {
		if host == "client" {
			continue
		}
		err := authority.WriteFiles(c.Dir, host, "raft://"+c.Cluster+"/"+host, host, "localhost",
			"127.0.0.1", "::1")
		if err != nil {
			return err
		}
	}
	for _, host := range c.Clients {
		err := authority.WriteFiles(c.Dir, "client-"+host, "raft://"+c.Cluster, host)
		if err != nil {
			return err
		}
	}
	_, err = os.Stat(filepath.Join(c.Dir, "client.crt"))
	if err == nil && !slices.Contains(c.Hosts, "client") {
		return nil
	}
	return authority.WriteFiles(c.Dir, "client", "raft://"+c.Cluster)
}

// clusterIn returns the cluster of the certificates in a directory, or "" if there are none.
func clusterIn(dir string) string {
	files, _ := filepath.Glob(filepath.Join(rescue.Escape(dir), "*.crt")) // the pattern is valid
	for _, file := range files {
		text := startOf(file)
		if block, _ := pem.Decode(bytes.TrimPrefix(text, []byte("\ufeff"))); block != nil {
			c, err := x509.ParseCertificate(block.Bytes)
			if err == nil && len(c.URIs) > 0 && c.URIs[0].Scheme == "raft" {
				return c.URIs[0].Host
			}
		}
	}
	return ""
}

// startOf returns enough of a file for its first certificate, or less if it cannot be read.
func startOf(name string) []byte {
	const bytesMax = 1 << 20
	file, err := os.Open(name)
	if err != nil {
		return nil
	}
	defer file.Close()
	text, _ := io.ReadAll(io.LimitReader(file, bytesMax))
	return text
}
