package request

// A Batch is the [Responder] of a query that carries the concurrent queries of a client, to a
// member in its own actor system. It counts as all of them in the limits.
type Batch struct {
	// Responder gets the reply to the request. It may read Replies if that is no rejection.
	Responder
	// Payloads do not change. PayloadBytes is their total size.
	Payloads     [][]byte
	PayloadBytes int
	// Replies are in the order of Payloads. The applier leaves out the last ones if the queries are
	// slow.
	Replies []Reply
}

// Batch returns the queries that the request carries, or nil.
func (c *Request) Batch() *Batch {
	b, _ := c.Responder.(*Batch)
	return b
}
