package kafka

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// brokerLatency is how fast brokers were found to be. The zero value leaves all limits as they are.
type brokerLatency struct {
	// roundTrip is the time of a request that takes no work, and setup that of a new connection with its
	// handshake and login.
	roundTrip, setup time.Duration
}

// maxReadTimeout keeps one bad measurement from letting clients wait through a whole fault.
const maxReadTimeout = 5 * time.Second

// readTimeout returns how long a read may take. It may need a connection, beside those of other clients.
func (p brokerLatency) readTimeout() time.Duration {
	return min(3*p.setup+4*p.roundTrip, max(maxReadTimeout, p.setup+2*p.roundTrip)).Round(100 * time.Millisecond)
}

// slowerOf returns the pace that allows for both.
func (p brokerLatency) slowerOf(other brokerLatency) brokerLatency {
	return brokerLatency{roundTrip: max(p.roundTrip, other.roundTrip), setup: max(p.setup, other.setup)}
}

// scaleTimeout returns a limit that is usual for a cluster nearby, or a longer one if the brokers are slow.
func (a *Access) scaleTimeout(timeout time.Duration) time.Duration {
	if a == nil {
		return timeout
	}
	return max(timeout, 3*a.pace.readTimeout())
}

// measureLatency returns the pace of a broker, and the requests that it supports.
func (b *broker) measureLatency(ctx context.Context) (p brokerLatency, supported *kmsg.ApiVersionsResponse, err error) {
	var trips []time.Duration
	for range 3 { // the first may have to connect, and any may find the broker busy
		began := time.Now()
		if supported, err = b.versions(ctx); err != nil {
			return p, nil, err
		}
		trips = append(trips, time.Since(began))
	}
	return brokerLatency{roundTrip: slices.Min(trips), setup: b.lastUsed.setupDuration}, supported, nil
}
