package hunt

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/median"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
)

const (
	// A trial injects faults for worthStarting times as long as it needs to start and end, within limits.
	worthStarting                  = 4
	minFaultPeriod, maxFaultPeriod = 10 * time.Second, time.Minute
	firstMoves                     = 6 // of a trial before anything is measured
	minMoves, maxMoves             = 3, 32
	remembered                     = 15 // measurements of each kind
)

// measuredPace is what a hunt has measured of a system.
type measuredPace struct {
	// failovers are fractions of Usual.FaultFor, which follows the timeouts that a trial draws.
	failovers []float64
	// stretches say how many times as long as it was written a schedule took. Awaits and restarts add to it.
	stretches []float64
	// overheads are the seconds that a trial took without faults.
	overheads []float64
	// These are the sums of the same fields in the outcomes of all trials.
	leaderChanges, missedFailovers int
}

// maxMissedFailovers is after how many failovers that did not come a leader is taken to be fixed.
const maxMissedFailovers = 2

// fixedLeader reports whether the system seems never to replace its leader.
func (p *measuredPace) fixedLeader() bool {
	return p.leaderChanges == 0 && p.missedFailovers >= maxMissedFailovers
}

// countMissedFailovers returns how often a run awaited a failover, if faults at its leader never led to one.
func countMissedFailovers(played []Fault, t *verdicts.Tested) int {
	stayed := func(f verdicts.TestedFault) bool {
		return f.AimedAtLeader && f.TookEffect && f.LeaderChanged != nil && !*f.LeaderChanged
	}
	if len(t.LeaderChanges) > 0 || !slices.ContainsFunc(t.Faults, stayed) {
		return 0
	}
	return xslices.Count(played, func(line Fault) bool { return line.What == nemesis.FailedOver.Await() })
}

func appendRecent(all []float64, more ...float64) []float64 {
	all = append(all, more...)
	return all[max(0, len(all)-remembered):]
}

// recordTrial takes the measurements of a trial.
func (p *measuredPace) recordTrial(t Trial, o trialOutcome, took time.Duration) {
	p.leaderChanges += o.leaderChanges
	p.missedFailovers += o.missedFailovers
	p.failovers = appendRecent(p.failovers, o.failovers...)
	if o.faulty == 0 {
		return
	}
	p.overheads = appendRecent(p.overheads, (took - o.faulty).Seconds())
	if !t.explores { // whose moves mostly wait, so that their written times say little
		p.stretches = appendRecent(p.stretches, o.faulty.Seconds()/max(timeStep, scheduleEnd(t.Faults)).Seconds())
	}
}

// A scheduleSize limits a schedule. Moves differ too much for their number alone to say how long they take.
type scheduleSize struct {
	moves  int
	length time.Duration // as written; 0 for any
	// explores is set if the trial is to explore crash points instead, where that is possible.
	explores bool
	// isYoung is set for a trial that is kept short, so that all its faults meet a young cluster.
	isYoung bool
}

// isNearlyFull reports whether a schedule with so many moves has room for only one more.
func (s scheduleSize) isNearlyFull(moves int, lines []Fault) bool {
	return moves+1 >= s.moves || (s.length > 0 && moves+1 >= minMoves && scheduleEnd(lines)+scheduleEnd(lines)/time.Duration(moves) >= s.length)
}

// sizeOfTrial returns the size of the next trial, if so much time is left.
func (p *measuredPace) sizeOfTrial(left time.Duration) scheduleSize {
	size := scheduleSize{moves: firstMoves}
	overhead := median.Of(p.overheads)
	longest := min(maxFaultPeriod.Seconds(), left.Seconds()-overhead)
	if p.stretches != nil {
		length := min(max(worthStarting*overhead, minFaultPeriod.Seconds()), longest)
		size = scheduleSize{moves: maxMoves, length: max(timeStep, time.Duration(length/median.Of(p.stretches)*float64(time.Second)))}
	}
	return size
}

// expectedFailover returns how long a system with these defaults is expected to have no leader or no writes
// after it has lost its leader.
func (p *measuredPace) expectedFailover(usual systems.Usual) time.Duration {
	share := 0.25
	if p.failovers != nil {
		share = median.Of(p.failovers)
	}
	return timeOfShare(share, usual)
}

func timeOfShare(share float64, usual systems.Usual) time.Duration {
	return max(10*timeStep, time.Duration(min(share, 1)*float64(usual.FaultFor)).Round(timeStep))
}

// setTimes gives a generator the times of the system.
func (p *measuredPace) setTimes(d *scheduleGenerator, usual systems.Usual) {
	d.failover = p.expectedFailover(usual)
	d.maxFailover = usual.FaultFor
	d.electionTimeout = max(usual.FaultFor, usual.Takeover)
	d.writeTimeout = usual.WriteTimeout()
	if p.failovers != nil {
		d.electionTimeout = 5 * d.failover
	}
	// In virtual time, late messages and slow clients stretch most failovers. Faults that are timed by
	// such failovers would rarely fall within one election, so half of the trials are timed by the
	// shortest failover.
	if p.failovers != nil && d.traits.Cheap && d.rng.IntN(2) == 0 {
		d.failover = timeOfShare(slices.Min(p.failovers), usual)
	}
}

// measureFailovers returns the failovers of a run, as measuredPace keeps them, and the time from its
// first fault to the end of its last. Faults that overlap with others say nothing about a failover.
func measureFailovers(faults []verdicts.TestedFault, leaders []verdicts.Term, usual systems.Usual) (failovers []float64, faulty time.Duration) {
	var last float64
	for i, f := range faults {
		if f.FromMS == nil || f.ToMS == nil {
			continue
		}
		alone := *f.FromMS >= last && (i+1 == len(faults) || (faults[i+1].FromMS != nil && *faults[i+1].FromMS >= *f.ToMS))
		last = max(last, *f.ToMS)
		if alone && f.AimedAtLeader && f.LeaderChanged != nil && *f.LeaderChanged && usual.FaultFor > 0 {
			failovers = append(failovers, millisToDuration(max(f.WritesUnavailableMS, leaderlessMillis(*f.FromMS, leaders))).Seconds()/usual.FaultFor.Seconds())
		}
	}
	if last > 0 && faults[0].FromMS != nil {
		faulty = millisToDuration(last - *faults[0].FromMS)
	}
	return failovers, faulty
}

// leaderlessMillis returns for how many milliseconds after a moment no new leader had taken over. Writes
// may succeed meanwhile: Kafka's brokers take messages without a controller.
func leaderlessMillis(fromMS float64, leaders []verdicts.Term) float64 {
	for _, t := range leaders {
		if t.FromMS != nil && *t.FromMS > fromMS {
			return *t.FromMS - fromMS
		}
	}
	return 0
}
