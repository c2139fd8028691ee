package experiment

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/systems"
)

// leaderTime is how long the leader is looked for, to say who it is.
const leaderTime = 5 * time.Second

// sayLeader says who leads the containers that were found.
func (r *recording) sayLeader(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, leaderTime)
	defer cancel()
	leader, epoch, err := currentLeader(ctx, r.running)
	switch n, known := epoch.Get(); {
	case err != nil:
		r.watch.say("the leader is not known: %v", err)
	case known:
		r.watch.say("%s leads, in epoch %d", leader, n)
	default:
		r.watch.say("%s leads", leader)
	}
}

// replan plans the faults again, now that the containers, their shape and their timeouts are known.
func (r *recording) replan(ctx context.Context) error {
	a, ok := r.System.(*adopting)
	if !ok {
		return nil
	}
	r.sayLeader(ctx)
	given := r.given
	given.found = a.found
	if given.fitted {
		given.FitLoad()
	}
	p, err := given.plan()
	if err != nil {
		return err
	}
	if r.unbroken = cmp.Or(r.unbroken, p.unbroken); r.unbroken != "" {
		r.watch.say("%s", r.unbroken)
	}
	r.windows, r.script, r.pace = p.windows, p.script, p.pace
	r.found = a.found
	r.Faults, r.Load = p.Faults, p.Load
	r.FaultFor, r.FaultEvery, r.DeposeWithin = p.FaultFor, p.FaultEvery, p.DeposeWithin
	r.sayTimes(given.usual())
	return nil
}

// sayTimes says how long the run and its faults will take, which follows from the cluster's timeouts.
func (r *recording) sayTimes(usual systems.Usual) {
	if len(r.windows) == 0 {
		return
	}
	length := fmt.Sprintf("a fault lasts %v", r.FaultFor)
	longest := r.FaultFor
	if r.DeposeWithin > 0 && slices.ContainsFunc(r.windows, func(w nemesis.Window) bool { return w.Fault.Deposes() }) {
		longest = min(r.DeposeWithin, r.Load-2*r.Healthy)
		length = fmt.Sprintf("a fault at a leader lasts until that is replaced, at most %v", longest)
	}
	if usual.Session > 0 {
		r.watch.say("the cluster gives up a node after %v of silence", usual.Session)
	}
	r.watch.say("%s, and clients run for %v", length, r.Load)
	if longest <= usual.Session {
		r.watch.say("that is too short for a failover: leave out --time and --fault-for, or raise them")
	}
}
