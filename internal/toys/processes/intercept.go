package processes

import (
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/internal/places/links"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/wire"
)

// Envelope is a request that is in transit between two nodes.
type Envelope struct {
	From, To node.ID
	Message  node.Message
}

// Kind returns the kind of the message as used in faults, such as UpdateMetadata or Vote.
// It is empty if the message has none.
func (e *Envelope) Kind() string {
	if k, ok := e.Message.(interface{ Kind() string }); ok {
		return k.Kind()
	}
	return ""
}

type interceptors struct {
	mu   sync.Mutex // held while the list changes, and while judge is called
	list []*interceptor
}

type interceptor struct{ judge func(Envelope) links.Fate }

// Intercept makes judge decide what happens to each request between two nodes, until remove
// is called. It does not see requests of clients and requests to the store. If there are
// several interceptors, the first one that does not let a request pass decides. They are
// never called concurrently.
//
// Deprecated: Use the faults of package nemesis, such as drop-updates, which need no proxies.
func (c *Cluster) Intercept(judge func(Envelope) links.Fate) (remove func()) {
	x := &c.intercept
	i := &interceptor{judge}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.list = append(x.list, i)
	return func() {
		x.mu.Lock()
		defer x.mu.Unlock()
		x.list = slices.DeleteFunc(x.list, func(o *interceptor) bool { return o == i })
	}
}

var protocolOfNodes = wire.New(wire.Cluster{})

// on returns a function that decides what happens to frames from one node to another.
// Frames that cannot be parsed pass, since the receiver reports them.
func (x *interceptors) on(from, to node.ID) func(frame []byte) links.Fate {
	return func(frame []byte) links.Fate {
		x.mu.Lock()
		defer x.mu.Unlock()
		if len(x.list) == 0 {
			return links.Fate{}
		}
		r, err := protocolOfNodes.ParseRequest(frame)
		if err != nil || r.Message == nil {
			return links.Fate{}
		}
		for _, i := range x.list {
			if f := i.judge(Envelope{from, to, r.Message}); f != (links.Fate{}) {
				return f
			}
		}
		return links.Fate{}
	}
}
