package policy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file checks the requirements on one readSet: the reads over one path (a way to read from the
// system), or over several paths taken as one history. The files paths*.go choose the sets. The
// receiver, judge, collects the results for Policy.Rule.
//
// Each requirement gives a Finding. Its field Answer says whether the requirement holds. A policy may
// allow a known kind of anomaly, and a violation that has only allowed causes is excused. Answer is
// then still Violated, but the method Counts, which gives the answer that counts, returns Holds.
//
// A set has up to two verdicts. One is about what the clients saw. In the other, the system's own
// log has filled in the outcomes that clients never learned. Requirements are checked on both.

// judgeReadSet checks all requirements on a set, and adds the findings to the ruling. It also
// stores the answer for the level in the set.
func (j *judge) judgeReadSet(set *readSet) {
	findings := j.checkWithAndWithoutLog(set, j.checkRequirements)
	set.answer = findings[0].Counts()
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

// mergeLogFindings merges the findings on what clients saw with the findings that also use the
// system's log. The result has at most one finding for each requirement. Neither source may hide a
// violation that the other shows.
func mergeLogFindings(fromClients, fromLog []Finding) []Finding {
	// A requirement is identified by its text (Asked) and by where it comes from (From).
	indexOfRequirement := func(all []Finding, f Finding) int {
		return slices.IndexFunc(all, func(g Finding) bool { return g.Asked == f.Asked && g.From == f.From })
	}
	// Drop a limit on staleness that was undecided for the clients, if the log has no finding for it.
	// checkUnstatedLimit omits the finding for a limit that was kept, so the log has settled the question.
	merged := slices.DeleteFunc(fromClients, func(f Finding) bool {
		isUndecidedLimit := f.Level == "" && f.Answer == verdicts.Undecided
		return isUndecidedLimit && indexOfRequirement(fromLog, f) < 0
	})
	for _, f := range fromLog {
		f.Why = byLogPrefix + f.Why
		f.byLog = true
		// If the clients have no finding on this requirement, add only a violation. Otherwise keep
		// whichever finding says more.
		i := indexOfRequirement(merged, f)
		if i < 0 && f.Answer == verdicts.Violated {
			merged = append(merged, f)
		} else if i >= 0 && logSaysMore(&f, &merged[i]) {
			merged[i] = f
		}
	}
	return merged
}

// logSaysMore reports whether the finding that uses the system's log should replace the clients'
// finding on the same requirement.
func logSaysMore(fromLog, fromClients *Finding) bool {
	showsNewViolation := fromLog.Counts() == verdicts.Violated && fromClients.Counts() != verdicts.Violated
	settlesUndecided := fromLog.Counts() == verdicts.Holds && fromClients.Answer == verdicts.Undecided
	// Suppose that the clients saw nothing wrong, and the log shows an anomaly that the policy
	// allows. Both findings count as Holds, but the report must still mention the anomaly. If the
	// clients' finding is excused too, the log adds nothing.
	bothExcused := fromClients.Excused != "" && fromLog.Excused != ""
	addsAnomalies := len(fromLog.Kinds) > 0 && fromClients.Counts() == verdicts.Holds && !bothExcused
	return showsNewViolation || settlesUndecided || addsAnomalies
}

// checkRequirements returns the findings on a basis, which is one of the set's results. The finding for
// the level comes first.
func (j *judge) checkRequirements(set *readSet, basis Basis) []Finding {
	out := []Finding{j.checkLevel(set, basis, set.required.level, cmp.Or(set.required.source, Promise))}
	if req := set.required.extraLevel; req.level != "" {
		out = append(out, j.checkLevel(set, basis, req.level, req.source))
	}
	return slices.Concat(out, j.checkLimits(set, basis), j.checkUnstatedLimit(set, basis))
}

var sessionGuarantees = []verdicts.Level{verdicts.MonotonicReads, verdicts.ReadYourWrites, verdicts.MonotonicWrites, verdicts.WritesFollowReads}

// checkLevel checks a consistency level on a basis, or its promise (the level that the system claims) if
// level is empty. from says where the requirement comes from. Some levels are computed only on
// request, and the others get only a short search unless they are promised. So the history is checked
// again if basis has no answer for such a level.
func (j *judge) checkLevel(set *readSet, basis Basis, level verdicts.Level, from string) Finding {
	f := levelFinding(set.name, cmp.Or(level, basis.Reads.Promise), from, basis)
	isMissing := level.IsOnRequest() && basis.Reads.Levels[level] == ""
	wasSearchedBriefly := slices.Contains(sessionGuarantees, level) && f.Answer == verdicts.Undecided && level != basis.Reads.Promise
	if isMissing || wasSearchedBriefly {
		switch found, err := j.recheckAsPromised(set, level); {
		case err == nil && basis == set.logged:
			f = levelFinding(set.name, level, from, cmp.Or(found.logged, found.seen))
		case err == nil:
			f = levelFinding(set.name, level, from, found.seen)
		case isMissing:
			f.Why = err.Error()
		}
	}
	// A Go caller may have told the check itself to allow some anomalies. Only Kept takes these into account.
	if f.Answer == verdicts.Violated && f.Level == basis.Reads.Promise && basis.Reads.Kept == verdicts.Holds {
		f.Excused = "the check allowed " + Names(f.Kinds, ", ")
	}
	j.applyAllowancesToLevel(&f, set)
	return f
}

// checkLimits checks the limits on staleness, whether they come from the policy or from a flag.
func (j *judge) checkLimits(set *readSet, basis Basis) (out []Finding) {
	for _, req := range set.required.limits {
		f := req.check(set.name, basis)
		if f.Answer == verdicts.Undecided {
			f = j.recheckLimit(f, req, set)
		}
		if n := basis.Reads.AnomalyCounts[verdicts.KindTooStale]; n > 0 && f.Answer == verdicts.Violated && req == j.Flags.stalenessLimit() {
			f.Why = tooStaleText(n, basis.Reads)
		}
		j.applyAllowances(&f, set.allowancePaths...)
		out = append(out, f)
	}
	return out
}

// recheckLimit tries to decide an undecided finding by a check that knows the limit. Such a check measures more, and
// searches for an order that keeps the limit. It leaves out the allowed anomalies, which may be why there is no order.
func (j *judge) recheckLimit(f Finding, req requirement, set *readSet) Finding {
	allowed := slices.DeleteFunc(j.allowedKinds(set.allowancePaths), func(k verdicts.Kind) bool { return k == verdicts.KindTooStale })
	if f.Reads.BoundUndecided && req.limit == j.Flags.MaxStaleness && len(allowed) == 0 {
		return f // the verdict comes from just that check
	}
	if j.KeepsStaleness != nil && j.KeepsStaleness(set.paths, req.limit) {
		f.setAnswer(verdicts.Holds, "it was at least "+ms(f.Reads.StalenessMS.Max)+", and within the limit")
		return f
	}
	if j.RecheckStaleness == nil {
		return f
	}
	v, err := j.RecheckStaleness(set.paths, req.limit, allowed)
	if err != nil || v.IsInDoubt() {
		return f
	}
	rechecked := WholeOf(v)
	if f.Basis == set.logged && hasLogVerdict(v) {
		rechecked = Basis{Reads: &v.WithLog.Judgement.PathResult}
	}
	again := req.check(set.name, rechecked)
	if again.Answer != verdicts.Violated {
		again.Basis = f.Basis // only a violation needs the new verdict, for its proof
	}
	return again
}

// checkUnstatedLimit reports the checker's answer to a limit on staleness whose value neither the flags nor the verdict
// have, such as that of a canary. A limit that was kept gets no finding.
func (j *judge) checkUnstatedLimit(set *readSet, basis Basis) []Finding {
	f := Finding{Path: set.name, Asked: "the bound on staleness", About: verdicts.AboutStaleness, From: Promise, Basis: basis}
	// If the promised level holds and the verdict is still undecided, the limit is taken to be the
	// cause, unless a path was not tested.
	hasOtherCause := basis.Verdict != nil && len(basis.Verdict.Facts.UntestedPromises) > 0
	isUndecided := basis.Reads.BoundUndecided || (basis.Reads.Kept == verdicts.Undecided && basis.Reads.Levels[basis.Reads.Promise] == verdicts.Holds && !hasOtherCause)
	switch n := basis.Reads.AnomalyCounts[verdicts.KindTooStale]; {
	case j.Flags.MaxStaleness > 0:
		return nil
	case n > 0:
		f.setAnswer(verdicts.Violated, tooStaleText(n, basis.Reads))
		f.Kinds = []verdicts.Kind{verdicts.KindTooStale}
	case isUndecided:
		f.setAnswer(verdicts.Undecided, "staleness could not be measured of every read")
	default:
		return nil
	}
	j.applyAllowances(&f, set.allowancePaths...)
	return []Finding{f}
}

func tooStaleText(count int, v *verdicts.PathResult) string {
	longest := v.StalenessMS.Max
	if b := v.StalenessBounds; b != nil {
		longest = float64(b.AtLeast.Microseconds()) / 1000
	}
	return fmt.Sprintf("%s staler than allowed, by as much as %s", reads(count), ms(longest))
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
