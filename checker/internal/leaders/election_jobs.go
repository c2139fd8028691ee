package leaders

import (
	"sort"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/jobinterval"
)

// This file is part of the check of an application's leader election. It decides when an old leader
// has stopped working. A job is a recorded piece of work that only the leader should do.
//
// Ten seconds without a job prove nothing if the leader works once a minute. So each tenure (a time
// in which one instance of the application takes itself for the leader) gets a quiet time: how long
// the instance must go without a job before it counts as having stopped. The quiet time is about
// twice the longest gap between two jobs. If a leader works at 1 s, 2 s and 4 s, its quiet time is 4
// s.
//
// Faults complicate that. Suppose that a leader works at 1 s and 2 s, is cut off from 5 s to 20 s,
// and works again at 21 s. The gap of 19 s may be due to the fault, so it is recorded separately, as
// a delayed gap. But the leader was healthy from 2 s to 5 s, and did no job. That is an idle time,
// which shows that jobs can be further apart than the gap of 1 s suggests.
//
// A jobinterval.Estimator takes these measurements. It uses the delayed gaps only if there are no
// ordinary gaps, or if an idle time exceeds the quiet time that the ordinary gaps give.

// measureQuietTimes sets quietTime for all tenures, which must be in the order in which they began.
// storeFaults are the faults that hit no instance, and so may have hit the store that runs the
// election. recordEnd is when the history ends.
//
// All instances run the same code, so until they are replaced they work at the same interval, and share
// one estimate. But a leader that is losing the lead may work more slowly, for example if each of its
// jobs first waits for a timeout. These longer gaps count only toward its own estimate.
func measureQuietTimes(tenures []*instanceTenure, storeFaults []*recorded.Fault, recordEnd int64) {
	var shared jobinterval.Estimator
	losingFrom := make([]int64, len(tenures)) // for each tenure, when it began to lose the lead
	for i, t := range tenures {
		if t.isUnelected { // it has no recorded election, so nothing shows that it was ever rightful
			continue
		}
		replacedAt := histories.OpenTime
		var successor *instanceTenure
		if i+1 < len(tenures) {
			successor = tenures[i+1]
			replacedAt = successor.noticedAt
		}
		// The instance is the rightful leader from its recorded election (noticedAt) until it is
		// replaced, or its role ends (endedBy).
		rightfulUntil := min(replacedAt, t.endedBy, recordEnd)
		underFault, nextFaultAt := t.findTimesUnderFault(storeFaults)
		healthy := between(t.noticedAt, rightfulUntil).without(underFault)
		losingFrom[i] = beganToLoseLeadAt(rightfulUntil, underFault)
		t.addRightfulGaps(&shared, healthy)

		// The time after the last job may be an idle time too, but only if the leader was healthy
		// then. If a leader falls silent and is then replaced for no recorded reason, an unrecorded
		// fault may have blocked its work. Two recorded reasons dispel that suspicion:
		//
		//   - A fault began between the last job and the replacement.
		//   - The successor took the lead while it was cut off itself.
		mayHaveHadUnrecordedFault := successor != nil && nextFaultAt >= replacedAt && successor.partitionAtElection() == nil
		if !mayHaveHadUnrecordedFault {
			addIdleTime(&shared, healthy.longestWithin(span{t.lastJobAt(), nextFaultAt}))
		}
	}
	for i, t := range tenures {
		t.quietTime = t.estimateQuietTime(shared, losingFrom[i])
	}
}

// beganToLoseLeadAt returns the time from which a leader's jobs may have been slower than usual.
//
// A fault that was in force during the leader's last LongestElection (1 s) as rightful leader probably
// cost it the lead, so the result is the start of that fault. Without such a fault, it is rightfulUntil.
// For example, n1 works every 100 ms, is cut off at 5 s, then works only every 3 s, and is replaced at
// 12 s. The result is 5 s, so n1 must be without a job for 6 s, and not 200 ms, to count as stopped.
func beganToLoseLeadAt(rightfulUntil int64, underFault spans) int64 {
	if lastFaults := underFault.endingAfter(rightfulUntil - LongestElection); len(lastFaults) > 0 {
		return min(rightfulUntil, lastFaults[0].from)
	}
	return rightfulUntil
}

// estimateQuietTime adds the tenure's gaps that ended after losingFrom to a copy of the shared estimate,
// and returns the quiet time. The result is histories.OpenTime if the jobs show no interval.
func (t *instanceTenure) estimateQuietTime(estimator jobinterval.Estimator, losingFrom int64) int64 {
	for i, gap := range t.timesBeforeJobs() {
		length := t.awakeTimeIn(gap)
		switch {
		case gap.to <= losingFrom: // the shared estimate has this gap already
		case i == 0:
			estimator.AddFirstWait(length)
		default:
			estimator.AddGap(length)
		}
	}
	quietTime, isKnown := estimator.QuietTime()
	if !isKnown {
		return histories.OpenTime
	}
	return int64(quietTime)
}

// timesBeforeJobs returns one span for each job. The first span runs from the election to the first
// job (the first wait). The others are the gaps between jobs.
func (t *instanceTenure) timesBeforeJobs() []span {
	all := make([]span, len(t.work))
	previous := t.noticedAt
	for i, job := range t.work {
		all[i] = span{previous, job.noticed}
		previous = job.noticed
	}
	return all
}

// awakeTimeIn returns for how much of a span the instance was surely not paused.
func (t *instanceTenure) awakeTimeIn(s span) time.Duration {
	return time.Duration(between(s.from, s.to).without(t.maybePaused).length())
}

// lastJobAt returns when the last job was recorded, or the election if there was no job.
func (t *instanceTenure) lastJobAt() int64 {
	if len(t.work) == 0 {
		return t.noticedAt
	}
	return t.work[len(t.work)-1].noticed
}

// addRightfulGaps adds the tenure's first wait and its gaps to the shared estimate. healthy is when the
// instance was the rightful leader, and under no fault. A gap that was not healthy throughout is a
// delayed gap, and its longest healthy part is an idle time.
func (t *instanceTenure) addRightfulGaps(shared *jobinterval.Estimator, healthy spans) {
	for i, gap := range t.timesBeforeJobs() {
		healthyPart := healthy.longestWithin(gap)
		switch {
		case i == 0:
			shared.AddFirstWait(time.Duration(healthyPart))
		case healthyPart == gap.to-gap.from:
			shared.AddGap(time.Duration(healthyPart))
		default:
			shared.AddDelayedGap(t.awakeTimeIn(gap))
			addIdleTime(shared, healthyPart)
		}
	}
}

// addIdleTime adds an idle time, in nanoseconds, to an estimate. It subtracts maxHealthySilence (1 s),
// since a healthy leader may stall briefly, or wind down before it resigns.
func addIdleTime(e *jobinterval.Estimator, idle int64) {
	e.AddIdle(time.Duration(idle - maxHealthySilence))
}

// findTimesUnderFault returns when the instance or its store was under a fault that began between the
// election and the last job. nextFaultAt is when the first fault after the last job began, or
// histories.OpenTime. A fault from before the election does not count, since the instance could reach
// its store in spite of it.
func (t *instanceTenure) findTimesUnderFault(storeFaults []*recorded.Fault) (underFault spans, nextFaultAt int64) {
	nextFaultAt = histories.OpenTime
	var all []span
	for _, faults := range [][]*recorded.Fault{t.faults, storeFaults} {
		firstAfterElection := sort.Search(len(faults), func(i int) bool { return faults[i].From >= t.noticedAt })
		for _, f := range faults[firstAfterElection:] {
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
