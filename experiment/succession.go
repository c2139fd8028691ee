package experiment

import (
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// succession watches a history while it is recorded, for the first write that a new leader
// acknowledges.
type succession struct {
	mu     sync.Mutex
	leader string
	former string                     // the leader before it
	asked  map[histories.Process]bool // the clients that have asked since it took over
	wrote  bool
}

// succession returns what makes a fault last until it has deposed the leader, or nil if faults
// have a fixed length.
func (r *recording) succession() *nemesis.Succession {
	if e, ok := r.running.(systems.Electing); r.DeposeWithin == 0 || ok && !e.Elects() || len(r.running.Nodes()) < 2 {
		return nil
	}
	s := &succession{asked: map[histories.Process]bool{}}
	r.rec.Observe(s.observe)
	return &nemesis.Succession{Replaced: s.replaced, Limit: r.DeposeWithin, End: r.Load - r.Healthy}
}

func (s *succession) observe(e histories.Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case e.Process == histories.Cluster:
		if t := histories.Terms([]histories.Event{e}); len(t) > 0 && e.Key.IsNil() && e.Node != s.leader {
			s.former, s.leader, s.wrote = s.leader, e.Node, false
			clear(s.asked)
		}
	case s.wrote:
	case e.Type == histories.Invoke:
		s.asked[e.Process] = true
	default:
		s.wrote = s.asked[e.Process] && (e.Node == "" || e.Node != s.former) && acknowledgesWrite(&e)
	}
}

// replaced reports whether another node than old leads, and has acknowledged a write.
func (s *succession) replaced(old string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.wrote && s.leader != "" && s.leader != old
}

func acknowledgesWrite(e *histories.Event) bool {
	if e.Type != histories.OK {
		return e.Error == leadership.Accepted
	}
	if steps, ok := e.Value.AsTransaction(); ok && e.F == "txn" {
		return slices.ContainsFunc(steps, histories.TxnStep.Changes)
	}
	return slices.Contains([]string{"write", "cas", "add", "enqueue", "send", "create", "delete"}, e.F)
}
