package leaders

import (
	"sort"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/jobinterval"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file is part of the check of an application's leader election. It decides when an old leader has
// stopped working. A job is a recorded piece of work that only the leader should do.
//
// Ten seconds without a job prove nothing if the leader works once a minute. So we first measure how
// often a leader works. If it works at 1 s, 2 s and 4 s, the longest gap between two jobs is 2 s. The
// leader counts as stopped once it has done no job for twice as long, here 4 s. We call that its quiet
// time.
//
// Faults complicate the measurement:
//
//	 1 s  job
//	 2 s  job
//	 5 s  the leader is cut off
//	20 s  the partition heals
//	21 s  job
//
// The gap of 19 s may be due to the partition, so it is set aside as a "delayed gap". But from 2 s to 5 s
// the leader was healthy, and still did no job. Such an "idle time" warns us that jobs can be further
// apart than the ordinary gap of 1 s suggests.
//
// This file sorts the times into these three kinds, and a jobinterval.Estimator computes the quiet time
// from them. The estimator prefers ordinary gaps. It falls back on delayed gaps if there is no ordinary
// gap, or if an idle time shows that the quiet time would be too short.

// measureQuietTimes sets quietTime for all tenures, which must be in the order in which they began. A
// tenure is a time in which one instance of the application takes itself for the leader. storeFaults are
// the faults that hit no instance, and so may have hit the store that runs the election. recordEnd is
// when the history ends.
//
// All instances run the same code, so the first loop builds one shared estimate from the jobs of all
// leaders. But a leader that is losing the lead may work more slowly, for example if each of its jobs
// first waits for a timeout. So the second loop adds those slower jobs, for that leader alone.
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

		// Decide whether the time after the last job is an idle time:
		//
		//	last job at 2 s; cut off at 9 s; replaced at 12 s    healthy and idle from 2 s to 9 s
		//	last job at 2 s; replaced at 12 s                    unknown
		//
		// In the second case, nothing explains why the leader was replaced. A fault that was not
		// recorded may have stopped its jobs, so the silence says nothing about their interval. But if
		// the successor took the lead while it was cut off itself, the successor was at fault, and the
		// old leader counts as healthy.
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
	if lastFaults := underFault.endingAfter(rightfulUntil - verdicts.LongestElection); len(lastFaults) > 0 {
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
