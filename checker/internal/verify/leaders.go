package verify

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file confirms that no deposed leader served a stale read, and bounds for how long deposed leaders went on. Both
// look only at the late answers, which late_answers.go finds.

// The ways in which a claim about deposed leaders is refused.
var (
	ErrStaleAtOldLeader = errors.New("a deposed leader may have served a stale read")
	ErrStaleUnderNobody = errors.New("no leader is known for the key of a stale read")
	ErrNotSeenToStop    = errors.New("a deposed leader was not seen to stop by itself")
)

// The assumptions under which a late answer is not a deposed leader's.
const (
	returnsFollowing = "returns-following"  // a leader that was killed comes back as a follower
	upToDateFollows  = "up-to-date-follows" // an old leader whose answers are up to date has become a follower
	answerOrder      = "answer-order"       // an old leader that answers as leader again may have been elected again
	rightfulWrites   = "rightful-writes"    // a write at a node of unknown role went to the rightful leader
)

// Reads is what the verifier knows about the reads of a history.
type Reads struct {
	// IsStale has an entry for each operation. If it is nil, any read may be stale that is not plainly fresh.
	IsStale []bool
	// UpToDate cites reads at old leaders that returned a write of a later leader. The verifier tests each citation.
	UpToDate []UpToDateAnswer
}

// UpToDateAnswer has the indexes of a read and of the write that it returned.
type UpToDateAnswer struct{ Read, Write int32 }

// OldLeaders judges the late answers of a history.
type OldLeaders struct {
	*Leaders
	isStale []bool
	// registers is needed only if isStale is nil.
	registers func() registerIndex
	// upToDate has the position at which the leader of an office first returned a later leader's write.
	upToDate map[*office]int32
}

// Judge returns the judge of the late answers.
func (l *Leaders) Judge(reads Reads) *OldLeaders {
	o := &OldLeaders{Leaders: l, isStale: reads.IsStale, upToDate: map[*office]int32{}}
	o.registers = sync.OnceValue(func() registerIndex { return indexRegisters(l.h) })
	for _, cited := range reads.UpToDate {
		if l.hasOperations(cited.Read, cited.Write) {
			o.addUpToDateAnswer(cited)
		}
	}
	return o
}

func (o *OldLeaders) addUpToDateAnswer(cited UpToDateAnswer) {
	read := &o.h.Operations[cited.Read]
	write := &o.h.Operations[cited.Write]
	if !o.shareKey(write, read) {
		return
	}
	for led := range o.leaderships.Of(read) {
		old := o.tenures[led].at(o.h.Nodes[read.Node], read.Invoked).office
		if !o.mayBeUnderLaterLeader(write, write, old) || o.wasUpToDate(old, read.Completed) {
			continue
		}
		if o.hasReturned(read, write) || o.sumShowsLaterAdd(read, old) {
			o.upToDate[old] = read.Completed
		}
	}
}

func (o *OldLeaders) wasUpToDate(old *office, position int32) bool {
	since, isKnown := o.upToDate[old]
	return isKnown && since <= position
}

func (o *OldLeaders) mayBeStale(i int32) bool {
	if o.isStale != nil {
		return o.isStale[i]
	}
	op := &o.h.Operations[i]
	return wasAnswered(op) && o.readsSomething(op) && !o.registers().isPlainlyFresh(o.h, op)
}

// NoStaleLeader confirms that no deposed leader served a stale read. If it refuses, read is the index of a read that speaks
// against that.
func (o *OldLeaders) NoStaleLeader() (read int32, _ error) {
	for _, a := range o.lateAnswers() {
		if o.mayBeStale(a.index) && !slices.ContainsFunc(o.assumedRoles(a), o.isGuaranteed) {
			return a.index, fmt.Errorf("%w in event %d", ErrStaleAtOldLeader, a.Completed)
		}
	}
	isOnlySignOfElection := o.returnsOfLeaders()
	for i := range int32(len(o.h.Operations)) {
		op := &o.h.Operations[i]
		switch {
		case o.lacksLeader(op) && o.mayBeStale(i):
			return i, fmt.Errorf("%w in event %d", ErrStaleUnderNobody, op.Completed)
		case isOnlySignOfElection[op] && o.mayBeStale(i):
			return i, fmt.Errorf("%w in event %d", ErrStaleAtOldLeader, op.Completed)
		}
	}
	return none, nil
}

// returnsOfLeaders returns the answers with which a former leader replaces another node, although no epoch shows an
// election. If such an answer is stale, the node may as well have got its old role back from its configuration.
func (l *Leaders) returnsOfLeaders() map[*histories.Operation]bool {
	if l.isGuaranteed(answerOrder) {
		return nil
	}
	answers := map[*histories.Operation]bool{}
	for _, led := range l.leaderships.All {
		for n, term := range led.Terms {
			if term.returnedWith != nil && n > 0 && led.Terms[n-1].Node != term.Node {
				answers[term.returnedWith] = true
			}
		}
	}
	return answers
}

// lacksLeader reports whether an operation may have gone to a leader of which the history shows nothing.
func (l *Leaders) lacksLeader(op *histories.Operation) bool {
	if l.functions.ValuesAreLeaders || l.h.RoleAnswerOf(op).Role == histories.FollowerRole {
		return false
	}
	for led := range l.leaderships.Of(op) {
		if len(led.Terms) == 0 {
			return true
		}
	}
	return false
}

func (l *Leaders) isGuaranteed(assumption string) bool {
	return slices.Contains(l.guarantees, assumption)
}

// assumedRoles returns the assumptions under each of which the node of a late answer had left its old role.
func (o *OldLeaders) assumedRoles(a lateAnswer) (assumptions []string) {
	if o.showsOldRole(a) {
		return nil
	}
	isKill := func(f *histories.FaultSpan) bool { return f.Traits.Any(killingTraits) }
	if o.faults.find(a.office.node, a.tenure.from, a.Completed, isKill) != nil {
		assumptions = append(assumptions, returnsFollowing)
	}
	if o.wasUpToDate(a.office, a.Completed) {
		assumptions = append(assumptions, upToDateFollows)
	}
	if a.Completed >= a.office.mayBeOverFrom {
		assumptions = append(assumptions, answerOrder)
	}
	return assumptions
}

// Overlap is the longest time for which a deposed leader may have gone on.
type Overlap struct {
	Length time.Duration
	// Answer is the index of the operation with which it ends. It is valid only if Length is positive.
	Answer int32
}

// LongestOverlap returns the longest time from a first write under a later leader to a late answer. It refuses if a leader
// that seems to have had an overlap was not seen to stop.
//
// namedBelow has a duration for each assumption that the verdict names if the user's limit is shorter. Such an assumption
// excuses only overlaps up to that length, since the verdict does not name it for a longer limit.
func (o *OldLeaders) LongestOverlap(namedBelow map[string]time.Duration) (longest Overlap, _ error) {
	var tenures []*tenure
	lastAsLeader := map[*tenure]lateAnswer{}
	for _, a := range o.lateAnswers() {
		length := o.overlapOf(a)
		isNamed := func(assumption string) bool { return length <= namedBelow[assumption] }
		if length <= 0 || o.isExcused(a, isNamed) {
			continue
		}
		if length > longest.Length {
			longest = Overlap{Length: length, Answer: a.index}
		}
		if o.mustStop(a) {
			if _, isListed := lastAsLeader[a.tenure]; !isListed {
				tenures = append(tenures, a.tenure)
			}
			lastAsLeader[a.tenure] = a
		}
	}
	for _, t := range tenures {
		if last := lastAsLeader[t]; !o.wasSeenToStop(last) {
			return longest, fmt.Errorf("%w after event %d", ErrNotSeenToStop, last.Completed)
		}
	}
	return longest, nil
}

// mustStop reports whether an answer in an overlap comes from a known old leader, and anything says that it still acted as
// leader. That node must then be seen to stop.
func (o *OldLeaders) mustStop(a lateAnswer) bool {
	isOwnAnswer := a.Node != 0 && a.office.node == o.h.Nodes[a.Node]
	hasTerm := a.isByEpoch || a.office.began != beforeHistory
	isStaleInOldTerm := a.Completed < a.office.mayBeOverFrom && o.mayBeStale(a.index)
	seemsToLead := o.showsOldRole(a) || o.isCutOff(a) || isStaleInOldTerm
	return isOwnAnswer && hasTerm && seemsToLead
}

// overlapOf returns the time from the first write under a later leader to a late answer. It is not positive if the answer
// is in no overlap.
func (o *OldLeaders) overlapOf(a lateAnswer) time.Duration {
	var start int64
	switch first := o.firstWriteAfter(a.office); {
	case first != nil && first.Completed < a.Completed:
		start = first.Return
	case a.office.successor != nil && o.hasUnansweredWriteAfter(a.office) && o.mayBeStale(a.index):
		start = a.office.successor.Began.Latest // the read may lack a write that took effect at any time since
	default:
		return 0
	}
	end := a.Return
	resignedMeanwhile := a.tenure.hadEnded(a.Completed, a.Return) && !a.tenure.hadEnded(a.Invoked, a.Call)
	if resignedMeanwhile && a.office.node != "" {
		if !a.isByEpoch && !o.isLeadersAnswer(a.Operation) {
			return 0 // it may be a follower's answer
		}
		end = min(end, a.tenure.end.Latest)
	}
	if fault := o.faults.interruptionOf(a.tenure.node, a.Operation); fault != nil {
		end = min(end, max(a.Call, fault.From))
	}
	return time.Duration(end - start - roundingOfClaims)
}

// isExcused reports whether an assumption keeps a late answer out of an overlap.
func (o *OldLeaders) isExcused(a lateAnswer, isNamed func(assumption string) bool) bool {
	assumptions := o.assumedRoles(a)
	if o.mayBeStale(a.index) {
		return slices.ContainsFunc(assumptions, o.isGuaranteed)
	}
	// Nothing speaks against an answer that is not stale, unless the node had its old role, or was cut off and so could
	// follow nobody.
	isReplaced := a.isByEpoch || a.office.successor.Began.Position < a.Completed
	if isDeposed := (o.showsOldRole(a) && isReplaced) || o.isCutOff(a); !isDeposed {
		if o.of(a.Operation) == writeService {
			assumptions = append(assumptions, rightfulWrites)
		} else {
			assumptions = append(assumptions, upToDateFollows)
		}
	}
	return slices.ContainsFunc(assumptions, o.isGuaranteed) || slices.ContainsFunc(assumptions, isNamed)
}

// isCutOff reports whether the node of a late answer was still behind the partition in which it was replaced.
func (o *OldLeaders) isCutOff(a lateAnswer) bool {
	f := o.faults.atTakeover(a.office, a.office.successor, histories.Cuts)
	if f == nil || a.Node == 0 || a.Return >= f.To-f.Healing {
		return false
	}
	// The end of a partition may not be recorded.
	hasHealed := o.wasUpToDate(a.office, a.Completed) || (a.office.mayBeReelectedAt(a.Operation) && a.office.reelection.isDated)
	return !hasHealed
}

// wasSeenToStop reports whether a deposed leader stopped by itself after its last answer. It did if it stepped down, was
// elected again, finished a shutdown, was up to date or left a request unserved, before its partition began to heal. If only
// the healing stopped it, a longer partition might have made the overlap longer too.
func (o *OldLeaders) wasSeenToStop(last lateAnswer) bool {
	healed := histories.OpenTime
	if f := o.faults.separationAtTakeover(last.office); f != nil {
		healed = f.To - f.Healing
	}
	t := last.tenure
	hasSteppedDown := t.end != nil && t.end.Latest <= healed
	isReelected := t.reelection != nil && t.reelection.Began.Latest <= healed
	isReelected = isReelected || t.began >= last.office.successor.Began.Position
	shutsDown := func(f *histories.FaultSpan) bool { return f.Exited > last.Completed }
	if hasSteppedDown || isReelected || o.faults.find(t.node, last.Invoked, last.Completed, shutsDown) != nil {
		return true
	}
	for i := int(last.index) + 1; i < len(o.h.Operations) && o.h.Operations[i].Call <= healed; i++ {
		op := &o.h.Operations[i]
		isUnserved := !wasAnswered(op) || op.Return-op.Call > reactionTime
		isFollowers := o.h.RoleAnswerOf(op).Role == histories.FollowerRole
		if op.Node == last.Node && (isUnserved || isFollowers || o.wasUpToDate(last.office, op.Completed)) {
			return true
		}
	}
	return false
}
