package policy

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker"
)

// ask is a single requirement, before it is checked. An entry of a policy may hold several.
type ask struct {
	// system is empty for a flag, and path for what concerns a whole history. Both may be Every.
	system, path string
	about        checker.About
	level        checker.Level
	limit        time.Duration
	line         int
	from         string
	byWork       bool
}

// text returns what is asked, in words.
func (a ask) text() string {
	switch a.about {
	case checker.AboutLevel:
		return string(a.level)
	case checker.AboutStaleness:
		return "staleness at most " + a.limit.String()
	case checker.AboutP99Staleness:
		return "p99 staleness at most " + a.limit.String()
	case checker.AboutOutages:
		return "outage at most " + a.limit.String()
	case checker.AboutOverlap:
		return conditions[a.about].text + a.limit.String()
	case checker.AboutStaleLeader, checker.AboutDivergence, checker.AboutLostWrites, checker.AboutUntested, checker.AboutOneLeader, checker.AboutMetadata:
		return conditions[a.about].text
	case checker.AboutLog, checker.AboutRun, checker.AboutInvariant, checker.AboutReads, checker.AboutEntry:
		// No policy or flag asks for these.
	}
	return ""
}

// asks returns all that a policy requires, in the order of the file. p may be nil.
func (p *Policy) asks() (all []ask) {
	if p == nil {
		return nil
	}
	for _, system := range slices.Sorted(maps.Keys(p.Require)) {
		for _, path := range slices.Sorted(maps.Keys(p.Require[system])) {
			all = append(all, p.asksOfEntry(system, path)...)
		}
	}
	for _, system := range slices.Sorted(maps.Keys(p.MaxOutage)) {
		all = append(all, p.askOfLimit(system, checker.AboutOutages, p.MaxOutage[system]))
	}
	for _, system := range slices.Sorted(maps.Keys(p.MaxOverlap)) {
		all = append(all, p.askOfLimit(system, checker.AboutOverlap, p.MaxOverlap[system]))
	}
	for _, c := range p.FailOn {
		all = append(all, p.askOfLimit(c.System, c.About, Limit{Line: c.Line}))
	}
	slices.SortStableFunc(all, func(a, b ask) int { return cmp.Compare(a.line, b.line) })
	return all
}

func (p *Policy) askOfLimit(system string, about checker.About, l Limit) ask {
	return ask{system: system, about: about, limit: l.Limit, line: l.Line, from: p.place(l.Line)}
}

// place returns the file with a line.
func (p *Policy) place(line int) string { return fmt.Sprintf("%s:%d", p.Name, line) }

// asksOfEntry returns what the entry for a system and path requires, the level first.
func (p *Policy) asksOfEntry(system, path string) (all []ask) {
	r := p.Require[system][path]
	for _, a := range []ask{
		{about: checker.AboutLevel, level: r.Level},
		{about: checker.AboutStaleness, limit: r.MaxStaleness},
		{about: checker.AboutP99Staleness, limit: r.P99Staleness},
	} {
		if a.level != "" || a.limit > 0 {
			a.system = system
			a.path = path
			a.line = r.Line
			a.from = p.place(r.Line)
			all = append(all, a)
		}
	}
	return all
}

// asksOfPath returns what a policy requires of the reads over a path, the most specific entry first.
// names are the path, and Every if such entries count.
//
// An entry with a level replaces the later ones with a level. All other entries add what is still missing:
//
//	"*": {level: linearizable, max-staleness: 1s}
//	a: ordered-lag             a has ordered lag, and no limit
//	b: {max-staleness: 5s}     b is linearizable, with its own limit
func (p *Policy) asksOfPath(system string, names ...string) (all []ask) {
	if p == nil {
		return nil
	}
	for _, s := range []string{system, Every} {
		for _, name := range names {
			if p.Require[s][name].Level != "" && has(all, checker.AboutLevel) {
				continue
			}
			for _, a := range p.asksOfEntry(s, name) {
				if !has(all, a.about) {
					all = append(all, a)
				}
			}
		}
	}
	return all
}

func has(all []ask, about checker.About) bool {
	return slices.ContainsFunc(all, func(a ask) bool { return a.about == about })
}

// asksOfWhole returns what a policy requires of a whole history of a system. A limit for that system replaces
// the one for every system, and conditions add up.
func (p *Policy) asksOfWhole(system string) []ask {
	all := slices.DeleteFunc(p.asks(), func(a ask) bool { return a.path != "" || (a.system != system && a.system != Every) })
	own := slices.DeleteFunc(slices.Clone(all), func(a ask) bool { return a.system == Every })
	return slices.DeleteFunc(all, func(a ask) bool { return a.system == Every && has(own, a.about) })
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

// asks returns what the flags require of a whole history with a verdict.
func (f Flags) asks(v *checker.Verdict) (all []ask) {
	if v.OutageLimit != nil {
		all = append(all, ask{about: checker.AboutOutages, limit: v.OutageLimit.Limit, from: "--max-outage"})
	}
	if f.MaxOverlap > 0 {
		all = append(all, ask{about: checker.AboutOverlap, limit: f.MaxOverlap, from: "--max-overlap"})
	}
	for _, about := range f.FailOn {
		if !has(all, about) {
			all = append(all, ask{about: about, from: "--fail-on"})
		}
	}
	return all
}

// demand is what is required of the reads over some paths.
type demand struct {
	// level is empty if the promise counts.
	level checker.Level
	from  string
	// besides is a level that has to hold too, or the zero ask.
	besides ask
	limits  []ask
}

// demandOf returns what is required of reads with a promise. names are as in asksOfPath.
func (j *judge) demandOf(promise checker.Level, names ...string) (d demand) {
	for i, a := range j.policy.asksOfPath(j.System, names...) {
		switch {
		case a.about != checker.AboutLevel:
			d.limits = append(d.limits, a)
		case j.Flags.Level != "":
		case i > 0 && promise.Implies(a.level): // the first entry has only limits, and so keeps the promise
			d.besides = a
		default:
			d.level = a.level
			d.from = a.from
			if i > 0 && promise != "" && !a.level.Implies(promise) {
				d.besides = ask{level: promise, from: Promise}
			}
		}
	}
	return d
}
