// Package jobinterval estimates when the next job of an application's leader is due.
//
// A leader that does no work may have stopped, or may be waiting for its next job. Only the rhythm of the application
// tells the two apart. A run uses the estimate to decide how long a fault has to last, and the checker uses it to
// decide whether the fault lasted long enough.
//
// The estimate rests on the longest gap between two jobs, and not on a typical gap. An application that does four jobs
// at the start of each minute has a median gap of a few milliseconds, but ten idle seconds say nothing about it.
package jobinterval

import "time"

// minInterval keeps the jitter of a busy machine from deciding about jobs that follow each other closely.
const minInterval = 100 * time.Millisecond

// Estimator collects how long the leaders of one application went without work. All instances run the same code, so
// one Estimator serves them all. The zero value is ready to use, and a copy is independent of the original.
type Estimator struct {
	hasGap, hasDelayedGap                      bool
	longestGap, longestDelayedGap, longestIdle time.Duration
}

// AddGap records the time between two consecutive jobs in one term of a leader.
func (e *Estimator) AddGap(gap time.Duration) {
	e.hasGap = true
	e.longestGap = max(e.longestGap, gap)
}

// AddDelayedGap is like AddGap, for a gap in which a fault may have held up the second job. Such a gap counts only if
// the other gaps are too short to explain the times given to AddIdle. A caller that does not know the faults can use
// AddGap for all gaps, which errs towards a longer wait.
func (e *Estimator) AddDelayedGap(gap time.Duration) {
	e.hasDelayedGap = true
	e.longestDelayedGap = max(e.longestDelayedGap, gap)
}

// AddFirstWait records the time from a leader's election to its first job. The interval may be that long, but the wait
// does not show that jobs repeat.
func (e *Estimator) AddFirstWait(wait time.Duration) {
	e.longestGap = max(e.longestGap, wait)
}

// AddIdle records for how long a rightful leader has gone without a job so far, while no fault hindered it.
func (e *Estimator) AddIdle(idle time.Duration) {
	e.longestIdle = max(e.longestIdle, idle)
}

// QuietTime returns for how long after its last job a leader has to be idle before that shows that it has stopped. It
// is twice the interval of the jobs, so that a job which is merely late is not taken for a missing one.
//
// known is false if no idle time would show that, and quiet is then only a lower bound. Either no leader has worked
// twice, or a healthy leader has been idle for longer than the gaps explain, as it is after its first batch of jobs.
func (e Estimator) QuietTime() (quiet time.Duration, known bool) {
	quiet = 2 * max(minInterval, e.longestGap)
	if !e.hasGap || e.longestIdle > quiet {
		quiet = max(quiet, 2*e.longestDelayedGap)
	}
	hasRepeated := e.hasGap || e.hasDelayedGap
	if !hasRepeated || e.longestIdle > quiet {
		return max(quiet, 2*e.longestIdle), false
	}
	return quiet, true
}
