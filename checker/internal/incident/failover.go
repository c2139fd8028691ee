package incident

import (
	"cmp"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// Failover has the fields of checker.Failover, which explains them.
type Failover struct {
	Old, New, Key, Path                   string
	FirstWriteMS, LastAnswerMS, OverlapMS *float64
	UntilHealed                           bool
	Reads, Answered, StaleReads           int
	Open                                  *OpenRead
}

// Failovers returns the failovers of a history with times, in order. episodes are those of its verdict, and isMeasured
// reports whether they have all stale reads of a path.
func (a *Account) Failovers(episodes []Episode, isMeasured func(path string) bool) (all []Failover) {
	paths := a.h.Paths
	for _, r := range a.replacedTerms() {
		if r.successor.Began.Latest == histories.UnknownTime {
			continue
		}
		change := Failover{Old: r.Node, New: r.successor.Node, Key: r.keyName()}
		if r.firstWrite != nil {
			change.FirstWriteMS = words.KnownMS(r.firstWrite.Return)
		}
		answers := a.lastAnswers(r, episodes, isMeasured)
		if len(answers) == 0 {
			all = append(all, change)
		}
		asked := a.testsOf(r)
		for _, path := range slices.SortedFunc(maps.Keys(answers), func(a, b int16) int { return cmp.Compare(paths[a], paths[b]) }) {
			f := change
			f.Path = paths[path]
			f.Reads = asked[path].reads
			f.Answered = asked[path].answered
			f.Open = a.openOverlap(r, answers[path])
			r.measureOverlap(&f, answers[path])
			all = append(all, f)
		}
	}
	return all
}

// oldLeaderAnswers is what became of the reads at an old leader over one path.
type oldLeaderAnswers struct {
	// last is the last read that it answered as leader, or before the successor's first write. open is the last one
	// that it may have answered as leader. Either may be nil.
	last, open *histories.Operation
	// stopped is set if it did not answer a later read as leader, which was sent right after last or before the
	// successor's first write.
	stopped    bool
	staleReads int
}

// lastAnswers follows the reads at the old leader by path, from shortly before its trouble began.
func (a *Account) lastAnswers(r *leaderTerm, episodes []Episode, isMeasured func(path string) bool) map[int16]*oldLeaderAnswers {
	write := cmp.Or(r.firstWrite, r.earliestWrite)
	if write == nil {
		return nil
	}
	since := min(r.successor.Began.Earliest, write.Return)
	if r.fault != nil {
		since = min(since, r.fault.From)
	}
	endingAt := r.episodesByLastRead(episodes)
	answers := map[int16]*oldLeaderAnswers{}
	for _, op := range r.operationsAfter(r.Began.Position) {
		e := endingAt[op.Completed]
		if e == nil && (op.Call < since-2*episodeGap || !a.roles.Reads(op)) {
			continue
		}
		role := a.roleInOverlap(r, op, e, isMeasured)
		isEarly := op.Invoked < write.Completed
		if answers[op.Path] == nil && (isEarly || role != following || a.tests(r, op)) {
			answers[op.Path] = &oldLeaderAnswers{}
		}
		switch of := answers[op.Path]; {
		case of == nil:
		case role == unknownRole:
			of.open = lastToReturn(of.open, op)
		case role == leading:
			of.last = lastToReturn(of.last, op)
			of.stopped = of.stopped && of.last != op
		case isEarly || (of.last != nil && op.Call < of.last.Return+2*recorded.Reaction):
			of.stopped = of.stopped || a.showsStop(r, op)
		}
		if e != nil && e.Kind == DeposedLeader {
			answers[op.Path].staleReads += e.StaleReads
		}
	}
	return answers
}

// episodesByLastRead returns the episodes in which the node of a term was or may have been a deposed leader, by the
// position at which their last read returned.
func (r *leaderTerm) episodesByLastRead(episodes []Episode) map[int32]*Episode {
	found := map[int32]*Episode{}
	for i := range episodes {
		if e := &episodes[i]; e.Node == r.Node && (e.Open != nil || (e.Kind == DeposedLeader && e.Key == r.keyName())) {
			found[int32(e.LastEvent)] = e
		}
	}
	return found
}

// roleInOverlap returns whether a read counts as answered by the leader of a term. ends is the episode of
// which it is the last read, or nil. An answer that is up to date is not open, whoever gave it.
func (a *Account) roleInOverlap(r *leaderTerm, read *histories.Operation, ends *Episode, isMeasured func(path string) bool) role {
	switch {
	case read.Outcome != histories.Happened:
		return following
	case ends != nil && ends.Kind == DeposedLeader:
		return leading
	}
	n := r.record()
	sent, from := a.roleFor(n, read)
	if sent == following || (ends == nil && (r.next.seemsBegun(read) || a.showsLaterTerm(r, read))) {
		return following
	}
	returned, _ := n.roleAt(a.returned(read))
	servedAsLeader := sent == leading && (returned == leading || a.paths[read.Path].isLeaderOnly() || (from == CutOff && r.wasCutOffUntil(read)))
	switch {
	case r.firstWrite == nil || read.Completed < r.firstWrite.Completed:
		if returned == following && !servedAsLeader {
			return following
		}
		return leading
	case servedAsLeader && !r.successor.mayBeOldClaim && !n.mayHaveLedUnrecorded(r.successor.Began.Position, read):
		return leading
	case servedAsLeader || ends != nil || (r.wasCutOffUntil(read) && returned != following):
		return unknownRole
	}
	changedBefore := func(position int32) bool {
		return a.changeElsewhere(r.of, read, r.firstWrite.Completed-1, position) != nil
	}
	if changedBefore(read.Completed) && !(changedBefore(read.Invoked) && isMeasured(a.h.Paths[read.Path])) {
		return unknownRole
	}
	return following
}

// showsStop reports whether a read that was not answered as leader shows that the node had stopped doing so.
func (a *Account) showsStop(r *leaderTerm, read *histories.Operation) bool {
	return read.Outcome != histories.Happened || read.Return-read.Call > recorded.Reaction || (r.Resigned != nil && read.Completed > r.Resigned.Position)
}

func lastToReturn(a, b *histories.Operation) *histories.Operation {
	if a == nil || (b != nil && b.Completed > a.Completed) {
		return b
	}
	return a
}

// measureOverlap completes a failover. There is no margin if there may have been an overlap.
func (r *leaderTerm) measureOverlap(f *Failover, answers *oldLeaderAnswers) {
	f.StaleReads = answers.staleReads
	if answers.last != nil {
		f.LastAnswerMS = words.KnownMS(answers.last.Return)
	}
	if f.LastAnswerMS == nil || f.FirstWriteMS == nil {
		return
	}
	overlap := words.MS(answers.last.Return - r.firstWrite.Return)
	if overlap <= 0 && (!answers.stopped || f.Open != nil) {
		return
	}
	f.OverlapMS = &overlap
	if overlap > 0 && r.cutOffUntilReplaced() && r.fault.To != histories.OpenTime {
		healed := r.fault.To - r.fault.Healing
		f.UntilHealed = *f.LastAnswerMS >= words.MS(healed-2*recorded.Reaction) && (r.Resigned == nil || r.Resigned.Latest >= healed)
	}
}

// openOverlap returns the read that may make the overlap longer than it is known to be, or nil.
func (a *Account) openOverlap(r *leaderTerm, answers *oldLeaderAnswers) *OpenRead {
	switch read := lastToReturn(answers.last, answers.open); {
	case read == nil || read.Completed < r.earliestWrite.Completed:
	case read == answers.open && r.successor.mayBeOldClaim:
		return doubt{MissingEpoch, r}.about(a.h, read)
	case read == answers.open:
		return doubt{MissingRole, r}.about(a.h, read)
	case r.earliestWrite != r.firstWrite:
		return doubt{MissingTakeover, r}.about(a.h, read)
	}
	return nil
}
