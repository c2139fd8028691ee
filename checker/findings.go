package checker

import (
	"maps"
	"slices"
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
