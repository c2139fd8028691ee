package policy

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file turns a policy file and the command line's flags into lists of single requirements, and
// decides which of them apply to a history. Some apply to the whole history. Others apply to the
// reads over one path, which is a way to read from the system, such as ZooKeeper's "sync". A path's
// promise is the consistency level that the system itself claims for it, and is required unless
// something replaces it.

// requirement is a single thing that is required, before it is checked. One entry of a policy may
// give several, such as a level and a limit on staleness.
type requirement struct {
	// system is empty if a flag made the requirement, and path is empty if it concerns the whole
	// history. Both may be Every, the wildcard "*".
	system, path string
	about        verdicts.About // the kind of requirement
	level        verdicts.Level
	limit        time.Duration
	line         int    // in the policy file
	source       string // for reports, such as "stalemate.yaml:12" or "--fail-on"
	byWork       bool   // see Flags.ByWork
}

// text describes the requirement for reports, as in "staleness at most 1s".
func (req requirement) text() string {
	switch req.about {
	case verdicts.AboutLevel:
		return string(req.level)
	case verdicts.AboutStaleness:
		return "staleness at most " + req.limit.String()
	case verdicts.AboutP99Staleness:
		return "p99 staleness at most " + req.limit.String()
	case verdicts.AboutOutages:
		return "outage at most " + req.limit.String()
	case verdicts.AboutOverlap:
		return conditions[req.about].text + req.limit.String()
	case verdicts.AboutStaleLeader, verdicts.AboutDivergence, verdicts.AboutLostWrites, verdicts.AboutUntested, verdicts.AboutOneLeader, verdicts.AboutMetadata,
		verdicts.AboutLastingLag:
		return conditions[req.about].text
	case verdicts.AboutLog, verdicts.AboutRun, verdicts.AboutInvariant, verdicts.AboutReads, verdicts.AboutEntry:
		// No policy or flag asks for these.
	}
	return ""
}

// requirements returns everything that the policy requires, in the order of the file. p may be nil.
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
		all = append(all, p.limitRequirement(system, verdicts.AboutOutages, p.MaxOutage[system]))
	}
	for _, system := range slices.Sorted(maps.Keys(p.MaxOverlap)) {
		all = append(all, p.limitRequirement(system, verdicts.AboutOverlap, p.MaxOverlap[system]))
	}
	for _, c := range p.FailOn {
		all = append(all, p.limitRequirement(c.System, c.About, Limit{Line: c.Line}))
	}
	slices.SortStableFunc(all, func(a, b requirement) int { return cmp.Compare(a.line, b.line) })
	return all
}

func (p *Policy) limitRequirement(system string, about verdicts.About, l Limit) requirement {
	return requirement{system: system, about: about, limit: l.Limit, line: l.Line, source: p.location(l.Line)}
}

// location returns a line of the policy file in the form "stalemate.yaml:12".
func (p *Policy) location(line int) string { return fmt.Sprintf("%s:%d", p.Name, line) }

// entryRequirements returns the requirements in the policy's entry for exactly this system and
// path. The level comes first.
func (p *Policy) entryRequirements(system, path string) (all []requirement) {
	r := p.Require[system][path]
	for _, req := range []requirement{
		{about: verdicts.AboutLevel, level: r.Level},
		{about: verdicts.AboutStaleness, limit: r.MaxStaleness},
		{about: verdicts.AboutP99Staleness, limit: r.P99Staleness},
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

// pathRequirements returns what the policy requires of the reads over one path. names has the path,
// followed by Every if the entries for "*" apply too. Several entries may match:
//
//	"*": {level: linearizable, max-staleness: 1s}
//	get: ordered-lag            # "get" needs only ordered lag, and has no limit
//	sync: {max-staleness: 5s}   # "sync" must be linearizable, with its own limit of 5s
//
// The entries are applied from the most specific to the least specific, and the result has that order.
// Each entry adds only the kinds of requirements that are still missing. Once there is a level, any
// further entry with a level is skipped together with its limits. That is why "get" has no limit.
func (p *Policy) pathRequirements(system string, names ...string) (all []requirement) {
	if p == nil {
		return nil
	}
	for _, s := range []string{system, Every} {
		for _, name := range names {
			if p.Require[s][name].Level != "" && hasRequirement(all, verdicts.AboutLevel) {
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

func hasRequirement(all []requirement, about verdicts.About) bool {
	return slices.ContainsFunc(all, func(req requirement) bool { return req.about == about })
}

// historyRequirements returns what the policy requires of a system's whole history, as opposed to
// single paths. A limit for that system replaces the same kind of limit for "*". Different
// conditions add up.
func (p *Policy) historyRequirements(system string) []requirement {
	all := slices.DeleteFunc(p.requirements(), func(req requirement) bool { return req.path != "" || (req.system != system && req.system != Every) })
	systemSpecific := slices.DeleteFunc(slices.Clone(all), func(req requirement) bool { return req.system == Every })
	return slices.DeleteFunc(all, func(req requirement) bool { return req.system == Every && hasRequirement(systemSpecific, req.about) })
}

// Flags are the requirements from the command line. Except for Level, they apply in addition to
// the policy or the system's promises.
type Flags struct {
	// Level and MaxStaleness are the values with which the history was checked, if flags set them.
	// Level replaces all levels in the policy.
	Level        verdicts.Level
	MaxStaleness time.Duration
	// MaxOverlap, if positive, limits how long the old and the new leader may both act in any
	// failover.
	MaxOverlap time.Duration
	// FailOn lists the conditions that fail a history. Each is one of [Conditions].
	FailOn []verdicts.About
	// Allow has the known weaknesses that --allow accepts.
	Allow []Allowance
	// ByWork applies to tests of an application's leader election. If it is set, requirements on
	// overlaps count only the time in which both leaders did work.
	ByWork bool
}

// pathRequirements is like Policy.pathRequirements, with the flags applied. --require acts as the entry
// for every path would, and replaces all levels of the policy.
func (j *judge) pathRequirements(names ...string) []requirement {
	all := j.policy.pathRequirements(j.System, names...)
	if j.Flags.Level == "" {
		return all
	}
	all = slices.DeleteFunc(all, func(req requirement) bool { return req.about == verdicts.AboutLevel })
	if !slices.Contains(names, Every) {
		return all
	}
	return slices.Insert(all, 0, requirement{path: Every, about: verdicts.AboutLevel, level: j.Flags.Level, source: "--require"})
}

// stalenessLimit returns the requirement that --max-staleness makes.
func (f Flags) stalenessLimit() requirement {
	return requirement{about: verdicts.AboutStaleness, limit: f.MaxStaleness, source: "--max-staleness"}
}

// requirements returns what the flags require of the whole history. The value of --max-outage is
// taken from the verdict v.
func (f Flags) requirements(v *verdicts.Verdict) (all []requirement) {
	if v.OutageLimit != nil {
		all = append(all, requirement{about: verdicts.AboutOutages, limit: v.OutageLimit.Limit, source: "--max-outage"})
	}
	if f.MaxOverlap > 0 {
		all = append(all, requirement{about: verdicts.AboutOverlap, limit: f.MaxOverlap, source: "--max-overlap"})
	}
	for _, about := range f.FailOn {
		if !hasRequirement(all, about) {
			all = append(all, requirement{about: about, source: "--fail-on"})
		}
	}
	return all
}

// readRequirements is everything that is required of the reads over one or more paths.
type readRequirements struct {
	// level is the level that the policy requires. It is empty if the promise applies.
	level  verdicts.Level
	source string
	// extraLevel is a second level that must hold too. It is the zero value if there is none.
	extraLevel requirement
	limits     []requirement
}

// readRequirementsFor combines the policy with the level that a path promises. names is as in
// pathRequirements.
//
// The most specific entry for the path decides what becomes of the promise. If that entry sets a
// level, the level replaces the promise. If that entry only sets a limit, the promise stays. Suppose
// that the paths "get" and "sync" both promise linearizability:
//
//	"*": ordered-lag
//	sync: {max-staleness: 5s}
//
// The entry for "*" is the only one that matches "get", so "get" needs only ordered lag. "sync" has
// an entry of its own without a level. So "sync" must keep its promise, its limit, and also the
// level from "*".
func (j *judge) readRequirementsFor(promise verdicts.Level, names ...string) (required readRequirements) {
	for i, req := range j.pathRequirements(names...) {
		// An entry's level comes before its limits, so a level at a later index is from a less
		// specific entry.
		isLessSpecific := i > 0
		switch {
		case req.about != verdicts.AboutLevel:
			required.limits = append(required.limits, req)
		case isLessSpecific && promise.Implies(req.level): // the promise is at least as strong, and stays the main level
			required.extraLevel = req
		default: // the policy's level becomes the main level
			required.level = req.level
			required.source = req.source
			if isLessSpecific && promise != "" && !req.level.Implies(promise) { // neither implies the other, so check both
				required.extraLevel = requirement{level: promise, source: Promise}
			}
		}
	}
	return required
}
