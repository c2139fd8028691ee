package systems

// Pattern describes messages on a TCP connection. A message is taken to begin with a segment, as it
// does if its sender has waited for the answer to the one before. The zero Pattern matches all.
type Pattern struct {
	// FromPort is the sender's port, or 0 for any.
	FromPort int
	// Bytes are what the message has at Offset.
	Offset int
	Bytes  []byte
	// ToPort is the receiver's port, or 0 for any. Proxies, which have ports of their own, ignore both ports.
	ToPort int
}

// Catch says which messages to take off a link, and what becomes of them. Either way the sender's end of the
// connection is reset, so that the sender goes on without waiting for a timeout.
type Catch struct {
	Pattern
	// Drop loses every such message. Otherwise a few are kept, with pauses between them, and arrive at their release.
	Drop bool
}
