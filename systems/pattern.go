package systems

// Pattern describes messages on a TCP connection. A message is taken to begin with a segment, as it
// does if its sender has waited for the answer to the one before. The zero Pattern matches all.
type Pattern struct {
	// FromPort is the sender's port, or 0 for any.
	FromPort int
	// Bytes are what the message has at Offset.
	Offset int
	Bytes  []byte
}
