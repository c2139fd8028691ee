package memnet

import "time"

// Options are the options of a socket that have an effect. socket(7) and tcp(7) describe them.
type Options struct {
	ReuseAddress, ReusePort, IPv6Only bool
	// ResetOnClose is SO_LINGER with a time of 0.
	ResetOnClose              bool
	SendBuffer, ReceiveBuffer Buffer

	KeepAlive                           bool
	KeepIdle, KeepInterval, UserTimeout time.Duration
	KeepCount, SYNRetries               int
}

// Buffer limits the bytes that a socket holds. The buffers of TCP grow with the traffic, unless they are Fixed.
type Buffer struct {
	Size  int
	Fixed bool
}

// These sizes are Linux's defaults. A send buffer begins with room for some segments, which are larger on loopback.
const (
	firstSendBuffer         = 87040
	firstLoopbackSendBuffer = 2626560
	largestSendBuffer       = 4 << 20
	firstReceiveBuffer      = 128 << 10
	largestReceiveBuffer    = 6 << 20
	packetBuffer            = 212992
)

func (b *Buffer) growTo(size int) {
	if !b.Fixed {
		b.Size = max(b.Size, size)
	}
}

func defaultOptions(p Protocol) Options {
	if p == UDP {
		return Options{SendBuffer: Buffer{Size: packetBuffer}, ReceiveBuffer: Buffer{Size: packetBuffer}}
	}
	return Options{
		SendBuffer: Buffer{Size: firstSendBuffer}, ReceiveBuffer: Buffer{Size: firstReceiveBuffer},
		KeepIdle: 2 * time.Hour, KeepInterval: 75 * time.Second, KeepCount: 9, SYNRetries: 6,
	}
}

// Options returns the socket's options. An accepted socket begins with its listener's options.
func (s *Socket) Options() Options {
	s.network.Lock()
	defer s.network.Unlock()
	return s.options
}

// SetOptions replaces them.
func (s *Socket) SetOptions(o Options) error {
	return s.ifOpen(func() error {
		before := s.options
		s.options = o
		c := s.connection
		if c == nil {
			return nil
		}
		if o.KeepAlive && !before.KeepAlive {
			c.keepAliveFrom = s.network.now()
		}
		c.scheduleNextTimeout()
		s.writable.Broadcast()
		return nil
	})
}
