package experiment

import (
	"sync"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// partitionLeaders records who leads each partition in the workload data: the broker that
// acknowledged the write with the highest offset.
type partitionLeaders struct {
	note func(histories.Event)
	now  func() int64

	mu   sync.Mutex
	last map[histories.Value]produced
}

// produced is a write, and when it was sent.
type produced struct {
	node       string
	offset, at int64
}

// producer is the recording of a client whose writes show who leads.
type producer struct {
	leadership.Recording
	leaders *partitionLeaders
	open    histories.Event
}

func (p *producer) Invoke(e histories.Event) {
	p.open = e
	p.open.Time = p.leaders.now()
	p.Recording.Invoke(e)
}

func (p *producer) OK(result histories.Event) {
	if offset, known := result.Version.Get(); known && p.open.F == "write" {
		p.leaders.acknowledged(p.open.Key, produced{p.open.Node, offset, p.open.Time})
	}
	p.Recording.OK(result)
}

func (l *partitionLeaders) acknowledged(partition histories.Value, w produced) {
	l.mu.Lock()
	defer l.mu.Unlock()
	last := l.last[partition]
	if w.offset < last.offset {
		return
	}
	l.last[partition] = w
	if w.node != last.node {
		e := histories.Leads(w.node, histories.Version{}, last.at)
		e.Key = partition
		l.note(e)
	}
}
