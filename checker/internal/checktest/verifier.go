package checktest

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// LeaderVerifier asks the verifier about the leaders of a history, whatever the checker answers. Its forged claims name
// every assumption about followers, and cite every pair of operations.
type LeaderVerifier struct {
	*verify.Leaders
	h     *histories.History
	reads verify.Reads
}

// NewLeaderVerifier returns nil if a history has no leaders, or if an operation lacks its time or node.
func NewLeaderVerifier(t *testing.T, h *histories.History) *LeaderVerifier {
	t.Helper()
	inferred := checker.WithInferredTerms(h, checker.Options{})
	model, err := catalog.Choose(inferred, nil)
	if err != nil || len(inferred.Terms()) == 0 {
		return nil
	}
	l := &LeaderVerifier{Leaders: verify.LeadersOf(h, verify.Functions{ValuesAreLeaders: model.ValuesAreLeaders}), h: h}
	l.reads.IsStale = make([]bool, len(h.Operations))
	state := prepare.NewState(inferred)
	values := state.IndexOf(inferred, model, &prepare.Options{})
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Node == 0 || op.Call == histories.UnknownTime {
			return nil
		}
		missed := values.FirstMissed(op)
		l.reads.IsStale[i] = op.Outcome == histories.Happened && missed != nil && missed.Precedes(op)
	}
	for _, answer := range state.TimelineOf(inferred, model, &prepare.Options{}).Blamer.UpToDateAnswers() {
		l.reads.UpToDate = append(l.reads.UpToDate, verify.UpToDateAnswer{Read: recorded.IndexOf(h, answer.Read), Write: recorded.IndexOf(h, answer.Write)})
	}
	return l
}

// ConfirmNoStaleLeader returns the verifier's objection to the pass of v, or nil if it has none or v does not pass.
func (l *LeaderVerifier) ConfirmNoStaleLeader(v *verdicts.Verdict) error {
	answer, _, _ := v.JudgeLeaders(verdicts.AboutStaleLeader, 0)
	if answer != verdicts.Holds || v.Levels[verdicts.Linearizable] == verdicts.Holds {
		return nil
	}
	_, err := l.Judge(l.reads).NoStaleLeader()
	return err
}

func (l *LeaderVerifier) forge() *verify.OldLeaders {
	return l.Judge(verify.Reads{IsStale: l.reads.IsStale, UpToDate: l.allPairs()})
}

// CanForgeNoStaleLeader reports whether the verifier accepts a forged pass of stale-leader.
func (l *LeaderVerifier) CanForgeNoStaleLeader() bool {
	_, err := l.forge().NoStaleLeader()
	return err == nil
}

// CanForgeOverlap reports whether the verifier accepts a forged pass of a limit on overlaps.
func (l *LeaderVerifier) CanForgeOverlap(limit time.Duration) bool {
	named := map[string]time.Duration{"returns-following": math.MaxInt64, "up-to-date-follows": math.MaxInt64, "rightful-writes": math.MaxInt64}
	longest, err := l.forge().LongestOverlap(named)
	return err == nil && longest.Length <= limit
}

// CanForgeTest reports whether the verifier accepts any acknowledged write and any read for the condition untested.
func (l *LeaderVerifier) CanForgeTest() bool {
	return slices.ContainsFunc(l.allPairs(), func(pair verify.UpToDateAnswer) bool {
		return l.WasTested(verify.Test{Write: pair.Write, Shown: pair.Write, Read: pair.Read}) == nil
	})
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
