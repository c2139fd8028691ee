package policy

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker"
)

// requirement is a single requirement, before it is checked. An entry of a policy may hold several.
type requirement struct {
	// system is empty for a flag, and path for what concerns a whole history. Both may be Every.
	system, path string
	about        checker.About
	level        checker.Level
	limit        time.Duration
	line         int
	source       string
	byWork       bool
}

// text returns what is asked, in words.
func (req requirement) text() string {
	switch req.about {
	case checker.AboutLevel:
		return string(req.level)
	case checker.AboutStaleness:
		return "staleness at most " + req.limit.String()
	case checker.AboutP99Staleness:
		return "p99 staleness at most " + req.limit.String()
	case checker.AboutOutages:
		return "outage at most " + req.limit.String()
	case checker.AboutOverlap:
		return conditions[req.about].text + req.limit.String()
	case checker.AboutStaleLeader, checker.AboutDivergence, checker.AboutLostWrites, checker.AboutUntested, checker.AboutOneLeader, checker.AboutMetadata:
		return conditions[req.about].text
	case checker.AboutLog, checker.AboutRun, checker.AboutInvariant, checker.AboutReads, checker.AboutEntry:
		// No policy or flag asks for these.
	}
	return ""
}

// requirements returns all that a policy requires, in the order of the file. p may be nil.
func (p *Policy) requirements() (all []requirement) {
	if p == nil {
		return nil
	}
	for _, system := range slices.Sorted(maps.Keys(p.Require)) {
		for _, path := range slices.Sorted(maps.Keys(p.Require[system])) {
			all = append(all, p.entryRequirements(system, path)...)
		}
	}
	for _, system := range slices.Sorted(maps.Keys(p.MaxOutage)) {
		all = append(all, p.limitRequirement(system, checker.AboutOutages, p.MaxOutage[system]))
	}
	for _, system := range slices.Sorted(maps.Keys(p.MaxOverlap)) {
		all = append(all, p.limitRequirement(system, checker.AboutOverlap, p.MaxOverlap[system]))
	}
	for _, c := range p.FailOn {
		all = append(all, p.limitRequirement(c.System, c.About, Limit{Line: c.Line}))
	}
	slices.SortStableFunc(all, func(a, b requirement) int { return cmp.Compare(a.line, b.line) })
	return all
}

func (p *Policy) limitRequirement(system string, about checker.About, l Limit) requirement {
	return requirement{system: system, about: about, limit: l.Limit, line: l.Line, source: p.location(l.Line)}
}

// location returns the file with a line.
func (p *Policy) location(line int) string { return fmt.Sprintf("%s:%d", p.Name, line) }

// entryRequirements returns what the entry for a system and path requires, the level first.
func (p *Policy) entryRequirements(system, path string) (all []requirement) {
	r := p.Require[system][path]
	for _, req := range []requirement{
		{about: checker.AboutLevel, level: r.Level},
		{about: checker.AboutStaleness, limit: r.MaxStaleness},
		{about: checker.AboutP99Staleness, limit: r.P99Staleness},
	} {
		if req.level != "" || req.limit > 0 {
			req.system = system
			req.path = path
			req.line = r.Line
			req.source = p.location(r.Line)
			all = append(all, req)
		}
	}
	return all
}

// pathRequirements returns what a policy requires of the reads over a path, the most specific entry first.
// names are the path, and Every if such entries count.
//
// An entry with a level replaces the later ones with a level. All other entries add what is still missing:
//
//	"*": {level: linearizable, max-staleness: 1s}
//	a: ordered-lag             a has ordered lag, and no limit
//	b: {max-staleness: 5s}     b is linearizable, with its own limit
func (p *Policy) pathRequirements(system string, names ...string) (all []requirement) {
	if p == nil {
		return nil
	}
	for _, s := range []string{system, Every} {
		for _, name := range names {
			if p.Require[s][name].Level != "" && hasRequirement(all, checker.AboutLevel) {
				continue
			}
			for _, req := range p.entryRequirements(s, name) {
				if !hasRequirement(all, req.about) {
					all = append(all, req)
				}
			}
		}
	}
	return all
}

func hasRequirement(all []requirement, about checker.About) bool {
	return slices.ContainsFunc(all, func(req requirement) bool { return req.about == about })
}

// historyRequirements returns what a policy requires of a whole history of a system. A limit for that system replaces
// the one for every system, and conditions add up.
func (p *Policy) historyRequirements(system string) []requirement {
	all := slices.DeleteFunc(p.requirements(), func(req requirement) bool { return req.path != "" || (req.system != system && req.system != Every) })
	systemSpecific := slices.DeleteFunc(slices.Clone(all), func(req requirement) bool { return req.system == Every })
	return slices.DeleteFunc(all, func(req requirement) bool { return req.system == Every && hasRequirement(systemSpecific, req.about) })
}

// Flags are what a command line requires besides the policy or the promises.
type Flags struct {
	// Level and MaxStaleness are those with which the history was checked, if a flag set them. The level
	// replaces those of the policy.
	Level        checker.Level
	MaxStaleness time.Duration
	// MaxOverlap, if positive, limits the overlap of every failover.
	MaxOverlap time.Duration
	// FailOn has some of the Conditions.
	FailOn []checker.About
	// ByWork makes all requirements on the overlaps of an election count only double work.
	ByWork bool
}

// requirements returns what the flags require of a whole history with a verdict.
func (f Flags) requirements(v *checker.Verdict) (all []requirement) {
	if v.OutageLimit != nil {
		all = append(all, requirement{about: checker.AboutOutages, limit: v.OutageLimit.Limit, source: "--max-outage"})
	}
	if f.MaxOverlap > 0 {
		all = append(all, requirement{about: checker.AboutOverlap, limit: f.MaxOverlap, source: "--max-overlap"})
	}
	for _, about := range f.FailOn {
		if !hasRequirement(all, about) {
			all = append(all, requirement{about: about, source: "--fail-on"})
		}
	}
	return all
}

// readRequirements is what is required of the reads over some paths.
type readRequirements struct {
	// level is empty if the promise counts.
	level  checker.Level
	source string
	// extraLevel is a level that has to hold too, or the zero ask.
	extraLevel requirement
	limits     []requirement
}

// readRequirementsFor returns what is required of reads with a promise. names are as in asksOfPath.
func (j *judge) readRequirementsFor(promise checker.Level, names ...string) (required readRequirements) {
	for i, req := range j.policy.pathRequirements(j.System, names...) {
		switch {
		case req.about != checker.AboutLevel:
			required.limits = append(required.limits, req)
		case j.Flags.Level != "":
		case i > 0 && promise.Implies(req.level): // the first entry has only limits, and so keeps the promise
			required.extraLevel = req
		default:
			required.level = req.level
			required.source = req.source
			if i > 0 && promise != "" && !req.level.Implies(promise) {
				required.extraLevel = requirement{level: promise, source: Promise}
			}
		}
	}
	return required
}
