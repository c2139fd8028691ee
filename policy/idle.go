package policy

import (
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
)

// Idle describes the entries under require and allow that have no effect on a history of a system. Without
// any one of them, the same would be required, with the same answers. rule judges the history.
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

// findingSummary is a finding without what does not matter to a pipeline. An entry that repeats a promise still has
// an effect: it stays if the promise changes.
type findingSummary struct {
	name     string
	answer   checker.Answer
	promised bool
}

func summarizeFindings(r *Ruling) (all []findingSummary) {
	for i := range r.Findings {
		f := &r.Findings[i]
		all = append(all, findingSummary{f.Name(), f.Counts(), f.From == Promise})
	}
	return all
}
