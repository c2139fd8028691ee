package policy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
)

// Recheck checks the history of a verdict again, with these values for Paths, Promise and
// Allowed in its checker.Options. A policy may ask what the verdict does not say: whether
// some paths hold together, or whether a level holds apart from allowed anomalies.
type Recheck func(paths []string, level checker.Level, allowed []checker.Kind) (*checker.Verdict, error)

// part is the reads of one path, or of several as one history.
type part struct {
	name  string   // in findings
	paths []string // nil if the reads have no paths
	// seen is the verdict on what the clients saw, logged the one with the system's own log,
	// or nil.
	seen, logged *checker.Verdict
	required     demand
	// allowedAs lists the path names whose allowances apply.
	allowedAs []string
	// answer is the answer for the level, and excused whether it took an allowance.
	answer  checker.Answer
	excused bool
}

// level returns the level that the part must keep.
func (p *part) level() checker.Level { return cmp.Or(p.required.level, p.seen.Promise) }

// partsOf returns the parts of a verdict: each path alone, and several together or nil.
func partsOf(v *checker.Verdict) (alone []*part, together *part) {
	logged := &checker.Verdict{}
	if v.WithLog != nil && v.WithLog.Judgement != nil {
		logged = v.WithLog.Judgement
	}
	for _, name := range paths(v) {
		p := &part{name: name, seen: of(v, name), logged: logged.Paths[name]}
		p.paths = p.seen.ReadPaths
		switch {
		case len(v.Paths) < 2 && len(logged.Paths) == 0 && logged.Levels != nil:
			p.logged = logged
		case len(v.Paths) < 2:
		case name == checker.Together:
			together = p
			continue
		default:
			p.paths = []string{name}
		}
		alone = append(alone, p)
	}
	if t := logged.Paths[checker.Together]; together == nil && t != nil && t.Kept == checker.Violated {
		together = &part{name: checker.Together, paths: t.ReadPaths, seen: t, logged: t}
	}
	if together != nil && together.paths == nil {
		together.paths = pathsIn(alone)
	}
	return alone, together
}

// pathsIn returns the sorted paths of some parts.
func pathsIn(parts []*part) (all []string) {
	for _, p := range parts {
		all = append(all, p.paths...)
	}
	slices.Sort(all)
	return all
}

// includes reports whether all has each of some.
func includes(all, some []string) bool {
	if !slices.IsSorted(all) {
		all = slices.Sorted(slices.Values(all))
	}
	return !slices.ContainsFunc(some, func(s string) bool { _, found := slices.BinarySearch(all, s); return !found })
}

// parts judges each path of a verdict, and then the paths together.
func (j *judge) parts(v *checker.Verdict) {
	alone, together := partsOf(v)
	if len(alone) == 1 {
		if classes := j.split(alone[0]); len(classes) > 1 {
			alone, together = classes, alone[0]
			together.name = checker.Together
		}
	}
	for _, p := range alone {
		name := p.name
		if len(p.paths) > 0 {
			name = p.paths[0]
		}
		p.required = j.demandOf(p.seen.Promise, name, Every)
		p.allowedAs = []string{name}
		j.part(p)
	}
	named := j.demandOf("", checker.Together)
	if together != nil {
		members := slices.DeleteFunc(slices.Clone(alone), func(p *part) bool { return !includes(together.paths, p.paths) })
		together.required = demand{level: named.level, from: named.from}
		if named.level == "" {
			together.required = common(members)
		}
		together.allowedAs = lenders(members)
		j.part(together)
	}
	if named.level != "" {
		j.levelOfAll(v, alone, together, named)
	} else {
		j.groups(v, alone, together)
	}
	if len(named.limits) > 0 {
		j.limitsOfAll(v, alone, named.limits)
	}
}

// groups judges the paths that keep a level as one history. together may be nil.
func (j *judge) groups(v *checker.Verdict, alone []*part, together *part) {
	changed := slices.ContainsFunc(alone, func(q *part) bool { return q.excused || q.required.level != "" })
	if !changed && (together == nil || !together.excused) {
		return
	}
	for _, p := range alone {
		kept := slices.DeleteFunc(slices.Clone(alone), func(q *part) bool { return q.answer != checker.Holds || !q.level().Implies(p.level()) })
		required := demand{level: p.level(), from: p.required.from}
		j.group(v, kept, required)
		j.group(v, slices.DeleteFunc(kept, func(q *part) bool { return q.excused }), required)
	}
}

// levelOfAll judges the level of the entry together on the reads of all paths, even if there is only one.
func (j *judge) levelOfAll(v *checker.Verdict, alone []*part, together *part, named demand) {
	required := demand{level: named.level, from: named.from}
	before := len(j.ruling.Findings)
	if len(alone) > 1 {
		j.group(v, alone, required)
	} else if p := alone[0]; p.seen.Levels[named.level] != checker.Holds || (p.logged != nil && p.logged.Levels[named.level] != checker.Holds) {
		j.part(&part{name: checker.Together, paths: p.paths, seen: p.seen, logged: p.logged, required: required, allowedAs: lenders(alone)})
	}
	if together == nil && len(j.ruling.Findings) == before {
		j.add(Finding{
			Path: checker.Together, Asked: string(named.level), About: checker.AboutLevel, From: named.from, Answer: checker.Holds,
			Why: "all reads keep it", Verdict: v,
		})
	}
}

// limitsOfAll judges the limits of the entry together. A read can be staler among all reads than on its own
// path, since one on another path may have shown the newer value earlier.
func (j *judge) limitsOfAll(v *checker.Verdict, alone []*part, limits []ask) {
	var all part
	var err error
	paths := pathsIn(alone)
	if i := slices.IndexFunc(j.judged, func(p *part) bool { return slices.Equal(p.paths, paths) }); i >= 0 {
		all = *j.judged[i]
	} else if found, failed := j.again(paths, checker.None, nil); failed == nil {
		all = *found
	} else {
		all.seen = v
		err = failed
	}
	all.name = checker.Together
	all.required = demand{limits: limits}
	all.allowedAs = lenders(alone)
	for _, f := range j.findingsOn(&all, j.limits) {
		if err != nil {
			f.Kinds = nil
			f.Excused = ""
			f.conclude(checker.Undecided, notTogether+err.Error())
		}
		j.add(f)
	}
}

const notTogether = "these paths were not checked together: "

// split divides paths that were checked as one history into those that the policy treats
// alike. If they cannot be checked again, each class is judged by the whole history.
func (j *judge) split(whole *part) (classes []*part) {
	if j.policy == nil {
		return nil
	}
	byTerms := map[string]*part{}
	for _, path := range whole.paths {
		d := j.demandOf(whole.seen.Promise, path, Every)
		terms := fmt.Sprint(cmp.Or(d.level, whole.seen.Promise), d.besides.level, j.allowedKinds([]string{path}))
		for _, a := range d.limits {
			terms += " " + a.text()
		}
		if byTerms[terms] == nil {
			byTerms[terms] = &part{seen: whole.seen, logged: whole.logged}
			classes = append(classes, byTerms[terms])
		}
		byTerms[terms].paths = append(byTerms[terms].paths, path)
	}
	if len(classes) < 2 {
		return nil
	}
	for _, p := range classes {
		p.name = strings.Join(p.paths, "+")
		if found, err := j.again(p.paths, whole.seen.Promise, nil); err == nil {
			p.seen, p.logged = found.seen, found.logged
		}
	}
	return classes
}

// common returns the strongest level that is required of each of some parts; nothing if
// the policy sets none of their levels.
func common(members []*part) demand {
	n := slices.IndexFunc(members, func(p *part) bool { return p.required.level != "" })
	if n < 0 {
		return demand{}
	}
	r := demand{level: checker.None, from: members[n].required.from}
	isRequiredOnRequest := func(l checker.Level) bool {
		return l.IsOnRequest() && slices.ContainsFunc(members, func(p *part) bool { return p.level() == l })
	}
	for _, l := range checker.Levels() {
		if (members[n].seen.Levels[l] != "" || isRequiredOnRequest(l)) && l.Implies(r.level) && !slices.ContainsFunc(members, func(p *part) bool { return !p.level().Implies(l) }) {
			r.level = l
		}
	}
	return r
}

// lenders returns the names whose allowances apply to some parts together: what a path
// shows alone, it shows with others too.
func lenders(members []*part) []string {
	names := []string{checker.Together}
	for _, p := range members {
		if p.excused {
			names = append(names, p.allowedAs...)
		}
	}
	return names
}

// group judges some parts as one history, unless the answer is known.
func (j *judge) group(v *checker.Verdict, members []*part, required demand) {
	paths, level := pathsIn(members), required.level
	judged := func(p *part) bool { return slices.Equal(p.paths, paths) && p.level().Implies(level) }
	if len(paths) < 2 || level == checker.None || slices.ContainsFunc(j.judged, judged) {
		return
	}
	if shown(v, paths, level) && (v.WithLog == nil || v.WithLog.Judgement == nil || shown(v.WithLog.Judgement, paths, level)) {
		return
	}
	p, err := j.again(paths, level, nil)
	if err != nil {
		p = &part{seen: &checker.Verdict{Verdict: checker.ClassUndecided, Promise: level, Reason: notTogether + err.Error()}}
	}
	p.name, p.paths, p.required, p.allowedAs = strings.Join(paths, "+"), paths, required, lenders(members)
	j.part(p)
}

// shown reports whether a verdict shows that some paths keep a level together.
func shown(v *checker.Verdict, paths []string, level checker.Level) bool {
	if len(v.Paths) == 0 {
		return v.Levels[level] == checker.Holds
	}
	if t := v.Paths[checker.Together]; t != nil {
		return t.Levels[level] == checker.Holds && (t.ReadPaths == nil || includes(t.ReadPaths, paths))
	}
	// The paths with each of these promises were checked together. The verdict would say so
	// if they broke linearizability or ordered lag although each of them keeps it.
	for _, promise := range []checker.Level{checker.Linearizable, checker.OrderedLag, checker.None} {
		var group []string
		holds := level == checker.Linearizable || level == checker.OrderedLag
		for name, p := range v.Paths {
			if p.Promise.Implies(promise) {
				group, holds = append(group, name), holds && p.Levels[level] == checker.Holds
			}
		}
		if holds && includes(group, paths) {
			return true
		}
	}
	return false
}

// again checks the reads of some paths as one history.
func (j *judge) again(paths []string, level checker.Level, allowed []checker.Kind) (*part, error) {
	if j.Recheck == nil {
		return nil, errNoHistory
	}
	v, err := j.Recheck(paths, level, allowed)
	if err != nil {
		return nil, err
	}
	alone, _ := partsOf(v)
	return alone[0], nil
}
