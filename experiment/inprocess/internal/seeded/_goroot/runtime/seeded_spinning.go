package runtime

import "internal/runtime/sys"

// Code takes no virtual time, so a loop that polls would stop the clock. This file counts the steps with which a
// goroutine can poll, each at about its real cost, and lets the goroutine nap for each millisecond of them.
//
// A long computation looks like polling. So the first naps are as long as the real work, and later ones come ever
// sooner. Without a wait in between, a million locks take 50 ms, three million 0.4 s, and five million 3 s.

// The costs of steps, in nanoseconds.
const (
	seededLoadCost = 5
	seededStepCost = 50 // of a lock, a send, a select, or a reading of the clock
	seededCallCost = 250
)

const (
	seededNap = 1e6
	// seededTrueNaps is how many naps are as long as the work before them.
	seededTrueNaps = 50
	// seededNapsToTell is after how many the user learns of the goroutine.
	seededNapsToTell = 1000
)

// seededEffort is a part of each goroutine.
type seededEffort struct {
	// cost is the cost of the goroutine's steps since the clock has moved to the time at.
	at, cost int64
	// naps falls by one for each millisecond that the goroutine waits by itself.
	naps int64
}

// seededSpend is called by a goroutine of a node.
//
//go:yeswritebarrierrec
func seededSpend(cost int64) {
	const least = 20 * seededStepCost
	s := &getg().seeded
	e := &s.effort
	if now := seededRun.bubble.now; now != e.at {
		*e = seededEffort{at: now, naps: max(0, e.naps-(now-e.at)/seededNap)}
	}
	e.cost += cost
	if e.cost < least || e.cost*max(e.naps, seededTrueNaps) < seededNap*seededTrueNaps*s.patience() || getg().m.locks > 0 {
		return
	}
	naps := e.naps + 1
	if naps == seededNapsToTell {
		SeededNotice(Spun)
	}
	length := int64(seededNap)
	if s.locks == 0 { // it may poll for a goroutine that we have preempted
		length = max(length, seededPreemptionOf(s.process).until-e.at)
	}
	s.sleep(length)
	*e = seededEffort{at: seededRun.bubble.now, naps: naps}
}

// patience puts off the nap of a goroutine that holds a lock. The lock may be a package variable, which a kill
// during the nap would leave locked for all nodes.
func (s *seededGoroutine) patience() int64 {
	switch {
	case s.locks == 0:
		return 1
	case s.effort.naps == 0:
		return seededTrueNaps
	}
	return 2
}

// sleep goes by the true clock.
func (s *seededGoroutine) sleep(length int64) {
	s.inKernel = true
	timeSleep(length)
	s.inKernel = false
}

// SeededLoad is called by the loads of package atomic, which are inlined unless the race detector is on.
//
//go:noinline
func SeededLoad() {
	caller := sys.GetCallerPC()
	if raceenabled {
		caller = seededCallerOfCaller(getfp())
	}
	if seededInNode() && seededKindOf(caller) == programCaller {
		seededSpend(seededLoadCost)
	}
}

// SeededPolls is called by other functions that tell whether something has happened.
//
//go:noinline
func SeededPolls() { seededPollsAt(seededCallerOfCaller(getfp())) }

func seededPollsAt(caller uintptr) {
	if seededInNode() && seededKindOf(caller) == programCaller {
		seededSpend(seededStepCost)
	}
}
