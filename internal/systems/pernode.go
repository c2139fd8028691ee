package systems

import "sync"

// PerNode holds a value for each node, such as a cache that the clients of a node share. A node
// that does not answer only holds up its own clients. The zero value is ready for use.
type PerNode[T any] struct {
	mu  sync.Mutex
	all map[string]*opened[T]
}

type opened[T any] struct {
	mu    sync.Mutex
	is    bool
	value T
}

// Get returns the value of a node. If there is none yet, open opens it.
func (p *PerNode[T]) Get(node string, open func() (T, error)) (T, error) {
	p.mu.Lock()
	if p.all == nil {
		p.all = map[string]*opened[T]{}
	}
	o := p.all[node]
	if o == nil {
		o = new(opened[T])
		p.all[node] = o
	}
	p.mu.Unlock()
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.is {
		return o.value, nil
	}
	value, err := open()
	if err == nil {
		o.value, o.is = value, true
	}
	return value, err
}

// Take removes the values of all nodes and returns them.
func (p *PerNode[T]) Take() map[string]T {
	p.mu.Lock()
	defer p.mu.Unlock()
	values := map[string]T{}
	for node, o := range p.all {
		if o.is {
			values[node] = o.value
		}
	}
	p.all = nil
	return values
}
