package verify

import (
	"slices"
	"sort"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file reads the events about roles, and keeps the leaders that were replaced:
//
//	n1 leads      a term of n1 begins, and its first tenure
//	n2 leads      the successor: the term of n1 is over, but its tenure goes on
//	n1 resigns    the tenure ends
//	n1 claims     a second tenure of the same term begins, which is called resumed
//	n1 leads      the reelection, which begins a new term of n1
//
// An event is dated if it has the field "earliest", a lower bound on when the change happened.

const (
	// reactionTime is how long a node may take to feel that a fault has begun or ended.
	reactionTime = int64(100 * time.Millisecond)
	// electionTime is how long before its field "earliest" a takeover may have happened.
	electionTime = int64(time.Second)
	// maxLedKeys limits the cost, since the operations are passed once for each key that has its own leaders.
	maxLedKeys = 8

	killingTraits = histories.Kills | histories.Restarts | histories.CutsPower | histories.Wipes | histories.Removes
)

// Leaders has what the events of a history say about the leaders that were replaced.
type Leaders struct {
	*serviceTable
	tenures    []*tenure                // only those of replaced leaders, so each has a successor
	tenuresOf  map[nodeAndKey][]*tenure // in order of time
	ledKeys    []histories.Value        // the keys that have their own leaders
	leaderOnly histories.LeaderOnly
}

type nodeAndKey struct {
	node int16
	key  histories.Value
}

// term begins with an event "leads".
type term struct {
	election histories.RoleReport
	// node is an index into History.Nodes, or -1 if no operation went to the leader.
	node int16
	// successor is the next election, if another node won it. reelection is the node's own next election. Either may be nil.
	successor, reelection *histories.RoleReport
	// faults may have hit the node since its election.
	faults []histories.FaultSpan
}

// tenure is a time in which the node of a term took itself for the leader. It begins at the position from, with the
// election or with a claim after a resignation.
type tenure struct {
	*term
	from        int32
	claims      []int64               // the earliest time of each claim
	resignation *histories.RoleReport // or nil
}

// LeadersOf returns the leaders of a history whose operations all have times. It covers the same functions as
// AttemptsOf. It does not cover shards, or transactions on keys that have their own leaders.
func LeadersOf(h *histories.History) (_ *Leaders, isCovered bool) {
	l := &Leaders{serviceTable: newServiceTable(h), leaderOnly: h.LeaderOnly()}
	reports := h.RoleReports()
	for _, r := range reports {
		if r.Kind == histories.ElectionReport && !r.Key.IsNil() && !slices.Contains(l.ledKeys, r.Key) {
			l.ledKeys = append(l.ledKeys, r.Key)
		}
		if r.At.Latest == histories.UnknownTime || len(l.ledKeys) > maxLedKeys || h.HasShards() {
			return nil, false
		}
	}
	for i := range h.Operations {
		if op := &h.Operations[i]; l.byFunction[op.F] == unknownService || (op.F == histories.Txn && len(l.ledKeys) > 0) {
			return nil, false
		}
	}
	l.tenures = replacedTenures(h, reports)
	addFaults(l.tenures, h.FaultSpans())
	l.tenuresOf = map[nodeAndKey][]*tenure{}
	for _, t := range l.tenures {
		leader := nodeAndKey{t.node, t.election.Key}
		l.tenuresOf[leader] = append(l.tenuresOf[leader], t)
	}
	return l, true
}

// replacedTenures returns the tenures of all terms that another node's election ended, in the order in which they began.
func replacedTenures(h *histories.History, reports []histories.RoleReport) (all []*tenure) {
	type leader struct {
		node string
		key  histories.Value
	}
	lastTenureOf := map[leader]*tenure{}
	lastTermOf := map[histories.Value]*term{}
	for i := range reports {
		r := &reports[i]
		t := lastTenureOf[leader{r.Node, r.Key}]
		switch {
		case r.Kind == histories.ElectionReport:
			if t != nil {
				t.reelection = r
			}
			if old := lastTermOf[r.Key]; old != nil && old.election.Node != r.Node {
				old.successor = r
			}
			lastTermOf[r.Key] = &term{election: *r, node: int16(slices.Index(h.Nodes, r.Node))}
			t = &tenure{term: lastTermOf[r.Key], from: r.At.Position}
			all = append(all, t)
		case t == nil: // the node was never elected
		case r.Kind == histories.ResignationReport && t.resignation == nil:
			t.resignation = r
		case r.Kind == histories.ClaimReport && t.resignation != nil: // it takes the role up again, without an election
			t = &tenure{term: t.term, from: r.At.Position}
			all = append(all, t)
		case r.Kind == histories.ClaimReport && (!r.Repeated || t.hasEpoch(r.Epoch)):
			t.claims = append(t.claims, r.At.Earliest)
		}
		lastTenureOf[leader{r.Node, r.Key}] = t
	}
	return slices.DeleteFunc(all, func(t *tenure) bool { return t.successor == nil })
}

// addFaults gives each term the faults that may have hit its node. faults are in order of their start.
func addFaults(tenures []*tenure, faults []histories.FaultSpan) {
	for _, t := range tenures {
		if t.isResumed() { // it shares its term, and so its faults, with an earlier tenure
			continue
		}
		for len(faults) > 0 && faults[0].Stop <= t.from {
			faults = faults[1:]
		}
		for i := 0; i < len(faults) && (t.reelection == nil || faults[i].Start < t.reelection.At.Position); i++ {
			f := &faults[i]
			mayHaveHitNode := len(f.Targets) == 0 || slices.Contains(f.Targets, t.election.Node)
			if f.Stop > t.from && mayHaveHitNode {
				t.faults = append(t.faults, *f)
			}
		}
	}
}

// until returns the position of the event that ends a tenure, or Open.
func (t *tenure) until() int32 {
	switch {
	case t.resignation != nil:
		return t.resignation.At.Position
	case t.reelection != nil:
		return t.reelection.At.Position
	}
	return histories.Open
}

// hasEpoch reports whether an epoch shows that a second event "leads" is about this term, and not about a new election.
func (t *term) hasEpoch(epoch histories.Version) bool {
	return epoch != histories.Version{} && epoch == t.election.Epoch
}

// isResumed reports whether a tenure began with a claim after a resignation, and not with the election.
func (t *tenure) isResumed() bool { return t.from != t.election.At.Position }

// lastClaim returns when the node last said that it leads, or 0. It skips claims that may be about its next term.
func (t *tenure) lastClaim() int64 {
	for _, at := range slices.Backward(t.claims) {
		if !t.mayLeadAgainAt(at) || !t.reelection.Dated {
			return at
		}
	}
	return 0
}

// mayLeadAgainAt reports whether the node may have won its next election by a time, without having resigned.
func (t *tenure) mayLeadAgainAt(at int64) bool {
	if t.resignation != nil || t.reelection == nil {
		return false
	}
	// An election without a date may have happened at any time before it was recorded.
	return !t.reelection.Dated || at >= t.reelection.At.Earliest-electionTime
}

// mayBeOverAt reports whether anything suggests that a term was over when an operation returned.
func (t *term) mayBeOverAt(op *histories.Operation, h *histories.History) bool {
	hadBegun := func(f histories.FaultSpan) bool { return f.Start < op.Completed }
	switch {
	case op.Completed > t.successor.At.Position:
		return true
	case op.Completed < t.election.At.Position:
		return false
	case t.successor.Dated:
		return op.Return >= t.successor.At.Earliest-electionTime
	}
	// The takeover has no date. The only signs are that the successor answered, or that a fault had begun.
	return h.Nodes[op.Node] == t.successor.Node || slices.ContainsFunc(t.faults, hadBegun)
}

// firstKill returns the first fault that may have killed the node since its election, or nil.
func (t *term) firstKill() *histories.FaultSpan {
	if i := slices.IndexFunc(t.faults, func(f histories.FaultSpan) bool { return f.Traits.Any(killingTraits) }); i >= 0 {
		return &t.faults[i]
	}
	return nil
}

// faultAtTakeover returns a fault with one of some traits that separated the node from its successor when the takeover
// was recorded, or nil.
func (t *term) faultAtTakeover(traits histories.Traits) *histories.FaultSpan {
	for i := range t.faults {
		f := &t.faults[i]
		tookEffect := f.Traits.Any(traits) && f.NoEffect == ""
		sparesSuccessor := len(f.Targets) > 0 && !slices.Contains(f.Targets, t.successor.Node)
		takeover := t.successor.At.Position
		beganInTermAndOutlastedIt := t.election.At.Position < f.Start && f.Start < takeover && takeover < f.Stop
		if tookEffect && sparesSuccessor && beganInTermAndOutlastedIt {
			return f
		}
	}
	return nil
}

// sentBetween returns the range of the operations that were invoked between two positions.
func (l *Leaders) sentBetween(from, to int32) (first, end int32) {
	ops := l.h.Operations
	first = int32(sort.Search(len(ops), func(i int) bool { return ops[i].Invoked > from }))
	end = int32(sort.Search(len(ops), func(i int) bool { return ops[i].Invoked >= to }))
	return first, end
}

// isLedBy reports whether the leader of a term is responsible for the key of an operation.
func (l *Leaders) isLedBy(op *histories.Operation, t *term) bool {
	if t.election.Key.IsNil() {
		return !slices.Contains(l.ledKeys, l.h.Keys[op.Key])
	}
	return l.h.Keys[op.Key] == t.election.Key
}

// isLeadersAnswer reports whether a node answered with the role of leader, or served what only leaders serve.
func (l *Leaders) isLeadersAnswer(op *histories.Operation) bool {
	isLeaderOnly := l.leaderOnly.Writes
	if l.of(op) == readService {
		isLeaderOnly = slices.Contains(l.leaderOnly.Paths, l.h.Paths[op.Path])
	}
	return (isLeaderOnly && wasAnswered(op)) || l.h.RoleAnswerOf(op).Role == histories.LeaderRole
}
