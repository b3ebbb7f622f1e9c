// Package certs creates a certificate authority (CA) and certificates for mutual TLS.
//
// A member dials a sender with plain remoting, so that sender needs a client's certificate with its
// host. This issues one from the directory of "raftctl certs". It is valid for a day, unless you
// set Validity:
//
//	authority, err := certs.OpenAuthority("certs")
//	...
//	err = authority.WriteFiles("certs", "shop", "raft://raftactor", "shop.example.com")
//
// Give the certificate and the CA to both sides of the sender's remoting: with grpc.Creds in
// remote.WithServerOptions, and with grpc.WithTransportCredentials in remote.WithDialOptions.
package certs
