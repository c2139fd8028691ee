package policy

import (
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Idle returns a warning for each entry under require or allow that has no effect on one history of
// the given system. Such an entry may be a mistake, or no longer needed. rule must judge that
// history by the policy that it is given.
//
// Idle removes one entry at a time, and judges the history again. The entry has no effect if the
// same requirements are checked, with the same answers.
func (p *Policy) Idle(system string, rule func(*Policy) *Ruling) (warnings []string) {
	baseline := summarizeFindings(rule(p))
	var seen []string
	for _, req := range p.requirements() {
		entry := req.system + " " + req.path
		if req.path == "" || (req.system != system && req.system != Every) || slices.Contains(seen, entry) {
			continue
		}
		seen = append(seen, entry)
		reduced := *p
		reduced.Require = maps.Clone(p.Require)
		reduced.Require[req.system] = maps.Clone(p.Require[req.system])
		delete(reduced.Require[req.system], req.path)
		if slices.Equal(summarizeFindings(rule(&reduced)), baseline) {
			warnings = append(warnings, fmt.Sprintf("%s: the entry for the path %s has no effect on this run", req.source, req.path))
		}
	}
	for i, a := range p.Allow {
		reduced := *p
		reduced.Allow = slices.Delete(slices.Clone(p.Allow), i, i+1)
		if (a.System == system || a.System == Every) && slices.Equal(summarizeFindings(rule(&reduced)), baseline) {
			warnings = append(warnings, fmt.Sprintf("%s: allowing %s has no effect on this run", p.location(a.Line), a.Kind))
		}
	}
	return warnings
}

// findingSummary is the part of a finding that Idle compares. It includes whether the requirement
// comes from the system's own promise. So an entry that only repeats a promise counts as having an
// effect: it would still apply if the promise changed.
type findingSummary struct {
	name     string
	answer   verdicts.Answer
	promised bool
}

func summarizeFindings(r *Ruling) (all []findingSummary) {
	for i := range r.Findings {
		f := &r.Findings[i]
		all = append(all, findingSummary{f.Name(), f.Counts(), f.From == Promise})
	}
	return all
}
