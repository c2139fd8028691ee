package checker

import (
	"maps"
	"slices"
)

// findings are what the judge of a model found about the reads of one path. Only conclude turns
// them into an answer.
type findings struct {
	// evidence has the promise, the answer for each level, the anomalies, the numbers and the
	// warnings. It has no class, answer, reason or doubts yet.
	evidence *Verdict
	// describe puts the evidence into one sentence, once its class and answer are set.
	describe func(*Verdict) string
	// hitSearchLimit is set if a search ran out of steps, time or memory.
	hitSearchLimit bool
	// hasNoClients is set if no client has two operations, so that no check of their order could fail.
	hasNoClients bool
	// bound is whether reads stayed within Options.MaxStaleness. It is "" if there is no such limit.
	bound Answer
	// ignoringAllowed is set if Options.Allowed has anomalies that the levels of the evidence still count.
	ignoringAllowed *findingsIgnoringAllowed
}

// findingsIgnoringAllowed say whether a promise holds apart from the allowed anomalies.
type findingsIgnoringAllowed struct {
	promise Answer
	// bound is as in findings. It is also "" if reads may be too stale.
	bound Answer
	// reason replaces that of the verdict, unless it is "".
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
