// Package certs creates a certificate authority (CA) and certificates for mutual TLS.
package certs
