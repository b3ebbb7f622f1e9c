package resources

import (
	"cmp"
	"errors"
	"path/filepath"
	"strings"

	raftremote "example.com/raftactor/remote"
)

// TLS contains the certificate settings of raftactor.Options and of raftctl's flags.
type TLS struct {
	// Name stands for the files NAME.crt and NAME.key, and ca.crt beside them.
	Name string
	// Cert, Key and CA each replace one of these files.
	Cert, Key, CA string
	// Members and Clients are lists of patterns for the certificate names of members and of clients.
	Members, Clients string
	Cluster          string
	Shared           bool
}

// IsSet reports whether any field is set.
func (t TLS) IsSet() bool { return t != TLS{} }

// Load returns the certificates, or nil if no field is set.
func (t TLS) Load() (*raftremote.TLS, error) {
	if !t.IsSet() {
		return nil, nil
	}
	name := strings.TrimSuffix(cmp.Or(t.Name, t.Cert), ".crt")
	if name == "" {
		return nil, errors.New("the TLS settings name no certificate: set TLS or TLSCert " +
			"(raftctl: --tls or --tls-cert)")
	}
	loaded, err := raftremote.LoadTLS(cmp.Or(t.Cert, name+".crt"), cmp.Or(t.Key, name+".key"),
		cmp.Or(t.CA, filepath.Join(filepath.Dir(name), "ca.crt")))
	if err != nil {
		return nil, err
	}
	loaded.Members, loaded.Clients = SplitList(t.Members), SplitList(t.Clients)
	loaded.Cluster, loaded.Shared = t.Cluster, t.Shared
	return loaded, nil
}
