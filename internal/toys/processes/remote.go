package processes

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/wire"
)

// Remote is a cluster that somebody else runs with "stalemate lab node". Clients can use
// it, but it cannot be disrupted. Its logs cannot be read either, so a change counts from when
// a client first learned of it, and lags are lower bounds.
type Remote struct {
	settings  Settings
	ids       []node.ID
	addresses map[node.ID]string
}

// ErrNotOurs is returned by methods that are not possible with a Remote.
var ErrNotOurs = errors.New("stalemate did not start this cluster: its nodes cannot be killed, paused or asked who leads")

// dialTimeout limits how long a node of a Remote may take to accept a connection.
const dialTimeout = 5 * time.Second

var nodeName = regexp.MustCompile(`^[cb][1-9][0-9]{0,2}$`)

// ParseNodes parses a list such as "c1=host:9001,b1=host:9092".
func ParseNodes(list string) (map[node.ID]string, error) {
	addresses := map[node.ID]string{}
	for _, one := range strings.Split(list, ",") {
		name, address, _ := strings.Cut(strings.TrimSpace(one), "=")
		if _, _, err := net.SplitHostPort(address); err != nil || !nodeName.MatchString(name) {
			return nil, fmt.Errorf("node %q: expected a name and an address, such as c1=host:9001 or b1=host:9092", one)
		}
		if addresses[node.ID(name)] != "" {
			return nil, fmt.Errorf("node %s is named twice", name)
		}
		addresses[node.ID(name)] = address
	}
	return addresses, nil
}

// Connect returns a Remote with the nodes at the addresses. Each of them must accept a
// connection. There must be at least one controller and one broker.
func Connect(ctx context.Context, s Settings, addresses map[node.ID]string) (*Remote, error) {
	r := &Remote{settings: s, addresses: addresses, ids: slices.Sorted(maps.Keys(addresses))}
	if len(r.ControllerIDs()) == 0 || len(r.BrokerIDs()) == 0 {
		return nil, errors.New("expected one controller (c1=host:port) and one broker (b1=host:port) at least")
	}
	dialer := net.Dialer{Timeout: dialTimeout}
	for _, id := range r.ids {
		conn, err := dialer.DialContext(ctx, "tcp", addresses[id])
		if err == nil {
			err = conn.Close()
		}
		if err != nil {
			return nil, fmt.Errorf("node %s: %w", id, err)
		}
	}
	return r, nil
}

// ControllerIDs lists the known controllers.
func (r *Remote) ControllerIDs() []node.ID { return r.named('c') }

// BrokerIDs lists the known brokers.
func (r *Remote) BrokerIDs() []node.ID { return r.named('b') }

func (r *Remote) named(letter byte) []node.ID {
	return xslices.Filter(r.ids, func(id node.ID) bool { return id[0] == letter })
}

// Client returns a client of the cluster.
func (r *Remote) Client(id node.ID) protocol.Caller { return wire.NewCaller(id, r.addresses) }

// Versions returns nothing: the versions are unknown.
func (r *Remote) Versions() map[string]string { return nil }

// Topic returns the nodes, partitions and read paths that clients use.
func (r *Remote) Topic(context.Context, string, int, bool) (systems.Topic, error) {
	return systems.Topic{Brokers: r.BrokerIDs(), Controllers: r.ControllerIDs(), Partitions: r.settings.Topic(), Paths: r.settings.Paths()}, nil
}

// Committed returns ErrNotOurs.
func (r *Remote) Committed(context.Context, clock.Moment) ([]protocol.Change, error) {
	return nil, ErrNotOurs
}

// Nodes lists the known nodes.
func (r *Remote) Nodes() []string { return protocol.Names(r.ids) }

// Leader, Kill, Start, Pause and Resume return ErrNotOurs.
func (r *Remote) Leader(context.Context) (string, error) { return "", ErrNotOurs }
func (r *Remote) Kill(context.Context, string) error     { return ErrNotOurs }
func (r *Remote) Start(context.Context, string) error    { return ErrNotOurs }
func (r *Remote) Pause(context.Context, string) error    { return ErrNotOurs }
func (r *Remote) Resume(context.Context, string) error   { return ErrNotOurs }

// Links returns nil, since links cannot be cut.
func (r *Remote) Links() systems.Links { return nil }

// Died returns nil: whether nodes have exited is unknown.
func (r *Remote) Died() error { return nil }

// Close does nothing: the cluster continues to run.
func (r *Remote) Close() error { return nil }
