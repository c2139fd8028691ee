package leaders

import (
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// Timeline is what a history shows about who acted as leader when. Episodes, failovers and the
// counts of what was tested all use the same Timeline, so they cannot disagree. A Timeline does not
// change after NewTimeline returns, and is safe for concurrent use.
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

// NewTimeline analyzes a history. valuesAreLeaders is set for the model Leadership, in which the
// value of each register is the name of a leader.
//
// Each stage takes the results that it depends on, so the stages cannot run in a wrong order. The
// package comment describes them.
func NewTimeline(h *histories.History, roles *recorded.Roles, values *written.Index, valuesAreLeaders bool) *Timeline {
	history := indexHistory(h, roles, values, valuesAreLeaders)
	firstReads := indexFirstReads(history)

	tenures := findTenures(history)
	followers := surveyFollowers(history, tenures)
	gaps := findGaps(history, tenures, followers)
	takeovers := boundTakeovers(history, tenures, followers, gaps)
	ends := boundTenureEnds(history, tenures, gaps, takeovers)
	laterWrites := newLaterWriteFinder(history, followers, gaps, takeovers)
	services := surveyOldLeaders(ends, followers, laterWrites)
	answers := watchLeaderAnswers(ends, services, firstReads)
	blamer := settleAssumptions(ends, laterWrites, answers)

	firstWrites := newFirstWriteFinder(blamer, firstReads)
	openReads := newOpenReads(blamer, firstReads, firstWrites)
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
// such as "10.0.0.1:2181" and "zk1".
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
	for _, name := range t.history.h.Nodes {
		if isNamedByEvent[name] {
			return false
		}
	}
	return t.NamesLeaders() && !t.Scopes.valuesAreLeaders
}
