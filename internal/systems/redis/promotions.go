package redis

import (
	"cmp"
	"sync"
)

// promotionOrder remembers in which order servers were first seen as masters.
type promotionOrder struct {
	mu    sync.Mutex
	looks int
	since map[string]int // the look at which each was first seen
}

// newestMaster takes the servers that have answered a look, and returns the master that was promoted last;
// "" if that is not known.
func (p *promotionOrder) newestMaster(masters, replicas []string) (name string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.looks++
	if p.since == nil {
		p.since = map[string]int{}
	}
	for _, replica := range replicas {
		delete(p.since, replica)
	}
	latest := 0
	for _, master := range masters {
		p.since[master] = cmp.Or(p.since[master], p.looks)
		if since := p.since[master]; since > latest {
			name = master
			latest = since
		} else if since == latest {
			name = ""
		}
	}
	return name
}
