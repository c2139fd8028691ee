package inflight

import (
	"context"
	"net"
	"time"
)

// maxUnacknowledgedTime is how long a node's machine may fail to acknowledge a packet. Its kernel acknowledges them also
// while the server is paused or stuck.
const maxUnacknowledgedTime = 20 * time.Second

// NewDialer returns an ordinary dialer, unless ctx is for a watch. The connections of a watch also end soon after their
// packets stop arriving. TCP alone would take 15 minutes, and a request that was lost with its machine would hold back
// all later ones for that long.
func NewDialer(ctx context.Context) *net.Dialer {
	if !IsForWatch(ctx) {
		return new(net.Dialer)
	}
	return &net.Dialer{Timeout: maxUnacknowledgedTime, Control: limitRetransmissions}
}

// Dial connects with NewDialer.
func Dial(ctx context.Context, network, address string) (net.Conn, error) {
	return NewDialer(ctx).DialContext(ctx, network, address)
}
