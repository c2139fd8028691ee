package forensics

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// brokerLifecycle says when a broker gave up what it knew. A role counts against it only until then. All lists have times of
// its own clock, in order.
type brokerLifecycle struct {
	// stops are its starts and stops.
	stops []string
	// replicaEnds has when it loaded or gave up each partition. Lines that do not say which are under "".
	replicaEnds map[string][]string
	// connections has when a controller began to talk to it. In state-change.log, a crash may leave no other trace.
	connections []string
	// follows has when it began to follow another leader of each partition.
	follows map[string][]string
	// lastRoles has when it last took a role in each partition.
	lastRoles map[string]string
	// firstDetail is a copy of its first line that is about more than roles and fetchers, or nil.
	firstDetail *kafkalogs.Fact
}

func ofLife(k kafkalogs.Kind) bool {
	return k == kafkalogs.Joined || k == logfact.Started || k == logfact.Stopped
}

// startsBroker reports whether a line shows the start of a whole broker.
func startsBroker(f *kafkalogs.Fact) bool {
	return f.Kind == kafkalogs.Joined || (f.Kind == logfact.Started && f.Partition == "")
}

// startsReplica reports whether a line shows that its broker had no role in its partition just before.
func startsReplica(f *kafkalogs.Fact) bool {
	return f.Kind == kafkalogs.Opened || (f.Kind == logfact.Started && f.Partition != "") || (f.Kind == kafkalogs.Role && f.PreviousEpoch == -1)
}

// beginsConnection reports whether a line is about a controller's first request of a kind to a broker.
func beginsConnection(f *kafkalogs.Fact) bool {
	return (f.Kind == kafkalogs.Commanded && f.Correlation == 0) || (f.Kind == kafkalogs.Handling && f.Correlation == 1)
}

// dropLoadsOfNewLogs removes the line with which a broker loads a log that it has just created. That is no restart.
func (t *brokerTimeline) dropLoadsOfNewLogs() {
	created := map[string]*kafkalogs.Fact{}
	t.facts = slices.DeleteFunc(t.facts, func(f *kafkalogs.Fact) bool {
		if f.Kind == kafkalogs.LogCreated {
			created[f.Partition] = f
		}
		if f.Kind != logfact.Started || created[f.Partition] == nil {
			return false
		}
		since, _ := timeBetween(created[f.Partition], f)
		delete(created, f.Partition)
		return since < maxContactLossLead
	})
}

// replaysAgain reports whether a node's controller replays a record that its broker has long acted on, as it does after a restart.
// role may be nil.
func replaysAgain(f, role *kafkalogs.Fact) bool {
	if f.Kind != kafkalogs.Replayed || role == nil {
		return false
	}
	since, _ := timeBetween(role, f)
	return since > maxContactLossLead && (f.State.LeaderEpoch < role.State.LeaderEpoch || f.State.PartitionEpoch == 0)
}

// isDetail reports whether a line would be gone if somebody had kept only the lines about roles and fetchers.
func isDetail(f *kafkalogs.Fact) bool {
	switch f.Kind {
	case kafkalogs.Opened, kafkalogs.Stale, kafkalogs.Leading, kafkalogs.LogCreated, kafkalogs.Registered:
		return true
	}
	return ofLife(f.Kind) || (f.Kind == kafkalogs.Accepted && f.State.LeaderEpoch == kafkalogs.Unknown)
}

func lifeOf(timeline []*kafkalogs.Fact) brokerLifecycle {
	l := brokerLifecycle{replicaEnds: map[string][]string{}, follows: map[string][]string{}, lastRoles: map[string]string{}}
	roles := map[string]*kafkalogs.Fact{}
	for _, f := range timeline {
		if f.Kind == kafkalogs.Role {
			roles[f.Partition] = f
			l.lastRoles[f.Partition] = f.Time
		}
		if l.firstDetail == nil && isDetail(f) {
			l.firstDetail = new(*f)
		}
		switch {
		case f.Time == "":
		case f.Kind == kafkalogs.Fetching && f.State.Leader != f.Node:
			l.follows[f.Partition] = append(l.follows[f.Partition], f.Time)
		case ofLife(f.Kind) && f.Partition == "":
			l.stops = append(l.stops, f.Time)
		case startsReplica(f), replaysAgain(f, roles[f.Partition]), f.Kind == logfact.Stopped, f.Kind == logfact.ReplicasStopped:
			l.replicaEnds[f.Partition] = append(l.replicaEnds[f.Partition], f.Time)
		case beginsConnection(f):
			l.connections = append(l.connections, f.Time)
		}
	}
	return l
}

// endOfTime sorts after the time of every line.
const endOfTime = "~"

// firstAfter returns the first of some times that is later than a line, or endOfTime.
func firstAfter(times []string, f *kafkalogs.Fact) string {
	i := sort.Search(len(times), func(i int) bool { return times[i] > f.Time })
	if i == len(times) || f.Time == "" {
		return endOfTime
	}
	return times[i]
}

// followsAfter reports whether the broker began to follow another leader of the partition at or after a line of its own.
func (t *brokerTimeline) followsAfter(f *kafkalogs.Fact) bool {
	times := t.life.follows[f.Partition]
	return len(times) > 0 && f.Time != "" && times[len(times)-1] >= f.Time
}

type replicaEpoch struct {
	replica
	epoch int32
}

// reassignmentsIn returns the leader epochs in which each replica was about to be removed.
func reassignmentsIn(facts []kafkalogs.Fact) map[replicaEpoch]bool {
	epochs := map[replicaEpoch]bool{}
	for i := range facts {
		if f := &facts[i]; f.Kind == kafkalogs.Role || f.Kind == kafkalogs.Accepted {
			for _, broker := range f.To {
				epochs[replicaEpoch{replica{broker, f.Partition}, f.State.LeaderEpoch}] = true
			}
		}
	}
	return epochs
}

// heldUntil returns when a broker gave up the state in a line of its own, or endOfTime.
func (a *analysis) heldUntil(f *kafkalogs.Fact) string {
	t := a.timelines[f.Node]
	if t == nil {
		return endOfTime
	}
	until := firstAfter(t.life.stops, f)
	if f.Kind != kafkalogs.Role {
		return until
	}
	partition := a.plainName(f.Partition)
	if r := (replica{f.Node, partition}); a.reassigned[replicaEpoch{r, f.State.LeaderEpoch}] || a.reassigned[replicaEpoch{r, f.State.LeaderEpoch - 1}] {
		return f.Time + endOfTime // at any moment after this line; a change of leader may come first
	}
	if f.LeadersOnly && len(t.life.follows) == 0 && t.life.firstDetail == nil {
		return f.Time + endOfTime // the lines that would show the end have been left out
	}
	if f.LeadersOnly {
		until = min(until, firstAfter(t.life.follows[partition], f))
	}
	return min(until, firstAfter(t.life.replicaEnds[partition], f), firstAfter(t.life.replicaEnds[""], f))
}

// surelyHeldUntil is like heldUntil, but also counts what only may be a restart.
func (a *analysis) surelyHeldUntil(f *kafkalogs.Fact) string {
	if t := a.timelines[f.Node]; t != nil && f.Kind == kafkalogs.Role {
		return min(a.heldUntil(f), firstAfter(t.life.connections, f))
	}
	return a.heldUntil(f)
}
