package link

import "net"

// A Connection describes an open connection with another system.
type Connection struct {
	// Conn is the secured connection. The transport owns it: do not read, write or close it.
	Conn net.Conn
	// End closes the connection without waiting.
	End func(reason error)
	// System and Address identify the other system. Address is empty if it only has clients.
	System, Address string
	// IsDialed is true if this system has dialed.
	IsDialed bool
}

// Connections returns the open connections, in no particular order.
func (t *Transport) Connections() []Connection {
	t.mu.RLock()
	defer t.mu.RUnlock()
	all := make([]Connection, 0, len(t.conns))
	for c := range t.conns {
		all = append(all, Connection{
			Conn: c.Conn, System: c.remote.system, Address: c.remote.address, IsDialed: c.isDialed,
			End: c.close,
		})
	}
	return all
}
