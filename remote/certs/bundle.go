package certs

import (
	"bytes"
	"crypto/tls"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"

	"example.com/raftactor/internal/platform/synced"
	"example.com/raftactor/remote/internal/pemfile"
)

// loadAuthority returns the CA whose private key is in keyFile. The bundle may also contain other
// CAs, in any order.
func loadAuthority(bundleFile, keyFile string) (*Authority, error) {
	bundle, err := pemfile.Read(bundleFile)
	if err != nil {
		return nil, err
	}
	key, err := pemfile.Read(keyFile)
	if err != nil {
		return nil, err
	}
	err = errors.New("no PEM data")
	for block, rest := pem.Decode(bundle); block != nil; block, rest = pem.Decode(rest) {
		var pair tls.Certificate
		if pair, err = tls.X509KeyPair(pem.EncodeToMemory(block), key); err == nil {
			return &Authority{certificate: pair.Leaf, key: pair.PrivateKey}, nil
		}
	}
	return nil, fmt.Errorf("%s has no certificate for %s: %w", bundleFile, keyFile, err)
}

// addTo adds the authority's certificate to a bundle, unless it is there.
func (a *Authority) addTo(bundleFile string) error {
	bundle, err := pemfile.Read(bundleFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for block, rest := pem.Decode(bundle); block != nil; block, rest = pem.Decode(rest) {
		if bytes.Equal(block.Bytes, a.certificate.Raw) {
			return nil
		}
	}
	return synced.WriteFile(bundleFile, append(a.PEM(), bundle...), 0o600)
}
