package kafka

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file measures the latency of the user's brokers when a run connects, and lengthens timeouts
// to match. The default timeouts suit a nearby cluster, and would expire with distant brokers or
// slow logins.

// brokerLatency is the measured latency of a broker. The zero value lengthens no timeout.
type brokerLatency struct {
	// roundTrip is the duration of a trivial request. setup is the time that it takes to open a
	// connection, including the TLS handshake and the login.
	roundTrip, setup time.Duration
}

// maxReadTimeout keeps one bad measurement from making clients wait through a whole fault. It is
// exceeded only if one connection setup and two round trips take longer.
const maxReadTimeout = 5 * time.Second

// readTimeout returns how long a client's read may take. It allows for three connection setups,
// since the read may need a new connection while other clients are opening theirs.
func (p brokerLatency) readTimeout() time.Duration {
	return min(3*p.setup+4*p.roundTrip, max(maxReadTimeout, p.setup+2*p.roundTrip)).Round(100 * time.Millisecond)
}

// slowerOf returns the higher value of each of the two measurements.
func (p brokerLatency) slowerOf(other brokerLatency) brokerLatency {
	return brokerLatency{roundTrip: max(p.roundTrip, other.roundTrip), setup: max(p.setup, other.setup)}
}

// scaleTimeout returns the given timeout, which suits a nearby cluster, or a longer one if the
// brokers were measured to be slow. a may be nil.
func (a *Access) scaleTimeout(timeout time.Duration) time.Duration {
	if a == nil {
		return timeout
	}
	return max(timeout, 3*a.pace.readTimeout())
}

// measureLatency times ApiVersions requests. It also returns the last response, which lists the
// requests that the broker supports.
func (b *broker) measureLatency(ctx context.Context) (p brokerLatency, supported *kmsg.ApiVersionsResponse, err error) {
	var trips []time.Duration
	// Take the fastest of three: the first may have to connect, and any may find the broker busy.
	for range 3 {
		began := time.Now()
		if supported, err = b.versions(ctx); err != nil {
			return p, nil, err
		}
		trips = append(trips, time.Since(began))
	}
	return brokerLatency{roundTrip: slices.Min(trips), setup: b.lastUsed.setupDuration}, supported, nil
}
