package policy

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file checks the requirements on one readSet: the reads over one path (a way to read from the
// system), or over several paths taken as one history. The files paths*.go choose the sets, and
// findings_staleness.go has the limits on staleness. The receiver, judge, collects the results for Policy.Rule.
//
// Each requirement gives a Finding. Its field Answer says whether the requirement holds. A policy may
// allow a known kind of anomaly, and a violation that has only allowed causes is excused. Answer is
// then still Violated, but the method Counts, which gives the answer that counts, returns Holds.
//
// A set has up to two verdicts. One is about what the clients saw. In the other, the system's own
// log has filled in the outcomes that clients never learned. Requirements are checked on both, and
// findings_with_log.go merges the results.

// judgeReadSet checks all requirements on a set, and adds the findings to the ruling. It also
// stores the answer for the level in the set.
func (j *judge) judgeReadSet(set *readSet) {
	findings := j.checkWithAndWithoutLog(set, j.checkRequirements)
	set.answer = findings[0].Counts() // the finding for the level comes first
	set.excused = slices.ContainsFunc(findings, func(f Finding) bool { return f.Level != "" && f.Excused != "" })
	j.judged = append(j.judged, set)
	j.add(findings...)
}

// checkWithAndWithoutLog calls check for each of the set's verdicts, and merges the findings.
func (j *judge) checkWithAndWithoutLog(set *readSet, check func(*readSet, Basis) []Finding) []Finding {
	findings := check(set, set.seen)
	if set.hasLog() {
		findings = mergeLogFindings(findings, check(set, set.logged))
	}
	return findings
}

// checkRequirements returns the findings on a basis, which is one of the set's results. The finding for
// the level comes first.
func (j *judge) checkRequirements(set *readSet, basis Basis) []Finding {
	out := []Finding{j.checkLevel(set, basis, set.required.level, cmp.Or(set.required.source, Promise))}
	if req := set.required.extraLevel; req.level != "" {
		out = append(out, j.checkLevel(set, basis, req.level, req.source))
	}
	return slices.Concat(out, j.checkLimits(set, basis), j.checkOwnLimit(set, basis))
}

// checkLevel checks a consistency level on a basis, and applies the allowances. If level is empty, it
// checks the promise (the level that the system claims). from says where the requirement comes from.
func (j *judge) checkLevel(set *readSet, basis Basis, level verdicts.Level, from string) Finding {
	reads := basis.Reads
	f := levelFinding(set.name, cmp.Or(level, reads.Promise), from, basis)
	// The checker did not know the policy. It computes some levels only on request, searches longest for the promise, and
	// says only of the promise why it is undecided.
	if f.Answer == verdicts.Undecided && f.Level != reads.Promise {
		switch rechecked, err := j.recheckWithLevel(set, level); {
		case err == nil && set.usesLog(basis):
			f = levelFinding(set.name, level, from, cmp.Or(rechecked.logged, rechecked.seen))
		case err == nil:
			f = levelFinding(set.name, level, from, rechecked.seen)
		case reads.Levels[level] == "":
			f.Why = err.Error()
		case reads.Kept != verdicts.Undecided: // its reason is about another level
			f.Why = string(level) + " is not decided"
		}
	}
	// The checker itself may have been told to allow some anomalies. Kept, its answer for the promise, then says whether
	// the level holds apart from them.
	isKeptApartFromAllowed := f.Level == reads.Promise && reads.Kept == verdicts.Holds
	if f.Answer == verdicts.Violated && isKeptApartFromAllowed {
		f.Excused = "the check allowed " + Names(f.Kinds, ", ")
		return f
	}
	j.applyAllowancesToLevel(&f, set)
	return f
}

// levelFinding turns the verdict's answer for a level into a finding.
func levelFinding(path string, level verdicts.Level, from string, basis Basis) Finding {
	f := Finding{Path: path, Asked: string(level), About: verdicts.AboutLevel, Level: level, From: from, Answer: basis.Reads.Levels[level], Basis: basis, Why: strings.TrimSuffix(basis.Reads.Reason, ".")}
	if f.Answer == "" && level == basis.Reads.Promise { // a verdict from another program may have only the answer to its promise
		f.Answer = basis.Reads.Kept
	}
	switch f.Answer {
	case verdicts.Violated:
		f.Kinds = Breaking(level, basis.Reads)
	case verdicts.Holds, verdicts.Undecided: // nothing to add
	default:
		f.Answer = verdicts.Undecided // the level was not checked
	}
	return f
}
