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
	whole := outline(rule(p))
	var seen []string
	for _, a := range p.asks() {
		entry := a.system + " " + a.path
		if a.path == "" || (a.system != system && a.system != Every) || slices.Contains(seen, entry) {
			continue
		}
		seen = append(seen, entry)
		less := *p
		less.Require = maps.Clone(p.Require)
		less.Require[a.system] = maps.Clone(p.Require[a.system])
		delete(less.Require[a.system], a.path)
		if slices.Equal(outline(rule(&less)), whole) {
			warnings = append(warnings, fmt.Sprintf("%s: the entry for the path %s has no effect on this run", a.from, a.path))
		}
	}
	for i, a := range p.Allow {
		less := *p
		less.Allow = slices.Delete(slices.Clone(p.Allow), i, i+1)
		if (a.System == system || a.System == Every) && slices.Equal(outline(rule(&less)), whole) {
			warnings = append(warnings, fmt.Sprintf("%s: allowing %s has no effect on this run", p.place(a.Line), a.Kind))
		}
	}
	return warnings
}

// outlined is a finding without what does not matter to a pipeline. An entry that repeats a promise still has
// an effect: it stays if the promise changes.
type outlined struct {
	name     string
	answer   checker.Answer
	promised bool
}

func outline(r *Ruling) (all []outlined) {
	for i := range r.Findings {
		f := &r.Findings[i]
		all = append(all, outlined{f.Name(), f.Counts(), f.From == Promise})
	}
	return all
}
