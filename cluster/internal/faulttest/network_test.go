package faulttest

import (
	"bufio"
	"encoding/binary"
	"regexp"

	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
)

// A network has a proxy at the raft address of each host, and knows the hosts by these addresses.
// Remoting and the database stay reachable during a partition, which is the worst case: a stale
// copy gets requests, and can write.
type network struct {
	*proxytest.Network
	addresses []string
}

// addProxy puts a new host behind a proxy.
func (t *trial) addProxy(h *proctest.Host) {
	h.Listen = proxytest.FreeAddress(t)
	_, err := t.network.Listen(h.Address, h.Address, h.Listen, identifyByHello)
	t.check(err)
	t.network.addresses = append(t.network.addresses, h.Address)
}

func (n *network) isolate(h *proctest.Host) {
	own, silence := []string{h.Address}, proxytest.Condition{IsSilent: true}
	n.Set(own, n.addresses, silence)
	n.Set(n.addresses, own, silence)
}

var loopbackAddress = regexp.MustCompile(`127\.0\.0\.1:\d{5}`)

// identifyByHello returns the first address in a link's first frame, which is that of the dialer.
// remote/PROTOCOL.md has the layout.
func identifyByHello(client, _ *proxytest.End) (string, error) {
	const preambleBytes, lengthBytes = 8, 4
	reader := bufio.NewReader(client.Reader)
	client.Reader = reader
	header, err := reader.Peek(preambleBytes + lengthBytes)
	if err != nil {
		return "", err
	}
	hello, err := reader.Peek(len(header) + int(binary.LittleEndian.Uint32(header[preambleBytes:])))
	return string(loopbackAddress.Find(hello)), err
}
