package overlap

import (
	"time"

	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/runs"
)

const (
	// waitMargin is added to every wait. Roles are polled, and clients ask an old leader only from time to time, so the
	// history shows a little less of an overlap than there was.
	waitMargin = 2 * time.Second
	// MaxJobWait is how long a run waits for the next job of an application's old leader. It is enough to see that a
	// leader with a job for each minute has stopped.
	// A job is overdue after twice the longest interval, so jobs that are over 90 s apart need --fault-for.
	MaxJobWait = 3 * time.Minute
)

// Goal is what the requirements of a run need to know about overlaps.
type Goal struct {
	// Limit is the longest overlap that is allowed, or 0 if there is no such requirement.
	Limit time.Duration
	// ByWork is set if only double work counts.
	ByWork bool
	// IsElection is set if the leaders are the instances of an application, and not the nodes of a store.
	IsElection bool
}

// GoalOf returns the goal that flags and a policy set for a run of a system. required may be nil. Of two limits it takes
// the longer one, because a measurement that decides it also decides the shorter one.
func GoalOf(required *runs.Required, system string, isElection bool) Goal {
	if required == nil {
		return Goal{}
	}
	goal := Goal{Limit: required.MaxOverlap, ByWork: required.ByWork, IsElection: isElection}
	if required.PolicyText == "" {
		return goal
	}
	p, err := policy.Parse(required.Policy, []byte(required.PolicyText))
	if err != nil { // the check of the run reports this error
		return goal
	}
	entry, hasOwnEntry := p.MaxOverlap[system]
	if !hasOwnEntry {
		entry = p.MaxOverlap[policy.Every]
	}
	goal.Limit = max(goal.Limit, entry.Limit)
	goal.ByWork = goal.ByWork || p.ByWork
	return goal
}

// IsSet reports whether the run has to measure overlaps to their end.
func (g Goal) IsSet() bool { return g.Limit > 0 || (g.ByWork && g.IsElection) }

// MaxWait returns how long one Wait lasts at most.
func (g Goal) MaxWait() time.Duration {
	if g.IsElection {
		return g.Limit + waitMargin + MaxJobWait
	}
	return g.Limit + waitMargin
}
