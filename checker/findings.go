package checker

import (
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// findings is what the checks of a model found about the reads of one read path. Checks do not set
// the result of a verdict themselves. They hand their findings to conclude, so that the rules for
// passing and failing are in one place.
type findings struct {
	// evidence is the unfinished verdict. It has the promised level, the answer for each level, the
	// anomalies, the counts and the warnings, but no class, overall answer, reason or doubts.
	evidence *Verdict
	// describe returns the reason for the verdict. It is called once the class and the answer are
	// set.
	describe func(*Verdict) string
	// hitSearchLimit is set if a search ran out of steps, time or memory.
	hitSearchLimit bool
	// hasNoClients is set if no client has two operations. A level about the order of each client's
	// operations then cannot be violated, so a pass would mean nothing.
	hasNoClients bool
	// bound is whether reads stayed within Options.MaxStaleness. It is "" if there is no such limit.
	bound Answer
	// ignoringAllowed is set if the user accepts some anomalies (Options.Allowed) that the levels
	// in evidence still count. It then decides the overall answer.
	ignoringAllowed *findingsIgnoringAllowed
}

// findingsIgnoringAllowed says whether the promised level holds if the accepted anomalies are
// ignored.
type findingsIgnoringAllowed struct {
	promise Answer
	// bound is like findings.bound, but is also "" if the user accepts reads that are too stale.
	bound Answer
	// reason replaces the reason of the verdict, unless it is "".
	reason string
}

// newEvidence returns the evidence of a check that has found nothing yet.
func newEvidence(model string, promise Level, engine Engine) *Verdict {
	return &Verdict{
		Format: Format, Promise: promise, Model: model, Engine: engine, Levels: map[Level]Answer{None: Holds},
		Anomalies: []Anomaly{}, AnomalyCounts: map[Kind]int{}, Warnings: []string{},
	}
}

// breaksAnyLevel reports whether the evidence shows any level to be violated.
func (v *Verdict) breaksAnyLevel() bool {
	return slices.Contains(slices.Collect(maps.Values(v.Levels)), Violated)
}

// safely runs a step that a verdict does not depend on: a bug in an explanation or a
// proof must not cost the answer. It returns what went wrong, if anything.
func safely(do func()) (failed string) {
	defer func() {
		if bug := recover(); bug != nil {
			failed = fmt.Sprintf("internal error: %v; please report this history", bug)
		}
	}()
	do()
	return ""
}

// count fills in how much was checked.
func (j *judgement) count(v *Verdict) {
	for _, op := range j.view.Operations {
		switch {
		case op.Outcome == histories.Failed, op.F == histories.Read && op.Outcome != histories.Happened:
			continue
		case op.F == histories.Read:
			v.Reads++
		case op.Outcome == histories.Unknown:
			v.Unknown++
		}
		v.Operations++
	}
}

// reportInternalError records a panic that safely has caught.
func (v *Verdict) reportInternalError(text string) {
	v.hasInternalError = true
	v.Warn(CodeInternalError, text)
}

// hasAllStaleReads reports whether the verdict is sure to know every stale read.
//
// Staleness is measured along one order of the writes. In a split brain, a key has two branches of
// writes, one under each leader. The measurement follows one branch, and so may overlook stale
// reads on the other.
func (v *Verdict) hasAllStaleReads(d *descriptor) bool {
	switch {
	case v.Levels[Linearizable] == Holds: // no read was stale
		return true
	case !v.Measured: // staleness was not measured at all
		return false
	case v.Levels[OrderedLag] != Violated: // nothing shows a second branch
		return true
	}
	// The history diverges. For registers, the kinds of its anomalies can still rule out a second
	// branch.
	return d.hasRegistersAsKeys() && !slices.ContainsFunc(slices.Collect(maps.Keys(v.AnomalyCounts)), mayShowTwoBranches)
}

// mayShowTwoBranches reports whether an anomaly of registers may mean that a key's versions have split. The other kinds are
// about what one node or client saw, and when.
func mayShowTwoBranches(kind Kind) bool {
	isAboutObserver := []Kind{KindStale, KindTooStale, KindNotLinearizable, KindStuck, KindFork, KindRegress}
	return !slices.Contains(isAboutObserver, kind) && !slices.Contains(sessionGuarantees, Level(kind))
}
