package checker

import (
	"math"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file hands the claims about outages and leaders to the verifier. The user's limits are not known yet, so each
// claim is the verdict's own bound, and every limit that holds is at least as long.

// noLimit is longer than any overlap.
const noLimit = time.Duration(math.MaxInt64)

// hasUsualFunctions reports whether the reads and writes of a model are what their names say.
func hasUsualFunctions(d *catalog.Descriptor) bool { return !d.ValuesAreLeaders && !d.IsUserDefined }

// verifyOutages confirms v.LongestOutage.MostMS.
func (v *draft) verifyOutages(h *histories.History, d *catalog.Descriptor) {
	if v.LongestOutage == nil || !hasUsualFunctions(d) {
		return
	}
	if attempts, isCovered := verify.AttemptsOf(h); isCovered {
		v.addVerification(verdicts.AboutOutages, attempts.NoOutageLongerThan(timetext.FromMS(v.LongestOutage.MostMS)))
	}
}

// verifyLeaders confirms the conditions on leaders that hold, or would hold with some limit. stale-leader is
// confirmed only if the verifier knows all stale reads, and each names its node. replay may be nil.
func (v *draft) verifyLeaders(_, h *histories.History, d *catalog.Descriptor, o *Options, state prepare.State, replay *verify.Replay) {
	if !v.NamesLeaders() || v.LongestOutage == nil || v.Facts.HasInternalError || !hasUsualFunctions(d) {
		return
	}
	roles, isCovered := verify.LeadersOf(h)
	if !isCovered {
		return
	}
	timeline := state.TimelineOf(h, d, o)
	found := v.LeaderFindings()

	// A deposed leader that was caught shows by itself that the history could catch one.
	if found.Tested().Answer == Holds && len(found.Deposed) == 0 {
		var cited verify.Test
		if test, _ := timeline.Failovers.FindTest(); test != nil {
			cited = verify.Test{Takeover: test.Takeover, Write: recorded.IndexOf(h, test.Write), Shown: recorded.IndexOf(h, test.Shown), Read: recorded.IndexOf(h, test.Read)}
		}
		v.addVerification(verdicts.AboutUntested, roles.WasTested(cited))
	}

	var upToDate []verify.UpToDateAnswer
	for _, answer := range timeline.Blamer.UpToDateAnswers() {
		upToDate = append(upToDate, verify.UpToDateAnswer{Read: recorded.IndexOf(h, answer.Read), Write: recorded.IndexOf(h, answer.Write)})
	}
	hasAllStaleReads := replay != nil || v.Levels[Linearizable] == Holds
	var stale []verify.StaleRead
	if replay != nil {
		stale = slices.Collect(replay.StaleReads)
	}
	lacksNode := func(s verify.StaleRead) bool { return h.Operations[s.Read].Node == 0 }
	oldLeaders := roles.Replaced(stale, upToDate)
	if answer := found.NoStaleLeader(); answer.Answer == Holds && hasAllStaleReads && !slices.ContainsFunc(stale, lacksNode) {
		v.addVerification(verdicts.AboutStaleLeader, oldLeaders.NoStaleLeader(v.namesOf(answer.Assumes)))
	}
	if found.OverlapWithin(noLimit).Answer == Holds {
		claim := verify.OverlapClaim{Longest: timetext.FromMS(found.ClaimedOverlapMS()), NamedBelow: map[string]time.Duration{}}
		for _, excluded := range found.Excluded {
			for _, name := range v.namesOf(excluded.Assumes) {
				claim.NamedBelow[name] = max(claim.NamedBelow[name], timetext.FromMS(excluded.OverlapMS))
			}
		}
		v.addVerification(verdicts.AboutOverlap, oldLeaders.OverlapsWithin(claim))
	}
}

func (v *draft) namesOf(set verdicts.Assumptions) []string {
	return xslices.ConvertAll(v.Explain(set), func(a verdicts.Assumption) string { return a.Name })
}
