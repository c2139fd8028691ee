package policy

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/stalemate-io/stalemate/internal/text/known"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file handles the requirements of a policy that were not checked on a history, so that none is
// dropped silently. One policy may cover many systems and read paths. Suppose that a history of
// ZooKeeper has reads on the path "local" only:
//
//	a requirement for Kafka             is listed in Ruling.Unapplied, and does not affect the answer
//	a requirement for the path "sync"   likewise, since another run may use that path
//	a requirement for the path "locl"   makes the answer undecided
//
// The last requirement was probably meant for this history. If it were only listed, a typo could turn
// a failure into a pass.

// accountForUnapplied gives a status to every requirement of the policy that has no Finding, which is
// the result of checking one requirement. It must run after all other requirements have been checked.
func (j *judge) accountForUnapplied(v *verdicts.Verdict) {
	// First find the requirements that were applied. Besides real paths, a policy may name Every ("*"),
	// which stands for each path, and verdicts.Together, which stands for all paths checked as one
	// history.
	readPaths := slices.Compact(slices.Sorted(slices.Values(slices.Concat(paths(&v.HistoryResult), pathsIn(j.judged)))))
	readPaths = slices.DeleteFunc(readPaths, func(path string) bool { return path == verdicts.Together })
	applied := j.appliedRequirements(readPaths)
	unanswered := v.SilentPaths // the paths on which no read succeeded
	for _, path := range unanswered {
		j.accountForUnansweredPath(v, path)
	}
	for _, req := range j.policy.requirements() {
		// A requirement with an empty path is about the whole history.
		matchesHistory := req.path == "" || req.path == Every || req.path == verdicts.Together || slices.Contains(readPaths, req.path)
		switch {
		case req.system != j.System && req.system != Every:
			j.accountForOtherSystem(req, v)
		case v.Election != nil && req.path != "":
			j.addUnapplied(req, verdicts.StatusNotChecked, noReadsReason)
		case req.about == verdicts.AboutLevel && j.Flags.Level != "":
			j.addUnapplied(req, verdicts.StatusNotChecked, "--require replaces it")
		case slices.Contains(applied, req): // it has a finding already
		case slices.Contains(unanswered, req.path):
			j.addUnapplied(req, verdicts.StatusNotChecked, "no read on the path "+req.path+" succeeded")
		case matchesHistory:
			j.addUnapplied(req, verdicts.StatusNotChecked, "more specific entries replace it")
		default:
			j.accountForOtherPath(req, v, slices.Concat(readPaths, unanswered))
		}
	}
}

// appliedRequirements returns the policy's requirements that are in effect for a history with these
// read paths. If its reads have no paths, readPaths has just the empty name.
func (j *judge) appliedRequirements(readPaths []string) []requirement {
	applied := slices.Concat(j.policy.historyRequirements(j.System), j.policy.pathRequirements(j.System, verdicts.Together))
	for _, path := range readPaths {
		if path != "" || len(readPaths) == 1 { // beside real paths, "" is only the name of their combined verdict
			applied = append(applied, j.policy.pathRequirements(j.System, path, Every)...)
		}
	}
	return applied
}

// addUnapplied lists a requirement that does not affect the answer.
func (j *judge) addUnapplied(req requirement, status verdicts.Status, why string) {
	r := verdicts.Requirement{Path: req.path, Asked: req.text(), About: req.about, Limit: req.limit, From: req.source, Status: status, Why: why}
	if status == verdicts.StatusOtherSystem {
		r.System = req.system
	}
	j.ruling.Unapplied = append(j.ruling.Unapplied, r)
}

// addUndecidedEntry adds an undecided finding for a requirement that was not checked, but may have
// been meant for this history.
func (j *judge) addUndecidedEntry(req requirement, v *verdicts.Verdict, why string) {
	j.add(Finding{Path: req.path, Asked: req.text(), About: verdicts.AboutEntry, From: req.source, Answer: verdicts.Undecided, Why: why, Basis: WholeOf(v)})
	j.note(req.source + ": " + why)
}

// accountForUnansweredPath handles a path on which reads were tried, but none succeeded. The answer is then undecided
// if the policy or the system's promise requires anything of the path.
func (j *judge) accountForUnansweredPath(v *verdicts.Verdict, path string) {
	// Find a requirement that needed these reads: the policy's if it has one, and otherwise the
	// level that the system itself promises. The level None needs no reads.
	req := requirement{path: path, source: Promise}
	own := j.pathRequirements(path, Every)
	candidates := slices.Concat(own, j.pathRequirements(verdicts.Together))
	if i := slices.IndexFunc(candidates, func(req requirement) bool { return req.level != verdicts.None }); i >= 0 {
		req = candidates[i]
	}
	const asked = "a read that succeeds"
	why := "no read on path " + path + " succeeded, so its requirement could not be checked"
	isOfKey := func(change verdicts.LeaderChange) bool { return change.Key != "" }
	if path == known.BySystem[j.System].PathNeedingNewLeader && path != "" && v.Tested != nil && !slices.ContainsFunc(v.Tested.LeaderChanges, isOfKey) {
		why = "no partition's leader was moved, and path " + path + " answers only after that; run for longer, or add --faults isolate-key-leader"
	}
	isPromised := slices.Contains(v.Facts.UntestedPromises, path) && (!hasRequirement(own, verdicts.AboutLevel) || j.Flags.MaxStaleness > 0)
	if req.about != "" || isPromised {
		j.add(Finding{Path: path, Asked: asked, About: verdicts.AboutReads, From: req.source, Answer: verdicts.Undecided, Why: why, Basis: WholeOf(v)})
	}
}

// accountForOtherPath handles a requirement for a path that the history does not have. tried lists
// the history's own paths. The answer becomes undecided if the name looks like a typo for one of
// them, or if the entry is for a built-in system that has no such path.
func (j *judge) accountForOtherPath(req requirement, v *verdicts.Verdict, tried []string) {
	why := "there were no reads on the path " + req.path + ", so its requirement was not checked"
	builtInPaths := j.KnownPaths[req.system] // nil unless the system is built in
	if req.system == Every {
		builtInPaths = slices.Concat(slices.Collect(maps.Values(j.KnownPaths))...)
	}
	// A similar path that has this kind of requirement itself is no candidate for a typo. The
	// policy then really means two different paths.
	candidates := slices.DeleteFunc(tried, func(path string) bool { return hasRequirement(j.policy.entryRequirements(req.system, path), req.about) })
	intended := likelyIntendedName(req.path, append(candidates, verdicts.Together))
	switch {
	case slices.Contains(builtInPaths, req.path): // a real path, which this run did not use
	case intended != "":
		j.addUndecidedEntry(req, v, why+"; "+suggest.Question(intended))
		return
	case req.system != Every && builtInPaths != nil:
		j.addUndecidedEntry(req, v, fmt.Sprintf("%s has no path %s; %s", req.system, req.path, suggest.Among(req.path, builtInPaths)))
		return
	}
	j.addUnapplied(req, verdicts.StatusNotChecked, why)
	j.note(req.source + ": " + why)
}

// accountForOtherSystem handles a requirement for another system than the history's. The answer
// becomes undecided if the name looks like a typo for the history's system, or if the history names
// no system and would violate the requirement. Neither applies to the name of a built-in system.
func (j *judge) accountForOtherSystem(req requirement, v *verdicts.Verdict) {
	_, builtIn := j.KnownPaths[req.system]
	switch {
	case builtIn || req.system == Logs: // a real name (Logs stands for servers' log files), so it is no typo
	case likelyIntendedName(req.system, []string{j.System}) != "" && !j.hasOwnCounterpart(req):
		j.addUndecidedEntry(req, v, "the requirements of the system "+req.system+" were not checked; "+suggest.Question(j.System))
		return
	case j.System == "" && j.wouldBreak(req, v):
		j.addUndecidedEntry(req, v, fmt.Sprintf("the history would break this entry for %s, but names no system; only entries under %q apply to it", req.system, Every))
		return
	}
	j.addUnapplied(req, verdicts.StatusOtherSystem, "this history is not one of "+req.system)
}

// hasOwnCounterpart reports whether the policy has a requirement like req for the history's own
// system. If so, it really means two different systems, however similar their names are. Any two
// requirements on paths are alike, and two on the whole history are alike if their kind is the same.
func (j *judge) hasOwnCounterpart(req requirement) bool {
	return slices.ContainsFunc(j.policy.requirements(), func(other requirement) bool {
		if other.system != j.System {
			return false
		}
		if req.path != "" {
			return other.path != ""
		}
		return other.path == "" && other.about == req.about
	})
}

// wouldBreak reports whether the history would violate req if it came from req's system. It caches
// one ruling for each system.
func (j *judge) wouldBreak(req requirement, v *verdicts.Verdict) bool {
	if j.asSystem[req.system] == nil {
		request := j.Request
		request.System = req.system
		j.asSystem[req.system] = j.policy.Rule(v, request)
	}
	return slices.ContainsFunc(j.asSystem[req.system].Findings, func(f Finding) bool {
		return f.From == req.source && f.Asked == req.text() && f.Counts() == verdicts.Violated
	})
}

// likelyIntendedName returns the name of which word is probably a misspelling, or "". Names that
// differ only in their digits, such as dc1 and dc2, are not considered misspellings of each other.
func likelyIntendedName(word string, names []string) string {
	letters := func(name string) string { return strings.Join(strings.FieldsFunc(name, unicode.IsDigit), "") }
	return suggest.Closest(word, slices.DeleteFunc(slices.Clone(names), func(name string) bool { return letters(name) == letters(word) }))
}
