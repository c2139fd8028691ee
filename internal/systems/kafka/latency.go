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
//
// The measured latency of a cluster is the slowest among its brokers. It is stored in the field
// Access.pace, beside the cluster's TLS and login settings.

// brokerLatency is the measured latency of a broker. The zero value lengthens no timeout.
type brokerLatency struct {
	// roundTrip is the duration of a trivial request. setup is the time that it takes to open a
	// connection, including the TLS handshake and the login.
	roundTrip, setup time.Duration
}

// maxReadTimeout caps readTimeout, so that one bad measurement does not make clients wait through a
// whole fault.
const maxReadTimeout = 5 * time.Second

// readTimeout returns how long a client's read may take. It allows for three connection setups,
// since the read may need a new connection while other clients are opening theirs. The cap gives
// way if it leaves no time for even one setup and two round trips.
func (l brokerLatency) readTimeout() time.Duration {
	generous := 3*l.setup + 4*l.roundTrip
	minimum := l.setup + 2*l.roundTrip
	limit := max(maxReadTimeout, minimum)
	return min(generous, limit).Round(100 * time.Millisecond)
}

// slowerOf returns the higher value of each of the two measurements.
func (l brokerLatency) slowerOf(other brokerLatency) brokerLatency {
	return brokerLatency{roundTrip: max(l.roundTrip, other.roundTrip), setup: max(l.setup, other.setup)}
}

// readTimeoutsPerRequest is the safety margin of scaleTimeout, as a multiple of readTimeout. A
// client's read that times out is only one failed operation. The other requests, such as the ones
// that set up a run, are given longer.
const readTimeoutsPerRequest = 3

// scaleTimeout returns the given timeout, which suits a nearby cluster, or a longer one if the
// brokers were measured to be slow. a may be nil.
func (a *Access) scaleTimeout(timeout time.Duration) time.Duration {
	if a == nil {
		return timeout
	}
	latency := a.pace
	return max(timeout, readTimeoutsPerRequest*latency.readTimeout())
}

// measureLatency times ApiVersions requests. It also returns the last response, which lists the
// requests that the broker supports.
func (b *broker) measureLatency(ctx context.Context) (latency brokerLatency, supported *kmsg.ApiVersionsResponse, err error) {
	var trips []time.Duration
	// Take the fastest of three: the first may have to connect, and any may find the broker busy.
	for range 3 {
		began := time.Now()
		if supported, err = requestVersions(ctx, b); err != nil {
			return latency, nil, err
		}
		trips = append(trips, time.Since(began))
	}
	return brokerLatency{roundTrip: slices.Min(trips), setup: b.lastUsed.setupDuration}, supported, nil
}
