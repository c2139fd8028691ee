package incident

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// A sign shows the role of a node at one moment. A node that has given up the lead does not get it back without an
// election, so the signs around a moment give its role then:
//
//	a is elected
//	                            a leads
//	a says that it leads
//	                            unknown
//	a returns a write of b
//	                            a follows
//	a is elected
type sign struct {
	at   instant
	role role
	from Evidence
}

// role is what a node takes itself for. It may lead in this sense although it has been replaced.
type role uint8

const (
	following role = iota
	leading
	unknownRole
)

// Evidence is what shows the role of a node.
type Evidence string

// These show that a node acts as leader. They are those of checker.Evidence.
const (
	Claimed    Evidence = "claimed"
	LeaderOnly Evidence = "leader-only"
	CutOff     Evidence = "cut-off"
	Paused     Evidence = "paused"
)

// These never show that a deposed leader acts as one.
const (
	elected     Evidence = "elected"
	resigned    Evidence = "resigned"
	killed      Evidence = "killed"
	refused     Evidence = "refused"
	hadNewWrite Evidence = "had-new-write"
)

// instant is a moment of the history. Times come first, since a bound such as "earliest" has no position.
type instant struct {
	time     int64
	position int32
}

func (i instant) compare(other instant) int {
	if i.time != other.time {
		return cmp.Compare(i.time, other.time)
	}
	return cmp.Compare(i.position, other.position)
}

func (a *Account) instant(time int64, position int32) instant {
	if !a.timed {
		time = 0
	}
	return instant{time, position}
}

func (a *Account) sent(op *histories.Operation) instant { return a.instant(op.Call, op.Invoked) }

func (a *Account) returned(op *histories.Operation) instant {
	return a.instant(op.Return, op.Completed)
}

func (n *nodeRecord) addSigns(signs []sign) {
	n.signs = append(n.signs, signs...)
	slices.SortStableFunc(n.signs, func(a, b sign) int { return a.at.compare(b.at) })
}

// signsUpTo counts the signs up to and including a moment.
func (n *nodeRecord) signsUpTo(at instant) int {
	return sort.Search(len(n.signs), func(i int) bool { return n.signs[i].at.compare(at) > 0 })
}

// roleAt returns the role of the node at a moment, and what shows it. A node without any sign follows.
func (n *nodeRecord) roleAt(at instant) (role, Evidence) {
	var last, next sign
	i := n.signsUpTo(at)
	if i > 0 {
		last = n.signs[i-1]
	}
	if i < len(n.signs) && n.signs[i].from != elected {
		next = n.signs[i]
	}
	switch {
	case last.at == at || (last.role == following && next.role == following):
		return last.role, last.from
	case next.role == leading && (last.role == leading || last.from == killed): // or it came back in its old role
		return leading, next.from
	}
	return unknownRole, ""
}

// roleWhenSent returns the role that the node of an operation had when it was sent.
func (a *Account) roleWhenSent(l *leadership, op *histories.Operation) role {
	n := l.nodes[a.nodeOf(op)]
	if n == nil {
		return unknownRole
	}
	role, _ := n.roleAt(a.sent(op))
	return role
}

func (a *Account) wasAtLeader(l *leadership, op *histories.Operation) bool {
	return a.roleWhenSent(l, op) == leading
}

// roleFor returns the role in which a node got an operation. The signs give that when it was sent, but its answer may
// show more.
func (a *Account) roleFor(n *nodeRecord, op *histories.Operation) (role, Evidence) {
	role, from := n.roleAt(a.sent(op))
	r, _ := termsAround(n.terms, op.Invoked)
	switch {
	case role == following || r == nil || r.successor == nil || op.Outcome != histories.Happened:
	case a.showsLaterTerm(r, op):
		return n.roleAt(a.returned(op))
	case role == unknownRole && r.sleptThrough(op):
		return leading, Paused
	}
	return role, from
}

// sleptThrough reports whether an operation waited out the pause that ended the term. A paused node cannot give up
// its role, unless another fault has made it do so before.
func (r *leaderTerm) sleptThrough(op *histories.Operation) bool {
	f := r.fault
	if !r.lostToFault() || !f.Traits.Any(histories.Pauses) || f.Stop == histories.Open || op.Invoked > f.Stop {
		return false
	}
	woke := f.To - f.Healing
	// The end of a pause may be recorded a little late. But a quick answer before it came from the client's cache.
	waited := op.Call <= woke && (op.Completed > f.Stop || op.Return > woke || op.Return > max(woke-recorded.Reaction, op.Call+recorded.Reaction))
	return waited && !slices.ContainsFunc(r.record().faults, func(other *recorded.Fault) bool { return other.Overlaps(f.Start, f.Start) })
}
