package checktest

import (
	"math"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// LeaderVerifier asks the verifier about the leaders of a history, whatever the checker answers. Its forged claims name
// every assumption, and cite every pair of operations.
type LeaderVerifier struct {
	*verify.Leaders
	h        *histories.History
	stale    []verify.StaleRead
	upToDate []verify.UpToDateAnswer
}

var clearingAssumptions = []string{"returns-following", "up-to-date-follows", "rightful-writes"}

// NewLeaderVerifier returns nil if the verifier does not cover a history, or if an operation lacks its time or node.
func NewLeaderVerifier(t *testing.T, h *histories.History) *LeaderVerifier {
	t.Helper()
	h = checker.WithInferredTerms(h, checker.Options{})
	model, err := catalog.Choose(h, nil)
	roles, isCovered := verify.LeadersOf(h)
	if err != nil || !isCovered || len(h.Terms()) == 0 {
		return nil
	}
	l := &LeaderVerifier{Leaders: roles, h: h}
	state := prepare.NewState(h)
	values := state.IndexOf(h, model, &prepare.Options{})
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Node == 0 || op.Call == histories.UnknownTime {
			return nil
		}
		if missed := values.FirstMissed(op); op.Outcome == histories.Happened && missed != nil && missed.Precedes(op) {
			l.stale = append(l.stale, verify.StaleRead{Read: int32(i), Missed: recorded.IndexOf(h, missed)})
		}
	}
	for _, answer := range state.TimelineOf(h, model, &prepare.Options{}).Blamer.UpToDateAnswers() {
		l.upToDate = append(l.upToDate, verify.UpToDateAnswer{Read: recorded.IndexOf(h, answer.Read), Write: recorded.IndexOf(h, answer.Write)})
	}
	return l
}

// ConfirmNoStaleLeader returns the verifier's objection to the pass of v, or nil if it has none or v does not pass.
func (l *LeaderVerifier) ConfirmNoStaleLeader(v *verdicts.Verdict) error {
	answer, _, assumes := v.JudgeLeaders(verdicts.AboutStaleLeader, 0)
	if answer != verdicts.Holds || v.Levels[verdicts.Linearizable] == verdicts.Holds {
		return nil
	}
	named := xslices.ConvertAll(v.Explain(assumes), func(a verdicts.Assumption) string { return a.Name })
	return l.Replaced(l.stale, l.upToDate).NoStaleLeader(named)
}

// ForgeNoStaleLeader returns the verifier's answer to a forged pass of stale-leader.
func (l *LeaderVerifier) ForgeNoStaleLeader() error {
	return l.Replaced(l.stale, l.allPairs()).NoStaleLeader(clearingAssumptions)
}

// ForgeOverlap returns the verifier's answer to a forged pass of a limit on overlaps.
func (l *LeaderVerifier) ForgeOverlap(limit time.Duration) error {
	claim := verify.OverlapClaim{Longest: limit, NamedBelow: map[string]time.Duration{}}
	for _, name := range clearingAssumptions {
		claim.NamedBelow[name] = math.MaxInt64
	}
	return l.Replaced(l.stale, l.allPairs()).OverlapsWithin(claim)
}

// CanForgeTest reports whether the verifier accepts any acknowledged write and any read for the condition untested.
func (l *LeaderVerifier) CanForgeTest() bool {
	pairs := l.allPairs()
	for _, term := range l.h.Terms() {
		for _, pair := range pairs {
			if l.WasTested(verify.Test{Takeover: term.Began.Position, Write: pair.Write, Shown: pair.Write, Read: pair.Read}) == nil {
				return true
			}
		}
	}
	return false
}

func (l *LeaderVerifier) allPairs() (pairs []verify.UpToDateAnswer) {
	for read := range int32(len(l.h.Operations)) {
		for write := range int32(len(l.h.Operations)) {
			pairs = append(pairs, verify.UpToDateAnswer{Read: read, Write: write})
		}
	}
	return pairs
}

// Refusals returns what the verifier said about the claims of a verdict that it did not confirm.
func Refusals(v *verdicts.Verdict) (refusals []string) {
	for _, verification := range v.Facts.Verifications {
		if verification.Refusal != "" {
			refusals = append(refusals, string(verification.About)+": "+verification.Refusal)
		}
	}
	return refusals
}
