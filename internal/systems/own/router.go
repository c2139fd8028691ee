package own

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
)

// keyLeaderRefreshInterval is how old the knowledge of a key's leader must be for a refusal to renew it.
const keyLeaderRefreshInterval = 200 * time.Millisecond

// router is a conn that follows the leader of each key. No operation is repeated.
//
// If its home is deposed, it stays there while the node serves it, so that the old leader keeps some
// clients. The only writer of a key does not, or the successor would get no writes.
type router struct {
	said
	of         *registers
	home, path string
	// forwarded is set if nodes pass operations on. The router then begins at home, not at the leader.
	forwarded bool
	// creates is set for the client that creates the keys, which takes no part in the load.
	creates bool

	clients map[string]*client // by node
	routes  map[string]*route  // by key
	moves   int
	asking  sync.WaitGroup // for the leaders of keys
}

type route struct {
	node   string
	leader string // when the node was chosen; "" if it was not known
	served bool   // the last operation
}

func (r *registers) newRouter(home, path string, forwarded bool) *router {
	return &router{of: r, home: home, path: path, forwarded: forwarded, clients: map[string]*client{}, routes: map[string]*route{}}
}

// shouldReroute reports whether the route of a key is given up for one to its leader.
func (r *router) shouldReroute(key string, to *route, leader string) bool {
	writes := r.path == ""
	switch {
	case leader == to.leader, r.forwarded && !slices.Contains(r.of.writeNodes(), leader):
		return false
	case !to.served || to.node != r.home:
		return true
	}
	return writes && to.node == to.leader && r.of.keyLeaders.writerHomes(key) < 2
}

// identity is where routes change. So a client of the history uses one node for each key.
func (r *router) identity() string {
	for key, to := range r.routes {
		leader, _ := r.of.keyLeaders.lastKnownLeader(key)
		if leader == to.node || (to.leader == "" && to.served) {
			to.leader = leader
		}
		if r.shouldReroute(key, to, leader) {
			*to = route{node: leader, leader: leader}
			r.moves++
		}
	}
	identity := strconv.Itoa(r.moves)
	for _, node := range r.of.names() {
		if c := r.clients[node]; c != nil {
			identity += " " + c.Identity()
		}
	}
	return identity
}

// ask sends an operation along the route of its key. A transaction takes the route of its first key.
func (r *router) ask(ctx context.Context, op operation) (answer, error) {
	key := op.Key
	if steps, _ := op.Value.AsTransaction(); op.F == "txn" && len(steps) > 0 {
		key = steps[0].Key.String()
	}
	r.said = said{}
	c, err := r.clientFor(ctx, key)
	if err == nil {
		err = inflight.Redirect(ctx, c.node)
	}
	if err != nil {
		return answer{}, unsentError{err}
	}
	a, err := c.ask(ctx, op)
	r.asked, r.answered = c.last()
	a.Node = cmp.Or(a.Node, c.node)
	served := err == nil && a.Type == "ok"
	r.routes[key].served = served
	if _, age := r.of.keyLeaders.lastKnownLeader(key); !served && age > keyLeaderRefreshInterval {
		r.askAgain(ctx, key)
	}
	return a, err
}

// askAgain asks who leads a key. The next operation uses what is known by then.
func (r *router) askAgain(ctx context.Context, key string) {
	if ctx.Err() == nil && !r.forwarded {
		_, _ = r.of.askForKey(ctx, key)
		return
	}
	r.asking.Go(func() { // the operation has no time left, or the next one can do without the answer
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), probeAttemptTimeout)
		defer cancel()
		_, _ = r.of.askForKey(ctx, key)
	})
}

// firstRoute returns the route of a key that the router has not used yet.
func (r *router) firstRoute(ctx context.Context, key string) (*route, error) {
	if !r.creates && r.path == "" {
		r.of.keyLeaders.noteWriter(key, r.home)
	}
	leader, _ := r.of.keyLeaders.lastKnownLeader(key)
	if r.forwarded {
		return &route{node: r.home, leader: leader}, nil
	}
	if leader == "" {
		named, err := r.of.askForKey(ctx, key)
		if err != nil {
			return nil, err
		}
		leader = named.Node
	}
	return &route{node: leader, leader: leader}, nil
}

// clientFor returns the client of the node to which a key is routed.
func (r *router) clientFor(ctx context.Context, key string) (*client, error) {
	if r.routes[key] == nil {
		first, err := r.firstRoute(ctx, key)
		if err != nil {
			return nil, err
		}
		r.routes[key] = first
	}
	node := r.routes[key].node
	if r.clients[node] == nil {
		c, err := r.of.newClient(node, r.path)
		if err != nil {
			return nil, err
		}
		r.clients[node] = c
	}
	return r.clients[node], nil
}

func (r *router) Close() (err error) {
	r.asking.Wait()
	for _, c := range r.clients {
		err = errors.Join(err, c.Close())
	}
	return err
}
