package leaders

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// An instance (a process) of an application may go on doing a leader's work after it has resigned.
// We call such work stray. This file extends the instance's tenure, its time as leader, to cover
// the stray work that matters.
//
// A stray piece of work matters if another instance is active at that moment. We then say that the
// piece disturbs the other instance, and count the tenure as lasting until that piece. In each
// example, n1 resigns at 1 s:
//
//	n2 leads from 2 s on; n1 works at 5 s              two leaders from 2 s to 5 s
//	n2 leads from 2 s to 4 s; n1 works at 5 s          no overlap
//	n1 works at 2 s, n2 at 3 s, and n1 again at 4 s    an overlap, although neither has the role
//
// In this file, an instance "led" while it had the leader's role. It "acted" as leader for its whole
// tenure, including that extension.
//
// The time of each event is known only within a span. So each result has two versions: what surely
// happened, and what may have happened. The first can prove an overlap, and the second can rule one out.

// tenureWork is the work of a tenure.
type tenureWork struct {
	// work is in order. The pieces from firstStray on are stray.
	work       []*instanceEvent
	firstStray int
	// surelyDisturbed and mayHaveDisturbed are a lower and an upper bound on when a stray piece last
	// disturbed another instance. Each is 0 if no piece surely did, or may have done so.
	surelyDisturbed, mayHaveDisturbed int64
	// quietTime is how long the instance has to be without work before that shows that it has
	// stopped. It is histories.OpenTime if the history does not show how often a leader works.
	quietTime int64
	tokens    tenureTokens
}

func (w *tenureWork) addWork(s *instanceEvent, hasRole bool) {
	w.work = append(w.work, s)
	w.tokens.add(s.token)
	if hasRole {
		w.firstStray++
	}
}

func (w *tenureWork) strayWork() []*instanceEvent { return w.work[w.firstStray:] }

// countNoticedBefore returns the number of pieces that were surely done before a time.
func (w *tenureWork) countNoticedBefore(at int64) int {
	return sort.Search(len(w.work), func(i int) bool { return w.work[i].at.Latest >= at })
}

// workDuring returns the pieces of work that may have been done during a span.
func (w *tenureWork) workDuring(s span) []*instanceEvent {
	work := w.work[w.countNoticedBefore(s.from):]
	return work[:sort.Search(len(work), func(i int) bool { return work[i].at.Earliest > s.to })]
}

// findDisturbances sets surelyDisturbed and mayHaveDisturbed. A stray piece of n1 disturbs n2 in two
// cases:
//
//   - n2 has the role at that moment, as in the first example above.
//   - The two take turns, as in the third example: n1 works, n2 does stray work, and n1 works again.
//
// The second case is for times in which no other instance has the role. If n2 led from 2 s to 4 s, and
// n1 worked only at 1.5 s and at 5 s, then n1 was silent while n2 led, and that is no overlap.
func findDisturbances(tenures []*instanceTenure) {
	if !slices.ContainsFunc(tenures, func(t *instanceTenure) bool { return len(t.strayWork()) > 0 }) {
		return
	}
	// Each index has spans of all instances. Its hasOther methods ask whether an instance other than t's
	// has a span that covers a time (Throughout), touches it (During), or lies inside it (Within).
	surelyLed := newActivityIndex(tenures, (*instanceTenure).surelyLed)
	mayHaveLed := newActivityIndex(tenures, (*instanceTenure).mayHaveLed)
	strayed := newActivityIndex(tenures, func(t *instanceTenure) spans {
		return xslices.ConvertAll(t.strayWork(), (*instanceEvent).window)
	})
	for _, t := range tenures {
		for i, s := range t.strayWork() {
			at := t.awakePartOf(s.window())
			// The piece was done at some moment of the span at. First case: did another instance have
			// the role at that moment?
			isSure := surelyLed.hasOtherThroughout(t, at)
			isPossible := mayHaveLed.hasOtherDuring(t, at)
			if i > 0 {
				// Second case: did another instance do stray work since the previous piece? If the two
				// pieces were done within 1-2 s and within 5-6 s, then inner is 2-5 s, which surely lies
				// between them. outer is 1-6 s, which has all that may.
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

// lastedUntil returns a time up to which the tenure surely lasted. The instance surely had the role up
// to heldUntil, and stray work may extend that.
func (t *instanceTenure) lastedUntil() int64 { return max(t.heldUntil, t.surelyDisturbed) }

// surelyActed returns the periods throughout which the instance surely acted as leader.
func (t *instanceTenure) surelyActed() spans {
	return between(t.began.Latest, t.lastedUntil()).without(t.maybePaused)
}

// loneActs returns the acts of the instance that lie outside surelyActed, such as a single piece of
// work just after a pause. An act is an election, a claim to lead, a resignation or a piece of
// work. The instance acted as leader at some unknown moment within each returned span.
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
	// endedBy is the time by which the instance had surely lost the role.
	until := max(t.endedBy, t.mayHaveDisturbed)
	// isLast means that the process lives to the end of the history, and is not elected again.
	if t.isLast && t.seenToStopAt() > end {
		until = histories.OpenTime
	}
	// Take the whole tenure without its pauses, and add each stray piece, even if it disturbed nobody.
	all := between(t.began.Earliest, until).without(t.surelyPaused)
	for _, s := range t.strayWork() {
		at := t.awakePartOf(s.window())
		all = append(all, span{min(at.from, at.to-1), at.to}) // union would drop a span without a length
	}
	return union(all)
}

// seenToStopAt returns the time from which the history shows that the tenure is over. Normally that
// is the end of the role. But an instance that may have disturbed another might do so again, so it
// is seen to stop only when its next piece of work is overdue.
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
