package leaders

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/histories"
)

// This file decides for how long an instance (a process) of an application acted as leader, given its
// work, that is, the recorded jobs that only a leader should do. A tenure is a time in which the
// instance has the leader's role. It surely had the role up to heldUntil, and no longer at endedBy.
//
// Work is stray if the instance does it without having the role. Each stray piece counts as acting as
// leader at that moment. If another instance is active then, we say that the piece disturbs it, and the
// whole tenure is taken to have lasted until that piece. In each example, n1 resigns at 1 s:
//
//	n2 leads from 2 s on; n1 works at 5 s              two leaders from 2 s to 5 s
//	n2 leads from 2 s to 4 s; n1 works at 5 s          no overlap
//	n1 works at 2 s, n2 at 3 s, and n1 again at 4 s    an overlap, although neither has the role

// tenureWork is the work of a tenure.
type tenureWork struct {
	// work is in order. The pieces from firstStray on are stray.
	work       []instanceEvent
	firstStray int
	// surelyDisturbed and mayHaveDisturbed are a lower and an upper bound on when a stray piece last
	// disturbed another instance. Each is 0 if no piece surely did, or may have done so.
	surelyDisturbed, mayHaveDisturbed int64
	// quietTime is how long the instance has to be without work before that shows that it has
	// stopped. It is histories.OpenTime if the history does not show how often a leader works.
	quietTime int64
	tokens    tenureTokens
}

func (w *tenureWork) addWork(s instanceEvent, hasRole bool) {
	w.work = append(w.work, s)
	w.tokens.add(s.token)
	if hasRole {
		w.firstStray++
	}
}

func (w *tenureWork) strayWork() []instanceEvent { return w.work[w.firstStray:] }

// countNoticedBefore returns the number of pieces that were surely done before a time.
func (w *tenureWork) countNoticedBefore(at int64) int {
	return sort.Search(len(w.work), func(i int) bool { return w.work[i].at.Latest >= at })
}

// workDuring returns the pieces of work that may have been done during a span.
func (w *tenureWork) workDuring(s span) []instanceEvent {
	work := w.work[w.countNoticedBefore(s.from):]
	return work[:sort.Search(len(work), func(i int) bool { return work[i].at.Earliest > s.to })]
}

// findDisturbances sets surelyDisturbed and mayHaveDisturbed. A stray piece disturbs another instance
// that leads at that moment. It also disturbs one whose own stray work came between this piece and
// the stray piece before, unless another instance led in that time. The two instances then took
// turns, as in the third example above.
func findDisturbances(tenures []*instanceTenure) {
	if !slices.ContainsFunc(tenures, func(t *instanceTenure) bool { return len(t.strayWork()) > 0 }) {
		return
	}
	surelyLed := newActivityIndex(tenures, (*instanceTenure).surelyLed)
	mayHaveLed := newActivityIndex(tenures, (*instanceTenure).mayHaveLed)
	strayed := newActivityIndex(tenures, func(t *instanceTenure) (all spans) {
		for _, s := range t.strayWork() {
			all = append(all, s.window())
		}
		return all
	})
	for _, t := range tenures {
		for i, s := range t.strayWork() {
			at := t.awakePartOf(s.window())
			isSure := surelyLed.hasOtherThroughout(t, at)
			isPossible := mayHaveLed.hasOtherDuring(t, at)
			if i > 0 {
				// The times of both pieces are uncertain. inner surely lies between them, and outer
				// covers all that may.
				previous := t.strayWork()[i-1].window()
				inner := span{previous.to, at.from}
				outer := span{previous.from, at.to}
				if !isSure { // did the two surely take turns?
					isSure = strayed.hasOtherWithin(t, inner) && !mayHaveLed.hasOtherDuring(t, outer)
				}
				if !isPossible { // may they have taken turns?
					isPossible = strayed.hasOtherDuring(t, outer) && !surelyLed.hasOtherDuring(t, inner)
				}
			}
			if isSure {
				t.surelyDisturbed = max(t.surelyDisturbed, at.from)
			}
			if isPossible {
				t.mayHaveDisturbed = at.to
			}
		}
	}
}

// lastedUntil returns a time up to which the tenure surely lasted.
func (t *instanceTenure) lastedUntil() int64 { return max(t.heldUntil, t.surelyDisturbed) }

// surelyActed returns when the instance surely acted as leader. That leaves out its acts (its
// elections, claims, resignations and work), whose exact moments are not known: see loneActs.
func (t *instanceTenure) surelyActed() spans {
	return between(t.began.Latest, t.lastedUntil()).without(t.maybePaused)
}

// loneActs returns the acts that surelyActed does not cover, such as a single piece of work just
// after a pause.
func (t *instanceTenure) loneActs() (lone spans) {
	acted := t.surelyActed()
	for _, act := range t.acts {
		if _, isCovered := acted.around(act); !isCovered {
			lone = append(lone, act)
		}
	}
	return lone
}

// mayHaveActed returns when the instance may have acted as leader. end is when the history ends. If
// the instance was not seen to stop by then, the result reaches to histories.OpenTime.
func (t *instanceTenure) mayHaveActed(end int64) spans {
	until := max(t.endedBy, t.mayHaveDisturbed)
	if t.isLast && t.seenToStopAt() > end {
		until = histories.OpenTime
	}
	all := between(t.began.Earliest, until).without(t.surelyPaused)
	for _, s := range t.strayWork() {
		at := t.awakePartOf(s.window())
		all = append(all, span{min(at.from, at.to-1), at.to}) // union would drop a span without a length
	}
	return union(all)
}

// seenToStopAt returns the time from which the history shows that the tenure is over. After stray
// work that may have disturbed another instance, that is only when the next job is overdue.
func (t *instanceTenure) seenToStopAt() int64 {
	if t.mayHaveDisturbed == 0 {
		return t.endedBy
	}
	return max(t.endedBy, t.overdueAt(t.mayHaveDisturbed))
}

// idleFrom returns a time after which the instance neither had the role nor worked.
func (t *instanceTenure) idleFrom() int64 {
	if len(t.work) == 0 {
		return t.endedBy
	}
	return max(t.endedBy, t.work[len(t.work)-1].at.Latest)
}
