package leaders

import (
	"sort"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/jobinterval"
)

// A piece of work, or job, is an event by which an instance shows that it acts as leader. When an old
// leader records no more jobs, it may have stopped, or its next job may just not be due yet. For
// example, ten silent seconds prove nothing if the leader works once a minute. This file estimates
// how often a leader works, and from that the quiet time: how long an instance must be silent before
// it counts as having stopped.

// measureQuietTimes sets quietTime for all tenures, which are in order of rank. storeFaults are the
// faults that hit no instance.
//
// While leaders are rightful, they all work at the application's usual interval, so they share one
// estimate. A leader that is losing the lead may work more slowly, for example if each of its jobs
// first waits for a timeout. These longer intervals count only toward its own estimate.
func measureQuietTimes(tenures []*instanceTenure, storeFaults []*recorded.Fault, recordEnd int64) {
	var shared jobinterval.Estimator
	replacedAt := func(t *instanceTenure) int64 {
		if t.rank+1 < len(tenures) {
			return tenures[t.rank+1].noticedAt
		}
		return histories.OpenTime
	}
	// ownFrom has, by rank, the time from which a tenure may have worked at an interval of its own.
	ownFrom := make([]int64, len(tenures))
	for _, t := range tenures {
		if t.isUnelected {
			continue
		}
		hindered, nextFaultAt := t.findHindrances(storeFaults)
		rightfulUntil := min(replacedAt(t), t.endedBy, recordEnd)
		ownFrom[t.rank] = rightfulUntil
		if last := hindered.endingAfter(rightfulUntil - LongestElection); len(last) > 0 {
			ownFrom[t.rank] = min(rightfulUntil, last[0].from)
		}
		undisturbed := between(t.noticedAt, rightfulUntil).without(hindered)
		t.addGaps(&shared, undisturbed)
		// If the leader lost the lead without a recorded fault, an unrecorded fault may have blocked
		// its work. Its silence after the last job then says nothing about the usual interval.
		isExplained := t.rank+1 == len(tenures) || nextFaultAt < replacedAt(t) || tenures[t.rank+1].cutAtElection() != nil
		if isExplained {
			addIdle(&shared, undisturbed.longestWithin(span{t.lastJobAt(), nextFaultAt}))
		}
	}
	for _, t := range tenures {
		own := shared
		for i, wait := range t.waitsBeforeJobs() {
			length := t.awakeTimeIn(wait)
			switch {
			case wait.to <= ownFrom[t.rank]: // the shared estimate has this wait already
			case i == 0:
				own.AddFirstWait(length)
			default:
				own.AddGap(length)
			}
		}
		quiet, isKnown := own.QuietTime()
		t.quietTime = histories.OpenTime
		if isKnown {
			t.quietTime = int64(quiet)
		}
	}
}

// waitsBeforeJobs returns, for each job, the time since the previous job. The wait for the first job
// begins with the election.
func (t *instanceTenure) waitsBeforeJobs() []span {
	waits := make([]span, len(t.work))
	since := t.noticedAt
	for i, job := range t.work {
		waits[i] = span{since, job.noticed}
		since = job.noticed
	}
	return waits
}

// awakeTimeIn returns for how much of a span the instance was surely not paused.
func (t *instanceTenure) awakeTimeIn(s span) time.Duration {
	return time.Duration(between(s.from, s.to).without(t.maybePaused).length())
}

// lastJobAt returns the time of the last work, or else of the election.
func (t *instanceTenure) lastJobAt() int64 {
	if len(t.work) == 0 {
		return t.noticedAt
	}
	return t.work[len(t.work)-1].noticed
}

// addGaps tells an estimator how long the tenure waited before each job. undisturbed is when it was
// the rightful leader, and no fault hindered it.
func (t *instanceTenure) addGaps(e *jobinterval.Estimator, undisturbed spans) {
	for i, wait := range t.waitsBeforeJobs() {
		switch idle := undisturbed.longestWithin(wait); {
		case i == 0:
			e.AddFirstWait(time.Duration(idle))
		case idle == wait.to-wait.from:
			e.AddGap(time.Duration(idle))
		default:
			e.AddDelayedGap(t.awakeTimeIn(wait))
			addIdle(e, idle)
		}
	}
}

// addIdle tells an estimator that a healthy leader went without a job for some nanoseconds. It
// subtracts maxHealthySilence, since a healthy leader may stall briefly, or wind down before it
// resigns.
func addIdle(e *jobinterval.Estimator, idle int64) {
	e.AddIdle(time.Duration(idle - maxHealthySilence))
}

// findHindrances returns the times of the faults that began between the election and the last job,
// and hit the instance or its store. nextFaultAt is when the next such fault began, or
// histories.OpenTime. A fault from before the election does not count, since the instance could reach
// its store in spite of it.
func (t *instanceTenure) findHindrances(storeFaults []*recorded.Fault) (hindered spans, nextFaultAt int64) {
	nextFaultAt = histories.OpenTime
	var all []span
	for _, faults := range [][]*recorded.Fault{t.faults, storeFaults} {
		for _, f := range faults[sort.Search(len(faults), func(i int) bool { return faults[i].From >= t.noticedAt }):] {
			if f.From > t.lastJobAt() {
				nextFaultAt = min(nextFaultAt, f.From)
				break
			}
			all = append(all, span{f.From, f.To})
		}
	}
	return union(all), nextFaultAt
}

// overdueAt returns the time from which the absence of another job shows that the instance has
// stopped. It returns histories.OpenTime if the history does not show how often a leader works.
func (t *instanceTenure) overdueAt(lastJob int64) int64 {
	if t.quietTime == histories.OpenTime {
		return histories.OpenTime
	}
	return lastJob + t.quietTime
}
