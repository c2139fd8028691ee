package own

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"time"
)

// askAgainAfter is how old the knowledge of a key's leader must be for a refusal to renew it.
const askAgainAfter = 200 * time.Millisecond

// router is a conn that sends each operation to the leader of its key. If that is its home, it stays
// there while the node serves it, so that a deposed leader keeps some clients. No operation is repeated.
type router struct {
	said
	of         *registers
	home, path string
	clients    map[string]*client // by node
	routes     map[string]*route  // by key
	moves      int
}

type route struct {
	node   string
	served bool // the last operation
}

func (r *registers) newRouter(home, path string) *router {
	return &router{of: r, home: home, path: path, clients: map[string]*client{}, routes: map[string]*route{}}
}

// identity is where routes change. So a client of the history uses one node for each key.
func (r *router) identity() string {
	for key, to := range r.routes {
		leader, _ := r.of.keyLeaders.known(key)
		if leader != to.node && (to.node != r.home || !to.served) {
			*to = route{node: leader}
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

func (r *router) ask(ctx context.Context, op operation) (answer, error) {
	key := op.Key
	if steps, _ := op.Value.AsTransaction(); op.F == "txn" && len(steps) > 0 {
		key = steps[0].Key.String()
	}
	r.said = said{}
	c, err := r.clientFor(ctx, key)
	if err != nil {
		return answer{}, unsentError{err}
	}
	a, err := c.ask(ctx, op)
	r.asked, r.answered = c.last()
	a.Node = cmp.Or(a.Node, c.node)
	served := err == nil && a.Type == "ok"
	r.routes[key].served = served
	if _, age := r.of.keyLeaders.known(key); !served && age > askAgainAfter && ctx.Err() == nil {
		_, _ = r.of.askForKey(ctx, key) // the next operation uses what is known by then
	}
	return a, err
}

// clientFor returns the client of the node to which a key is routed.
func (r *router) clientFor(ctx context.Context, key string) (_ *client, err error) {
	if r.routes[key] == nil {
		leader, _ := r.of.keyLeaders.known(key)
		if leader == "" {
			if leader, err = r.of.askForKey(ctx, key); err != nil {
				return nil, err
			}
		}
		r.routes[key] = &route{node: leader}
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
	for _, c := range r.clients {
		err = errors.Join(err, c.Close())
	}
	return err
}
