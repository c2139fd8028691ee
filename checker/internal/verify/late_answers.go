package verify

import (
	"slices"
	"sort"
	"sync"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file finds the late answers: those that a deposed leader may have given, like the read in
//
//	n1 leads; n2 leads; write 2 at n2; read 1 at n1
//
// The package documentation has the definition.

// Leaders has what a recorded history shows about its leaders. It is not safe for concurrent use.
type Leaders struct {
	*serviceTable
	functions   Functions
	leaderOnly  histories.LeaderOnly
	guarantees  []string
	faults      *faultIndex
	leaderships *Leaderships
	tenures     map[*Leadership]*tenureTable

	// The rest is computed on first use.
	lateAnswers    func() []lateAnswer
	shownWrites    func() map[*Leadership][]shownWrite
	lastUnanswered func() map[*Leadership]int32
	firstWrites    map[*office]*histories.Operation
	epochOffices   map[epochOffice]*office
}

// epochOffice identifies an office by its epoch.
type epochOffice struct {
	led   *Leadership
	node  string
	epoch int64
}

// lateAnswer is an answer that a deposed leader may have given.
type lateAnswer struct {
	*histories.Operation
	// index is the operation's index in History.Operations.
	index int32
	// office is the one from which the leader was deposed. tenure is the last one of the node that may have answered.
	office *office
	tenure *tenure
	// isByEpoch is set if the answer's own epoch shows that a deposed leader gave it, or committed its write.
	isByEpoch bool
}

// LeadersOf returns the leaders of a history as it was recorded.
func LeadersOf(h *histories.History, functions Functions) *Leaders {
	l := &Leaders{
		serviceTable: newServiceTable(h, functions),
		functions:    functions,
		leaderOnly:   h.LeaderOnly(),
		guarantees:   h.Guarantees(),
		faults:       newFaultIndex(h),
		leaderships:  LeadershipsOf(h),
		tenures:      map[*Leadership]*tenureTable{},
		firstWrites:  map[*office]*histories.Operation{},
		epochOffices: map[epochOffice]*office{},
	}
	for _, led := range l.leaderships.All {
		l.tenures[led] = findTenures(h, led, l.faults)
	}
	l.lateAnswers = sync.OnceValue(l.findLateAnswers)
	l.shownWrites = sync.OnceValue(l.findShownWrites)
	l.lastUnanswered = sync.OnceValue(l.findLastUnanswered)
	return l
}

// findLateAnswers returns the late answers in order of invocation.
func (l *Leaders) findLateAnswers() (all []lateAnswer) {
	for i := range int32(len(l.h.Operations)) {
		op := &l.h.Operations[i]
		if !op.IsAnswered() || op.Completed == histories.Open || !l.isForLeaders(op) {
			continue
		}
		for led := range l.leaderships.Of(op) {
			table := l.tenures[led]
			nodes := l.h.Nodes[op.Node : op.Node+1]
			if op.Node == 0 { // any node may have given the answer
				nodes = table.nodes
			}
			for _, node := range nodes {
				answer := lateAnswer{Operation: op, index: i, tenure: table.at(node, op.Completed)}
				if answer.office, answer.isByEpoch = l.deposedOfficeOf(op, answer.tenure); answer.office != nil {
					all = append(all, answer)
				}
			}
		}
	}
	return all
}

// isForLeaders reports whether an operation is a client's read or write for which some leader is responsible.
func (l *Leaders) isForLeaders(op *histories.Operation) bool {
	if !l.functions.ValuesAreLeaders {
		return l.of(op) != noService
	}
	// Any Kafka broker says who leads a partition, and the system itself writes that.
	isAtBroker := l.h.Paths[op.Path] == "broker" || l.h.Paths[op.Path] == "role"
	isBySystem := op.Node == 0 && l.of(op) == writeService
	return !isAtBroker && !isBySystem
}

// deposedOfficeOf returns the office from which a deposed leader may have given an answer, or nil if the answer is not late.
// t is the node's last tenure when the answer arrived.
func (l *Leaders) deposedOfficeOf(op *histories.Operation, t *tenure) (_ *office, isByEpoch bool) {
	answer := l.h.RoleAnswerOf(op)
	if epoch, hasEpoch := answer.Epoch.Get(); hasEpoch {
		highest, _ := t.led.EpochShownBefore(op.Completed + 1).Get()
		isCommittedWrite := l.of(op) == writeService && wasAnswered(op)
		switch {
		case epoch == highest && t.led.isLatestEpoch(answer.Epoch, op.Completed):
			return nil, false
		case epoch == highest:
		case answer.Role == histories.LeaderRole:
			return l.officeOfEpoch(t.led, t.node, epoch), true
		case isCommittedWrite:
			return l.officeOfEpoch(t.led, "", epoch), true
		case answer.Role == histories.UnknownRole && !t.led.hasLeaderIn[answer.Epoch]:
			return l.officeOfEpoch(t.led, t.node, epoch), false
		}
	}
	if answer.Role == histories.FollowerRole || !l.mayHaveOldRole(op, t) || !l.mayBeReplacedAt(op, t.office) {
		return nil, false
	}
	return t.office, false
}

// isLatestEpoch reports whether the last term that was shown by a position has an epoch.
func (led *Leadership) isLatestEpoch(epoch histories.Version, position int32) bool {
	terms := led.TermsBefore(position + 1)
	return terms[len(terms)-1].Epoch == epoch
}

// officeOfEpoch returns the office of a node in an epoch. Its successor is the first term with a higher epoch, which must exist.
func (l *Leaders) officeOfEpoch(led *Leadership, node string, epoch int64) *office {
	key := epochOffice{led, node, epoch}
	if l.epochOffices[key] == nil {
		higher := led.epochs[sort.Search(len(led.epochs), func(i int) bool { return led.epochs[i].epoch > epoch })]
		terms := led.TermsBefore(higher.position + 1)
		o := &office{led: led, node: node, epoch: histories.At(epoch), began: beforeHistory, mayBeOverFrom: histories.Open}
		o.next = &terms[len(terms)-1]
		o.successor = o.next
		if len(terms) > 1 {
			o.began = terms[len(terms)-2].Began.Position
		}
		l.epochOffices[key] = o
	}
	return l.epochOffices[key]
}

// mayHaveOldRole reports whether a node may have served an operation with the role from the office of a tenure.
func (l *Leaders) mayHaveOldRole(op *histories.Operation, t *tenure) bool {
	hadEnded := t.hadEnded(op.Invoked, op.Call)
	if hadEnded && !l.isLeadersAnswer(op) {
		return false
	}
	// In "n1 resigns; n1 claims; n1 leads", the claim may belong to the new term, whose election was recorded late.
	isNewRole := hadEnded || (t.from != t.began && t.end == nil)
	return !isNewRole || !t.mayBeReelectedAt(op)
}

// mayBeReplacedAt reports whether another node's term, or a write under it, had been shown when an answer arrived.
func (l *Leaders) mayBeReplacedAt(op *histories.Operation, o *office) bool {
	if o.next == nil {
		return false
	}
	if o.next.Began.Position < op.Completed {
		return true
	}
	first := l.firstWriteAfter(o)
	return first != nil && first.Completed < op.Completed
}

// isLeadersAnswer reports whether a node answered with the role of leader, or served what only leaders serve.
func (l *Leaders) isLeadersAnswer(op *histories.Operation) bool {
	isLeaderOnly := l.leaderOnly.Writes
	if l.of(op) == readService {
		isLeaderOnly = slices.Contains(l.leaderOnly.Paths, l.h.Paths[op.Path])
	}
	servedAsOnlyLeadersDo := isLeaderOnly && wasAnswered(op) && op.Node != 0
	return servedAsOnlyLeadersDo || l.h.RoleAnswerOf(op).Role == histories.LeaderRole
}

// showsOldRole reports whether the history shows that the node of a late answer gave it with the role of its old term.
func (l *Leaders) showsOldRole(a lateAnswer) bool {
	if a.isByEpoch {
		return true
	}
	if a.Node == 0 || a.Completed >= a.office.mayBeOverFrom {
		return false
	}
	// A claim that may be about the node's next term shows nothing.
	next := a.office.reelection
	isReelectionDated := next != nil && next.isDated
	mayClaimNextTerm := a.tenure.end == nil && isReelectionDated && a.tenure.claimedUntil >= next.Began.Earliest-electionTime
	if a.tenure.claimedUntil > a.Return && !mayClaimNextTerm {
		return true
	}
	return l.isLeadersAnswer(a.Operation) && (a.tenure.end != nil || !a.office.mayBeReelectedAt(a.Operation))
}
