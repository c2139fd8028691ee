package policy

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/suggest"
)

// This file accounts for the requirements of a policy that were not checked on a history. One policy may
// cover many systems and paths, so most of these do not count. Those that may be meant for the history
// leave it undecided.

// account gives a status to every requirement of the policy that has no finding.
func (j *judge) account(v *checker.Verdict) {
	read := slices.Compact(slices.Sorted(slices.Values(slices.Concat(paths(v), pathsIn(j.judged)))))
	read = slices.DeleteFunc(read, func(path string) bool { return path == checker.Together })
	applied := slices.Concat(j.policy.asksOfWhole(j.System), j.policy.asksOfPath(j.System, checker.Together))
	for _, path := range read {
		if path != "" || len(read) == 1 { // the empty name stands for the paths that follow it
			applied = append(applied, j.policy.asksOfPath(j.System, path, Every)...)
		}
	}
	unanswered := slices.Concat(v.SilentPaths, v.HardlyTriedPaths)
	for _, path := range unanswered {
		j.unanswered(v, path)
	}
	for _, a := range j.policy.asks() {
		switch {
		case a.system != j.System && a.system != Every:
			j.ofOtherSystem(a, v)
		case v.Election != nil && a.path != "":
			j.skip(a, checker.StatusNotChecked, noReads)
		case a.about == checker.AboutLevel && j.Flags.Level != "":
			j.skip(a, checker.StatusNotChecked, "--require replaces it")
		case slices.Contains(applied, a):
		case slices.Contains(unanswered, a.path):
			j.skip(a, checker.StatusNotChecked, "no read on the path "+a.path+" succeeded")
		case a.path == "" || a.path == Every || a.path == checker.Together || slices.Contains(read, a.path):
			j.skip(a, checker.StatusNotChecked, "more specific entries replace it")
		default:
			j.ofOtherPath(a, v, slices.Concat(read, unanswered))
		}
	}
}

// skip lists a requirement that does not count.
func (j *judge) skip(a ask, status checker.Status, why string) {
	r := checker.Requirement{Path: a.path, Asked: a.text(), About: a.about, Limit: a.limit, From: a.from, Status: status, Why: why}
	if status == checker.StatusOtherSystem {
		r.System = a.system
	}
	j.ruling.Unapplied = append(j.ruling.Unapplied, r)
}

// suspect leaves a history undecided because of a requirement that may be meant for it.
func (j *judge) suspect(a ask, v *checker.Verdict, why string) {
	j.add(Finding{Path: a.path, Asked: a.text(), About: checker.AboutEntry, From: a.from, Answer: checker.Undecided, Why: why, Verdict: v})
	j.note(a.from + ": " + why)
}

// unanswered accounts for a path on which no read succeeded. Fewer than ten reads may all fall into one
// election, so these count only if the policy names the path.
func (j *judge) unanswered(v *checker.Verdict, path string) {
	a := ask{path: path, from: j.promiseSource()}
	asks := slices.Concat(j.policy.asksOfPath(j.System, path, Every), j.policy.asksOfPath(j.System, checker.Together))
	if i := slices.IndexFunc(asks, func(a ask) bool { return a.level != checker.None }); i >= 0 {
		a = asks[i]
	}
	const asked = "a read that succeeds"
	why := "the requirement of path " + path + " could not be checked"
	isSilent := slices.Contains(v.SilentPaths, path)
	switch {
	case a.system != "" && (isSilent || a.path == path), isSilent && v.Warns(checker.CodePromiseUntested):
		j.add(Finding{Path: path, Asked: asked, About: checker.AboutReads, From: a.from, Answer: checker.Undecided, Why: why, Verdict: v})
	case !isSilent:
		j.ruling.Unapplied = append(j.ruling.Unapplied, checker.Requirement{
			Path: path, Asked: asked, About: checker.AboutReads, From: a.from, Status: checker.StatusNotChecked, Why: "too few reads were tried",
		})
	}
}

// ofOtherPath accounts for a requirement of a path on which nothing was read. tried are the paths of the history.
func (j *judge) ofOtherPath(a ask, v *checker.Verdict, tried []string) {
	why := "there were no reads on the path " + a.path + ", so its requirement was not checked"
	known := j.KnownPaths[a.system]
	if a.system == Every {
		known = slices.Concat(slices.Collect(maps.Values(j.KnownPaths))...)
	}
	// If the similar path has such a requirement too, the policy means two paths.
	lacking := slices.DeleteFunc(tried, func(path string) bool { return has(j.policy.asksOfEntry(a.system, path), a.about) })
	meant := slipOf(a.path, append(lacking, checker.Together))
	switch {
	case slices.Contains(known, a.path):
	case meant != "":
		j.suspect(a, v, why+"; "+suggest.Question(meant))
		return
	case a.system != Every && known != nil:
		j.suspect(a, v, fmt.Sprintf("%s has no path %s; %s", a.system, a.path, suggest.Among(a.path, known)))
		return
	}
	j.skip(a, checker.StatusNotChecked, why)
	j.note(a.from + ": " + why)
}

// ofOtherSystem accounts for a requirement of another system than that of the history. The name of a
// built-in system is taken as it stands.
func (j *judge) ofOtherSystem(a ask, v *checker.Verdict) {
	_, builtIn := j.KnownPaths[a.system]
	sameKey := func(b ask) bool {
		return b.system == j.System && (b.path == "") == (a.path == "") && (a.path != "" || b.about == a.about)
	}
	switch {
	case builtIn || a.system == Logs:
	case slipOf(a.system, []string{j.System}) != "" && !slices.ContainsFunc(j.policy.asks(), sameKey):
		j.suspect(a, v, "the requirements of the system "+a.system+" were not checked; "+suggest.Question(j.System))
		return
	case j.System == "" && j.wouldBreak(a, v):
		j.suspect(a, v, fmt.Sprintf("the history would break this entry for %s, but names no system; only entries under %q apply to it", a.system, Every))
		return
	}
	j.skip(a, checker.StatusOtherSystem, "this history is not one of "+a.system)
}

// wouldBreak reports whether a history would break a requirement if it were one of the requirement's system.
func (j *judge) wouldBreak(a ask, v *checker.Verdict) bool {
	if j.asSystem[a.system] == nil {
		request := j.Request
		request.System = a.system
		j.asSystem[a.system] = j.policy.Rule(v, request)
	}
	return slices.ContainsFunc(j.asSystem[a.system].Findings, func(f Finding) bool {
		return f.From == a.from && f.Asked == a.text() && f.Counts() == checker.Violated
	})
}

// slipOf returns the name of which a word is probably a misspelling, or "". Names that differ only in their
// digits, such as dc1 and dc2, are not taken for each other.
func slipOf(word string, names []string) string {
	letters := func(name string) string { return strings.Join(strings.FieldsFunc(name, unicode.IsDigit), "") }
	return suggest.Closest(word, slices.DeleteFunc(slices.Clone(names), func(name string) bool { return letters(name) == letters(word) }))
}
