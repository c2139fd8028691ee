package kafka

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// This file sends the requests of a watch, and of the comparison at the end of a run, through an inflight.Gate. It decides
// which of Kafka's requests are of one kind, and what shows that a request no longer occupies a handler.

const (
	// maxRefusalTime is how soon a node closes a connection on which it does not accept a request, as when the login has
	// expired. After that time, a handler may have the request.
	maxRefusalTime = time.Second
	// maxResetDelay is how long after an outage TCP may take to notice that a connection is gone.
	maxResetDelay = 2 * time.Minute
	// restartPollInterval is the pause between two checks whether a node with a lost request is down.
	restartPollInterval = time.Second
)

// gatedNode is one client's access to a broker or a controller. The client sends one request at a time.
type gatedNode struct {
	address string
	access  *Access
	gate    *inflight.Gate
	timeout time.Duration
	// lastUsed is the connection that delivered the latest response.
	lastUsed *connection

	pool *pool
	// inUse is held for reading by each request in flight, also after it has timed out.
	inUse sync.RWMutex
}

func newGatedNode(gate *inflight.Gate, address string, access *Access, timeout time.Duration) *gatedNode {
	ownPool := newPoolWithin(inflight.ForWatch(context.Background()))
	return &gatedNode{address: address, access: access, gate: gate, timeout: timeout, pool: ownPool}
}

// describeForGate decides the kind of a request, by what Kafka 3.9 and 4.3 do with it:
//
//   - ApiVersions, Metadata and DescribeCluster are answered from a snapshot, without a lock.
//   - DescribeQuorum and ListPartitionReassignments are queued for the controller's thread, and occupy no handler. The same
//     holds for a controller's Fetch and FetchSnapshot.
//   - ListOffsets and Fetch wait for the lock of a partition. A broker holds that while it creates a log, and so while it
//     waits for its disk or reads the log's config from ZooKeeper.
//   - DescribeLogDirs asks each disk for its size, DescribeConfigs waits for a change of the broker's config, and
//     DescribeTransactions for the lock of the coordinator.
//
// The last two groups and all other requests are of one kind. So they block at most one handler in all.
//
// A broker with ZooKeeper reads znodes in the handler to describe topic configs, quotas or SCRAM credentials. Those requests
// are never sent to it.
func (n *gatedNode) describeForGate(key kmsg.Key) inflight.Request {
	r := inflight.Request{Node: n.address, Kind: key.Name(), Name: "a request for " + key.Name(), Timeout: n.timeout}
	switch key {
	case kmsg.ApiVersions, kmsg.Metadata, kmsg.DescribeCluster:
		r.MayOverlap = true
	case kmsg.DescribeQuorum, kmsg.ListPartitionReassignments:
		r.IsForwarded = true
	default:
		r.Kind = "other"
		r.MayBlock = n.access == nil || !n.access.isForControllers
	}
	return r
}

// response is a response frame without its length, and the connection on which it arrived.
type response struct {
	frame []byte
	on    *connection
}

// attempt counts the tries of a request. There are two, since a broker resets a connection whose login has expired.
type attempt int

const (
	firstAttempt attempt = iota
	secondAttempt
)

// Request sends a request in the version that is set in it. The error is protocol.ErrTimeout also if it was held back.
func (n *gatedNode) Request(ctx context.Context, request kmsg.Request) (kmsg.Response, error) {
	received, err := n.send(ctx, request, firstAttempt)
	if errors.Is(err, protocol.ErrReset) {
		received, err = n.send(ctx, request, secondAttempt)
	}
	switch {
	case inflight.IsUnanswered(err):
		return nil, unansweredError{err}
	case err != nil:
		return nil, err
	}
	n.lastUsed = received.on
	decoded, err := answerTo(request, received.frame)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", n.address, err)
	}
	return decoded, nil
}

// unansweredError is an error of the gate that counts as protocol.ErrTimeout too.
type unansweredError struct{ error }

func (e unansweredError) Unwrap() []error { return []error{e.error, protocol.ErrTimeout} }

func (n *gatedNode) send(ctx context.Context, request kmsg.Request, try attempt) (response, error) {
	key := kmsg.Key(request.Key())
	described := n.describeForGate(key)
	frame := frameOf(request, watcherName)
	return inflight.Send(ctx, n.gate, described, func(ctx context.Context) (response, error) {
		n.inUse.RLock()
		defer n.inUse.RUnlock()
		c, err := n.connect(ctx, described.Timeout)
		if err != nil {
			return response{}, inflight.UnreachableError{Err: err}
		}
		sentAt := time.Now()
		received, err := c.exchange(ctx, frame, sentAt.Add(described.Timeout))
		if err == nil {
			n.pool.put(c)
			return response{received, c}, nil
		}
		_ = c.Close() // the failure is already reported
		wasAccepted := time.Since(sentAt) > maxRefusalTime
		switch {
		case !errors.Is(err, protocol.ErrReset), described.IsForwarded:
		case key == kmsg.ApiVersions && (wasAccepted || try == secondAttempt):
			// This request never blocks, so the whole node is gone. A proxy accepts connections even then.
			err = inflight.UnreachableError{Err: err}
		case wasAccepted:
			n.awaitOutage(ctx, sentAt)
		}
		return response{}, err
	})
}

func (n *gatedNode) connect(ctx context.Context, timeout time.Duration) (*connection, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, protocol.ErrTimeout)
	defer cancel()
	return n.pool.take(ctx, n.access, n.address)
}

// awaitOutage waits until a request whose connection was lost cannot occupy the node any more. The loss alone does not show
// that: a broker closes a connection after ten idle minutes, and a load balancer sooner, while the handler stays blocked. So
// this waits until the node is seen to be down, as it is during a restart.
func (n *gatedNode) awaitOutage(ctx context.Context, sentAt time.Time) {
	since := time.Now().Add(-min(maxResetDelay, time.Since(sentAt)))
	probe := newGatedNode(n.gate, n.address, n.access, setupTimeout)
	defer probe.Close()
	for ctx.Err() == nil {
		_, _ = requestVersions(ctx, probe) // the gate notes whether the node is unreachable
		if n.gate.WasUnreachableSince(n.address, since) {
			return
		}
		sleep.For(ctx, restartPollInterval)
	}
}

// Close ends the connections, once no request waits for its response any more.
func (n *gatedNode) Close() error {
	go func() {
		n.inUse.Lock()
		defer n.inUse.Unlock()
		n.pool.close()
	}()
	return nil
}
