package outage

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A cluster is starved if it hardly answers even without faults, for example because it lacks CPU time.
// The few answers may agree, but they show nothing. Only the calm periods count, in which no fault was in
// force or had just ended. One calm period in which the cluster worked rules starvation out, since a later
// silence is then an outage.
//
// Refusals by design do not count against a run. A follower that refuses all reads leaves a leader that
// answers them, and it refuses at once.

const (
	// maxRecoveryTime is how long a cluster may take to serve again after a fault.
	maxRecoveryTime = int64(5 * time.Second)
	// maxRefusalLatency is the time after which a failure is not taken for a refusal.
	maxRefusalLatency = int64(500 * time.Millisecond)
	// A starved cluster has answered fewer than one attempt in starvedShare, and starvedAttempts have failed.
	starvedShare    = 10
	starvedAttempts = 20
	// workingAnswers is how many answers show that a node works, if they are half of what it was asked.
	workingAnswers = 10
)

type attemptCounts struct{ tried, answered, waited int }

func (t *attemptCounts) add(other attemptCounts) {
	t.tried += other.tried
	t.answered += other.answered
	t.waited += other.waited
}

// describeStarvation says how few attempts succeeded without faults. It is empty unless the cluster was starved. If reads
// work, they also show what became of the writes.
func (a *attemptLog) describeStarvation(writes, reads *serviceMeter) string {
	text, works := a.starvationOf(reads)
	if text == "" && !works {
		text, _ = a.starvationOf(writes)
	}
	return text
}

// starvationOf is like describeStarvation for one service, and reports whether that worked in some calm period.
func (a *attemptLog) starvationOf(m *serviceMeter) (text string, works bool) {
	var all attemptCounts
	var length, silent int64
	for _, calm := range a.calmPeriods() {
		counted, works := a.tallyOf(m.service, calm)
		if works {
			return "", true
		}
		all.add(counted)
		length += calm.to - calm.from
		for _, s := range m.shown.found {
			silent += max(0, min(s.to, calm.to)-max(s.from, calm.from))
		}
	}
	if all.answered > 0 && starvedShare*all.answered >= all.tried {
		return "", true
	}
	failed := all.tried - all.answered
	mostlyTimedOut := 2*all.waited > failed
	readsWereMostlySilent := m.service != verdicts.Writes && 2*silent > length
	isStarved := failed >= starvedAttempts && (mostlyTimedOut || readsWereMostlySilent)
	if !isStarved {
		return "", false
	}
	return fmt.Sprintf("the cluster hardly answered even without faults: %d of %d %s succeeded then", all.answered, all.tried, m.service), false
}

// calmPeriods returns the times between the first call and the end of the clients in which no fault had
// an effect.
func (a *attemptLog) calmPeriods() (all []unavailablePeriod) {
	from := a.ops[0].Call
	for _, f := range recorded.Faults(a.h) {
		switch {
		case !f.Acted():
			continue
		case f.From == histories.UnknownTime || f.To == histories.UnknownTime:
			return nil
		}
		all = append(all, unavailablePeriod{from, min(f.From, a.end)})
		from = max(from, min(f.To, a.end)+maxRecoveryTime)
	}
	return slices.DeleteFunc(append(all, unavailablePeriod{from, a.end}), func(s unavailablePeriod) bool { return s.to <= s.from })
}

// tallyOf counts the attempts of a period, and reports whether the cluster worked then: it answered half of
// them, or at some moment one node had answered half of its own on some path.
func (a *attemptLog) tallyOf(service verdicts.Service, calm unavailablePeriod) (all attemptCounts, works bool) {
	byNodeAndPath := map[recorded.NodeAndPath]attemptCounts{}
	ops := a.calledBetween(calm.from, calm.to)
	for i := range ops {
		op := &ops[i]
		until := a.waitedUntil(op)
		one := attemptCounts{tried: 1}
		switch {
		case !a.usesService(service, op) || a.failedAsItMay(op) || a.isSystemWrite(op):
			continue
		case recorded.Acknowledged(op):
			one.answered = 1
		case until > calm.to && calm.to < a.end && calm.to-op.Call < maxRefusalLatency: // the next fault may be to blame
			continue
		case until-op.Call >= maxRefusalLatency:
			one.waited = 1
		}
		all.add(one)
		at := byNodeAndPath[recorded.NodeAndPath{Node: op.Node, Path: op.Path}]
		at.add(one)
		byNodeAndPath[recorded.NodeAndPath{Node: op.Node, Path: op.Path}] = at
		if at.answered >= workingAnswers && 2*at.answered >= at.tried {
			return all, true
		}
	}
	return all, all.answered > 0 && 2*all.answered >= all.tried
}
