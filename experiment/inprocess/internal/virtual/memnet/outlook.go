package memnet

// Outlook says what the next calls on a TCP socket would return. The zero value promises nothing.
type Outlook struct {
	// Room is how many bytes Write takes at least, and Unread how many Read returns.
	Room, Unread int
	// ThenWaits is set if a further Read returns syscall.EAGAIN, and NoConnection if Accept does.
	ThenWaits, NoConnection bool
}

// Outlook copies the unread bytes to input, if they fit. outdated is called, with the network's lock held, when anything
// but a call on the socket may have made the outlook wrong. A freeze does not count, since the node is then paused.
func (s *Socket) Outlook(input []byte, outdated func()) (o Outlook) {
	_ = s.ifOpen(func() error { // nothing is promised for a closed one
		s.outdated = outdated
		if s.descriptors > 1 || s.isFrozen() {
			return nil
		}
		o.NoConnection = s.listening && len(s.unaccepted) == 0
		if s.isEstablished() && !s.writeShut {
			o.Room = max(0, s.options.SendBuffer.Size-s.connection.unacknowledged)
		}
		if s.isEstablished() && s.unread <= len(input) {
			for _, m := range s.inbox {
				o.Unread += copy(input[o.Unread:], m.Data)
			}
			o.ThenWaits = !s.readShut && s.err == nil
		}
		return nil
	})
	return o
}
