package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// Timeline is what a history shows about who acted as leader when. All parts of a verdict that speak of
// leaders use the same Timeline, so they cannot disagree. A Timeline does not change after NewTimeline
// returns, and is safe for concurrent use.
//
// A term runs from one recorded takeover to the next. A tenure is the time in which a node takes itself
// for the leader, and may outlast the node's term. The node is then a deposed leader.
//
// Each field answers one kind of question.
type Timeline struct {
	// Scopes says which leader is responsible for an operation: the cluster's, a key's or a shard's.
	Scopes *Scopes
	// Terms looks up the recorded terms.
	Terms *Terms
	// FirstReads knows the writes that were read before they were acknowledged.
	FirstReads *FirstReadIndex
	// Blamer decides whether a deposed leader served an operation.
	Blamer *Blamer
	// OpenReads explains the operations about which Blamer cannot decide.
	OpenReads *OpenReads
	// Failovers measures how long each old leader went on after it was replaced.
	Failovers *FailoverMeter
	// MissingLeader is a clause that says which leader the history fails to record. It is empty if
	// no leader is known to be missing.
	MissingLeader string

	history *indexedHistory
}

// NewTimeline analyzes a history. roles says which operations read and which write, and values says
// which write each read returned. valuesAreLeaders is set for the model Leadership, in which the value
// of each register is the name of a leader.
//
// Each stage takes the results that it depends on, so the stages cannot run in a wrong order.
func NewTimeline(h *histories.History, roles *recorded.Roles, values *written.Index, valuesAreLeaders bool) *Timeline {
	// Sort the events and operations by node and by what is led: the cluster, a key or a shard.
	history := indexHistory(h, roles, values, valuesAreLeaders)
	// Find the writes that were read before they were acknowledged.
	firstReads := indexFirstReads(history)

	// Find when each node took itself for the leader.
	tenures := findTenures(history)
	// Find which kinds of operation followers serve, and which they refuse.
	followers := surveyFollowers(history, tenures)
	// Find the parts of the history in which the recorder may have missed a term.
	gaps := findGaps(history, tenures, followers)
	// Bound when each leader was replaced.
	takeovers := boundTakeovers(history, tenures, followers, gaps)
	// Bound when each leader gave up its role, by its claims, its resignation and its death.
	ends := boundTenureEnds(history, tenures, gaps, takeovers)

	// The next two stages tighten the bounds in ends. An old leader that returns a later leader's write
	// is assumed to have given up the role. The profiles say who serves each kind of operation.
	laterWrites := &laterWriteFinder{history, followers, gaps, takeovers}
	serviceProfiles := surveyOldLeaders(ends, followers, laterWrites)
	// An old leader that serves what only leaders serve still has the role.
	answers := watchLeaderAnswers(ends, serviceProfiles, firstReads)
	// Many bounds rest on assumptions. Drop the assumptions that the history contradicts, and build the
	// Blamer, which uses only the remaining bounds.
	blamer := settleAssumptions(ends, laterWrites, answers)

	firstWrites := &firstWriteFinder{history, blamer, takeovers, blamer.prover, firstReads}
	openReads := &OpenReads{history, blamer, firstReads, firstWrites}
	return &Timeline{
		Scopes:        history.scopes,
		Terms:         history.terms,
		FirstReads:    firstReads,
		Blamer:        blamer,
		OpenReads:     openReads,
		Failovers:     newFailoverMeter(blamer, firstReads, firstWrites, openReads),
		MissingLeader: gaps.missingLeader,
		history:       history,
	}
}

// NamesLeaders reports whether the history records any term.
func (t *Timeline) NamesLeaders() bool { return len(t.Terms.all) > 0 }

// HasUnknownNodes reports whether the history names leaders, but no operation was sent to a node
// that an event names. The usual cause is that operations and events spell the nodes differently,
// such as "10.0.0.1:2181" and "zk1". The result is always false if NewTimeline was called with
// valuesAreLeaders.
func (t *Timeline) HasUnknownNodes() bool {
	isNamedByEvent := map[string]bool{}
	for _, term := range t.Terms.all {
		isNamedByEvent[term.Node] = true
	}
	for _, group := range t.history.h.Groups() {
		for _, name := range group.Nodes {
			isNamedByEvent[name] = true
		}
	}
	namesSomeNode := slices.ContainsFunc(t.history.h.Nodes, func(name string) bool { return isNamedByEvent[name] })
	return !namesSomeNode && t.NamesLeaders() && !t.Scopes.valuesAreLeaders
}
