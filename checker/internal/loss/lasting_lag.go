package loss

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/loss/missed"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/words"
)

// A level may allow lag, but lag must end. This file finds the nodes that end a history far behind, or as deposed
// leaders, although no fault holds them:
//
//	0 s     write 1 at n1; write 2 at n1
//	60 s    read 1 at n2; the history ends

const (
	// defaultMaxLag is longer than the timeouts after which common systems reconnect a node.
	defaultMaxLag = 45 * time.Second
	// lastMoments is how long before the end of a history an answer always shows how its node ended.
	lastMoments = 5 * time.Second
)

// LastingLag is a node that had been behind, or deposed, for too long when it last answered.
type LastingLag struct {
	Node string
	// Read is the read that shows the lag. It is nil if only the node's claims to lead or its writes show it.
	Read *histories.Operation
	// Length counts from the end of the last fault that held the node.
	Length time.Duration
	// IsProven is false if the node may have caught up after its last answer, or a fault may have held it after all.
	IsProven bool
	// MayBeConflict is set if the node's value may have won against the concurrent writes that it lacks.
	MayBeConflict bool
	Text          string
}

// lagFinder has what is needed to measure any lag of a history.
type lagFinder struct {
	Finder
	roles  *recorded.Roles
	faults []recorded.Fault
	// answers returns the successful operations of each node, and acks the writes among them.
	answers, acks func() map[string][]*histories.Operation
	// end is the time of the last request or role that the history records.
	end int64
}

func (s Finder) newLagFinder() lagFinder {
	f := lagFinder{Finder: s, roles: s.model.RolesIn(s.h), faults: recorded.Faults(s.h), end: s.h.Operations[len(s.h.Operations)-1].Call}
	f.answers = sync.OnceValue(func() map[string][]*histories.Operation { return successesByNode(s.h, recorded.Acknowledged) })
	f.acks = sync.OnceValue(func() map[string][]*histories.Operation { return successesByNode(s.h, f.roles.Writes) })
	for _, report := range s.h.RoleReports() {
		f.end = max(f.end, report.At.Latest)
	}
	return f
}

// findLastingLags returns the worst lag of each node on each path. The proven ones come first, and then the longest.
func (s Finder) findLastingLags(c *conflicts, found Found) []LastingLag {
	deposed := leaders.FindDeposedAtEnd(s.h, s.terms, s.maxLag)
	if len(found.Misses.LongStale)+len(deposed) == 0 {
		return nil
	}
	f := s.newLagFinder()
	var lags []LastingLag
	for _, leader := range deposed {
		if lag, lasts := f.lagOfDeposedLeader(leader); lasts {
			lags = append(lags, lag)
		}
	}
	for _, last := range withoutProvenLosses(found) {
		if lag, lasts := f.lagOfRead(last, found.Misses.IsLeaderOnly); lasts {
			lag.MayBeConflict = c.mayBeNewest(last.Key, last.Read)
			lags = append(lags, lag)
		}
	}
	return worstOfEachNode(lags)
}

// withoutProvenLosses returns the reads of Account.LongStale that a proven loss does not explain. A node cannot catch up
// with a write that is gone, and the loss is reported by itself.
func withoutProvenLosses(found Found) []missed.LastRead {
	provesLoss := map[*histories.Operation]bool{}
	for _, proof := range found.Proven.proofs {
		provesLoss[proof.read] = true
	}
	hasLoss := found.lostInAnomalies > 0 || found.Proven.hasLoss()
	return slices.DeleteFunc(slices.Clone(found.Misses.LongStale), func(last missed.LastRead) bool {
		return hasLoss && (provesLoss[last.Read] || !last.IsFreshElsewhere)
	})
}

func (f lagFinder) lagOfRead(last missed.LastRead, isLeaderOnly func() []bool) (_ LastingLag, lasts bool) {
	read := last.Read
	node := f.h.Nodes[read.Node]
	period := f.periodWithoutFault(node, last.Missed.Return, read.Call)
	if period.length < f.maxLag {
		return LastingLag{}, false
	}
	isAtEnd := f.isAtEnd(period)
	// A client may simply have retired, and a former leader no longer answers on a path that only leaders serve.
	othersWentOn := !last.IsLastOfPath && !isAtEnd
	hasBeenRelieved := othersWentOn && (node == "" || isLeaderOnly()[read.Path])
	if hasBeenRelieved || (isLeaderOnly()[read.Path] && f.resignsAfter(read, last.Key)) {
		return LastingLag{}, false
	}
	lag := LastingLag{Node: node, Read: read, Length: period.length, Text: f.describeLag(last, period)}
	isAcknowledged := f.roles.Writes(last.Missed)
	switch {
	case !isAtEnd, last.IsGuess, !isAcknowledged && !last.IsFreshElsewhere:
		lag.Text += "; " + finalReadsOfEveryNodeAdvice
	case period.hasOtherFault:
		lag.Text += "; " + healAdvice
	default:
		lag.IsProven = true
	}
	return lag, true
}

func (f lagFinder) describeLag(last missed.LastRead, p period) string {
	subject := "the node behind " + f.h.DescribeClient(last.Read.Process)
	if node := f.h.Nodes[last.Read.Node]; node != "" {
		subject = words.Reader(f.h, node, f.h.Paths[last.Read.Path])
	}
	read := "its last read" + words.Prefixed(" of ", f.keyName(last.Key)) + words.Prefixed(" on path ", f.h.Paths[last.Read.Path])
	return fmt.Sprintf("%s had been behind for %s%s when it answered %s, at %s",
		subject, timetext.Length(p.length), p.clause(), read, words.Moment(last.Read.Call, last.Read.Invoked))
}

const (
	finalReadsOfEveryNodeAdvice = "to tell whether it caught up, record the event final-reads, and read every key from every node after it"
	healAdvice                  = "to tell whether a fault is the cause, heal all faults, record their ends, and ask the node again"
)

func (f lagFinder) lagOfDeposedLeader(leader leaders.DeposedAtEnd) (_ LastingLag, lasts bool) {
	claim := *leader.Term.Claimed
	node := leader.Term.Node
	period := f.periodWithoutFault(node, leader.Successor.Began.Latest, claim.Earliest)
	killsLater := func(fault recorded.Fault) bool {
		return fault.Start > claim.Position && fault.Kills() && fault.Hits(node)
	}
	if period.length < f.maxLag || slices.ContainsFunc(f.faults, killsLater) {
		return LastingLag{}, false
	}
	led := ""
	if !leader.Term.Key.IsNil() {
		led = " of " + f.h.KeyLabel(leader.Term.Key)
	}
	lag := LastingLag{Node: node, Read: f.readCompletedAt(claim.Position, node), Length: period.length}
	lag.Text = fmt.Sprintf("%s still acted as the leader%s at %s, although %s had taken over; it had been deposed for %s%s",
		words.Node(node), led, words.Moment(claim.Latest, claim.Position), words.Node(leader.Successor.Node), timetext.Length(period.length), period.clause())
	switch {
	case !leader.IsProven:
		lag.Text += "; to rule out that it was elected again, record the epoch of each leader"
	case !f.isAtEnd(period):
		lag.Text += "; to tell whether it stepped down, record the role of every node until the end"
	case period.hasOtherFault:
		lag.Text += "; " + healAdvice
	default:
		lag.IsProven = true
	}
	return lag, true
}

// readCompletedAt returns the read that a node answered at a position, or nil. Roles on answers become claims at the
// positions of these answers.
func (f lagFinder) readCompletedAt(position int32, node string) *histories.Operation {
	earlier := f.h.Operations[:len(f.h.Operations)-len(recorded.InvokedAfter(f.h, position))]
	for i := len(earlier) - 1; i >= max(0, len(earlier)-maxOverlappingOperations); i-- {
		op := &earlier[i]
		if op.Completed == position && f.h.Nodes[op.Node] == node && f.roles.Reads(op) {
			return op
		}
	}
	return nil
}

// maxOverlappingOperations is how far back readCompletedAt looks.
const maxOverlappingOperations = 10_000

// resignsAfter reports whether the node of a read gave up the lead of a key after that read.
func (f lagFinder) resignsAfter(read *histories.Operation, key written.Key) bool {
	timeline := f.timeline()
	term := timeline.Terms.LastTerm(f.h.Nodes[read.Node], timeline.Scopes.LedKeyFor(key), read.Invoked)
	return term != nil && term.Resigned != nil && term.Resigned.Position > read.Invoked
}

// isAtEnd reports whether a history ends so soon after a period that the node has hardly changed since.
func (f lagFinder) isAtEnd(p period) bool {
	const partOfLag = 10 // polls that are minutes apart do not end within seconds of each other
	return time.Duration(f.end-p.to) <= max(lastMoments, p.length/partOfLag)
}

func (f lagFinder) keyName(key written.Key) string {
	var name histories.Value
	if key < 0 {
		name = f.h.Data.Unpack(f.h.Data.StepKeys()[^key])
	} else {
		name = f.h.Keys[key]
	}
	if name.IsNil() {
		return ""
	}
	return f.h.KeyLabel(name)
}

// worstOfEachNode sorts the lags, and keeps the first of each node and path. A lag that may be a conflict never hides
// another one.
func worstOfEachNode(lags []LastingLag) []LastingLag {
	rank := func(lag LastingLag) int {
		if lag.IsProven {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(lags, func(a, b LastingLag) int { return cmp.Or(rank(a)-rank(b), cmp.Compare(b.Length, a.Length)) })
	type place struct {
		node          string
		path          int16
		mayBeConflict bool
	}
	const noPath = -1
	isListed := map[place]bool{}
	return slices.DeleteFunc(lags, func(lag LastingLag) bool {
		at := place{node: lag.Node, path: noPath, mayBeConflict: lag.MayBeConflict}
		if lag.Read != nil {
			at.path = lag.Read.Path
		}
		isRepeated := isListed[at]
		isListed[at] = true
		return isRepeated
	})
}
