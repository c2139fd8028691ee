package checker

import (
	"math"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file hands the claims about outages and leaders to the verifier. The user's limits are not known yet. So the
// verifier confirms the verdict's bound on outages, and the verdict admits the verifier's own bound on overlaps.

// noLimit is longer than any overlap.
const noLimit = time.Duration(math.MaxInt64)

// declaredFunctions returns what a model says about its functions.
func declaredFunctions(d *catalog.Descriptor) verify.Functions {
	functions := verify.Functions{ValuesAreLeaders: d.ValuesAreLeaders}
	if d.IsUserDefined {
		functions.Reads, functions.Updates = d.Object.Own.Functions()
	}
	return functions
}

// verifyOutages confirms v.LongestOutage.MostMS.
func (v *draft) verifyOutages(h *histories.History, d *catalog.Descriptor) {
	// The outages of Kafka's metadata and of logs are not measured from the clients' attempts alone.
	if v.LongestOutage == nil || d.ValuesAreLeaders || d.Subject == verdicts.OfMessages {
		return
	}
	if attempts, isCovered := verify.AttemptsOf(h, declaredFunctions(d)); isCovered {
		v.addVerification(verdicts.AboutOutages, attempts.NoOutageLongerThan(timetext.FromMS(v.LongestOutage.MostMS)))
	}
}

// verifyLeaders confirms the conditions on leaders that hold, or would hold with some limit. The verifier gets asRecorded,
// and the checks cite their evidence from h, which has the same operations.
func (v *draft) verifyLeaders(asRecorded, h *histories.History, d *catalog.Descriptor, o *Options, state prepare.State, staleInReplay func() []bool) {
	if !v.NamesLeaders() || v.Facts.HasInternalError {
		return
	}
	timeline := state.TimelineOf(h, d, o)
	roles := verify.LeadersOf(asRecorded, declaredFunctions(d))
	found := v.LeaderFindings()
	if found.Tested().Answer == Holds {
		v.verifyTested(h, roles, timeline)
	}
	reads := verify.Reads{IsStale: v.confirmedStaleReads(h, staleInReplay)}
	for _, answer := range timeline.Blamer.UpToDateAnswers() {
		reads.UpToDate = append(reads.UpToDate, verify.UpToDateAnswer{Read: recorded.IndexOf(h, answer.Read), Write: recorded.IndexOf(h, answer.Write)})
	}
	oldLeaders := roles.Judge(reads)
	if found.NoStaleLeader().Answer == Holds {
		v.verifyNoStaleLeader(h, oldLeaders, timeline, reads.IsStale != nil)
	}
	if found.OverlapWithin(noLimit).Answer == Holds {
		v.verifyOverlaps(h, oldLeaders, timeline, reads.IsStale != nil)
	}
}

// verifyNoStaleLeader confirms that no deposed leader served a stale read. If the verifier only cannot tell whether such a
// read was stale, that is no bug, and the condition is undecided.
func (v *draft) verifyNoStaleLeader(h *histories.History, oldLeaders *verify.OldLeaders, timeline *leaders.Timeline, knowsStaleReads bool) {
	index, refusal := oldLeaders.NoStaleLeader()
	if refusal != nil {
		read := &h.Operations[index]
		mayBeStaleElsewhere := read.F == histories.Txn && v.KeysHaveLeaders // on a key that the node never led
		if !knowsStaleReads || mayBeStaleElsewhere {
			v.LeaderBasis = new(v.BasisOfLeaders())
			v.LeaderBasis.Unmeasured = timeline.OpenReads.DescribeUnverifiedRead(read)
			if !knowsStaleReads && v.Levels[OrderedLag] == Violated {
				v.LeaderBasis.Unmeasured.Remedy = "fix the divergence first, since it hides which reads were stale"
			}
			return
		}
	}
	v.addVerification(verdicts.AboutStaleLeader, refusal)
}

// verifyOverlaps makes every limit undecided that is shorter than the verifier's own bound on overlaps.
func (v *draft) verifyOverlaps(h *histories.History, oldLeaders *verify.OldLeaders, timeline *leaders.Timeline, knowsStaleReads bool) {
	found := v.LeaderFindings()
	longest, refusal := oldLeaders.LongestOverlap(v.namedBelow(found.Excluded))
	exceedsClaim := longest.Length > timetext.FromMS(found.ClaimedOverlapMS())
	if exceedsClaim {
		v.LateAnswer = timeline.OpenReads.DescribeUnverifiedOverlap(&h.Operations[longest.Answer], longest.Length)
	}
	// Without an order, fresh reads may count as stale. And the checks cannot have asked whether a leader stopped after an
	// answer that only the verifier counts. A refusal is then no bug, and the limit is undecided for lack of a certificate.
	if refusal == nil || (knowsStaleReads && !exceedsClaim) {
		v.addVerification(verdicts.AboutOverlap, refusal)
	}
}

// verifyTested confirms that a read could have caught a deposed leader.
func (v *draft) verifyTested(h *histories.History, roles *verify.Leaders, timeline *leaders.Timeline) {
	cited := verify.Test{Write: -1}
	if test, _ := timeline.Failovers.FindTest(); test != nil {
		cited = verify.Test{Write: recorded.IndexOf(h, test.Write), Shown: recorded.IndexOf(h, test.Shown), Read: recorded.IndexOf(h, test.Read)}
	}
	refusal := roles.WasTested(cited)
	// A deposed leader that was caught shows by itself that the history could catch one.
	if refusal != nil && len(v.Facts.DeposedLeaders) > 0 {
		refusal = roles.WasCaught()
	}
	v.addVerification(verdicts.AboutUntested, refusal)
}

// confirmedStaleReads marks the stale reads. It returns nil if the verifier has confirmed no order of the operations.
// staleInReplay returns the result of markStaleReads.
func (v *draft) confirmedStaleReads(h *histories.History, staleInReplay func() []bool) []bool {
	if v.Levels[Linearizable] == Holds {
		return make([]bool, len(h.Operations))
	}
	return staleInReplay()
}

// markStaleReads marks the reads that are stale in the order of a replay. It returns nil if replay is nil.
func markStaleReads(h *histories.History, replay *verify.Replay) []bool {
	if replay == nil {
		return nil
	}
	isStale := make([]bool, len(h.Operations))
	for stale := range replay.StaleReads {
		isStale[stale.Read] = true
	}
	return isStale
}

// namedBelow returns, for each assumption, the limit on overlaps below which a pass names it.
func (v *draft) namedBelow(excluded []verdicts.OverlapBound) map[string]time.Duration {
	limits := map[string]time.Duration{}
	for _, bound := range excluded {
		for _, assumption := range v.Explain(bound.Assumes) {
			limits[assumption.Name] = max(limits[assumption.Name], timetext.FromMS(bound.OverlapMS))
		}
	}
	return limits
}
