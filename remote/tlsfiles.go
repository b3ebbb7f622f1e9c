package raftremote

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"example.com/raftactor/remote/internal/pemfile"
)

// tlsFiles are files that are read again when they change.
type tlsFiles struct {
	names  [3]string // certificate, key and authorities
	latest atomic.Pointer[TLS]

	mu       sync.Mutex
	contents [3][]byte // guarded by mu
	// validate returns why other systems would reject new contents. Guarded by mu.
	validate func(*TLS) error
}

// reloadInterval is the time between two checks of the files.
const reloadInterval = time.Second

// LoadTLS reads PEM files: this system's certificate with its chain, its private key, and the
// certificates of the authorities. When the files change, new connections use the new contents.
// Existing connections stay, except those of clients whose peer's authority was removed. If the new
// contents are invalid, the old contents stay in use.
func LoadTLS(certificateFile, keyFile, authoritiesFile string) (*TLS, error) {
	f := &tlsFiles{names: [3]string{certificateFile, keyFile, authoritiesFile}}
	if err := f.reload(); err != nil {
		return nil, fmt.Errorf("raftremote: loading TLS files: %w", err)
	}
	return f.latest.Load(), nil
}

// reload reads the files. It does nothing if there are none.
func (f *tlsFiles) reload() (err error) {
	if f == nil {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	changed := false
	var contents [3][]byte
	for i, name := range f.names {
		if contents[i], err = pemfile.Read(name); err != nil {
			return err
		}
		changed = changed || !bytes.Equal(contents[i], f.contents[i])
	}
	if !changed {
		return nil
	}
	certificate, err := tls.X509KeyPair(contents[0], contents[1])
	if err != nil {
		return fmt.Errorf("certificate %q with key %q: %w", f.names[0], f.names[1], err)
	}
	authorities := x509.NewCertPool()
	if !authorities.AppendCertsFromPEM(contents[2]) {
		return fmt.Errorf("authorities %q: no certificate in PEM format", f.names[2])
	}
	latest := &TLS{Certificate: certificate, Authorities: authorities, files: f}
	for _, i := range []int{0, 2} {
		if count := pemfile.CountUnreadable(contents[i]); count > 0 {
			latest.notes = append(latest.notes, fmt.Sprintf("%d of the certificates in %q cannot "+
				"be read, and are ignored: the file may be truncated", count, f.names[i]))
		}
	}
	if f.validate != nil {
		if err := f.validate(latest); err != nil {
			return err
		}
	}
	f.contents = contents
	f.latest.Store(latest)
	return nil
}

// withNotes adds the skipped certificates to an error, because they may be its cause.
func (t *TLS) withNotes(err error) error {
	if err == nil || len(t.notes) == 0 {
		return err
	}
	return fmt.Errorf("%w; %s", err, strings.Join(t.notes, "; "))
}

// describeFiles returns a suffix for errors that names the certificate files, or "" if the
// certificates were not loaded from files.
func (t *TLS) describeFiles() string {
	if t.files == nil {
		return ""
	}
	return fmt.Sprintf(" (this system uses %q and %q)", t.files.names[0], t.files.names[2])
}

// describeFileOf names the file with a certificate of this system's chain.
func (t *TLS) describeFileOf(c *x509.Certificate) string {
	isSent := func(der []byte) bool { return bytes.Equal(der, c.Raw) }
	switch {
	case t.files == nil:
		return "its file"
	case slices.ContainsFunc(t.Certificate.Certificate, isSent):
		return fmt.Sprintf("its file %q", t.files.names[0])
	}
	return fmt.Sprintf("its file %q", t.files.names[2])
}

// current returns the newest certificates.
func (t *TLS) current() *TLS {
	if t.files == nil {
		return t
	}
	return t.files.latest.Load()
}

// validateReloads arranges for reloaded files to be validated against this system's configuration.
func (t *TLS) validateReloads(c Config) {
	if t.files != nil {
		t.files.mu.Lock()
		defer t.files.mu.Unlock()
		if t.files.validate == nil || c.Listen != "" { // a member's checks are stricter
			t.files.validate = func(latest *TLS) error { return latest.validate(c) }
		}
	}
}

// watchCertificate reads the TLS files again when they change, and warns before the certificate
// expires. It also handles connected peers that new authorities would reject.
func (s *running) watchCertificate(current *TLS) {
	ticker := time.NewTicker(reloadInterval)
	defer ticker.Stop()
	failures := 0
	var peers *peerCheck // nil until the files change: the handshakes have verified all peers
	s.warnOfSkipped(current)
	for {
		if err := current.files.reload(); err == nil {
			failures = 0
			s.reloadProblem.Store(nil)
		} else if failures++; failures >= 2 { // a first failure may be a partial update
			const problem = "cannot reload the TLS files; the old ones stay in use"
			s.reloadProblem.Store(new(fmt.Sprintf("%s: %v", problem, err)))
			if failures%60 == 2 {
				s.logger.Error(problem, "error", err)
			}
		}
		if latest := current.current(); latest != current {
			current, peers = latest, &peerCheck{loaded: latest}
			s.expiring.Store(current.firstToExpire())
			s.logger.Info("TLS files loaded", "valid-until", s.expiring.Load().NotAfter)
			s.warnOfSkipped(current)
		}
		s.checkExpiry(current)
		if peers != nil {
			s.checkPeers(peers)
		}
		select {
		case <-ticker.C:
		case <-s.stopped:
			return
		}
	}
}

func (s *running) warnOfSkipped(loaded *TLS) {
	for _, note := range loaded.notes {
		s.logger.Warn(note)
	}
}
