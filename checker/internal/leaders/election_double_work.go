package leaders

import (
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// In an application's election, work is a recorded job that only the leader should do. An overlap
// of two leaders may be harmless if the old leader did no work in it. This file measures the double
// work, which is the work of the old leader after the next one has begun:
//
//	at 3 s  n2 takes over from n1
//	at 4 s  n1 does its last job
//	at 9 s  n1 resigns
//
// The overlap lasts 6 s, and the double work 1 s.

// countOldWorkBesideNext counts the pieces of work that the old leader surely did during the tenure
// of the next.
func (p tenurePair) countOldWorkBesideNext() int {
	return xslices.Count(p.oldWorkBesideNext(), p.isSurelyBesideNext)
}

func (p tenurePair) reversed() tenurePair { return tenurePair{p.next, p.old} }

// oldWorkBesideNext returns the work that the old leader may have done during the tenure of the next
// leader.
func (p tenurePair) oldWorkBesideNext() []*instanceEvent {
	return p.old.workDuring(span{p.next.began.Earliest, p.next.idleFrom()})
}

// isSurelyBesideNext reports whether a piece of the old leader's work surely came during the next
// leader's tenure.
func (p tenurePair) isSurelyBesideNext(work *instanceEvent) bool {
	return p.old.awakePartOf(work.window()).from > p.next.began.Latest && work.at.Latest < p.next.lastedUntil()
}

// measureDoubleWork measures the part of an overlap up to the old leader's last job. Both tenures
// must have work. t is the pair's entry, whose overlap has already been measured.
func (pair *leaderPair) measureDoubleWork(t *verdicts.Takeover) *verdicts.DoubleWork {
	if pair.next.isUnelected {
		// The later instance worked without being elected, so the whole overlap is double work.
		return &verdicts.DoubleWork{Seen: t.Overlapped, LengthMS: t.OverlapMS, MostMS: t.MostOverlapMS, CutShort: t.CutShort}
	}
	// The old leader did its last job at some moment between lastJob.from and lastJob.to. The first
	// gives the lower bound of the length (LengthMS), and the second the upper bound (MostMS).
	lastJob := pair.old.awakePartOf(pair.old.work[len(pair.old.work)-1].window())
	// Double work is proven by a job during the next leader's tenure (t.Work counts those), or by a
	// job after the next leader's first job.
	workedAfterNextsFirstJob := lastJob.from > pair.next.work[0].at.Latest
	d := &verdicts.DoubleWork{Seen: t.Overlapped && (t.Work > 0 || workedAfterNextsFirstJob)}
	if d.Seen {
		d.LengthMS = lengthUntil(pair.sure, lastJob.from)
	}
	if lastJob.to > pair.next.began.Earliest {
		d.MostMS = max(d.LengthMS, lengthUntil(pair.possible, lastJob.to))
	}
	// If the test cut the overlap short, the old leader might have worked again. We rule that out
	// only if it had been idle for its quietTime, which depends on how often a leader works. A
	// leader that works once a minute proves nothing by being idle for ten seconds.
	idle := pair.old.awakeTimeIn(span{lastJob.to, pair.truncation.at})
	if t.CutShort && int64(idle) < pair.old.quietTime {
		d.CutShort = true
		d.NextJobMS = pair.faultLengthUntilOverdue(pair.old, lastJob.to)
	}
	// Fencing tokens rise with each election. If the "next" leader has only lower tokens, it may in
	// truth be the one that was replaced. Its work then counts too, and the whole overlap may be
	// double work.
	if pair.hasLowerSuccessor() {
		d.Seen = d.Seen || (t.Overlapped && pair.reversed().countOldWorkBesideNext() > 0)
		d.MostMS = t.MostOverlapMS
		d.CutShort = t.CutShort
	}
	return d
}
