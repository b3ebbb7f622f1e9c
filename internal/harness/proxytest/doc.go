// Package proxytest is a TCP proxy that injects network faults into connections: silence, low
// bandwidth, and resets.
//
//	p, err := proxytest.New(server.Addr().String())
//	defer p.Close()
//	dial(p.Addr())
//	p.Silence(proxytest.ToServer, true)
package proxytest
