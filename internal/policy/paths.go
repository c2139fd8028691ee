package policy

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A path is a way to read from the system, such as ZooKeeper's "get" or "sync". A readSet (read_set.go) has the reads over
// one or more paths. This file decides which sets are checked, and against which consistency level. findings.go then
// checks each set. The receiver, judge, collects the findings for Policy.Rule.
//
// Each path is judged alone first. That is not enough, because two paths can each be consistent and still
// contradict each other. So paths are also judged together, as one history. paths_together.go has that part.
//
// A policy file has an entry for each path, and two special ones. The entry "*" (Every) applies to each path alone, and the
// entry "together" (verdicts.Together) applies to all reads as one history.

// judgeAllPaths adds the findings for each path alone, and then for the paths together.
func (j *judge) judgeAllPaths(v *verdicts.Verdict) {
	alone, together := readSetsOf(v)
	// The checker may have given one result for several paths, of which the policy requires different things. That set is
	// then split, and itself stands for the paths together.
	if len(alone) == 1 {
		if groups := j.splitByRequirements(alone[0]); len(groups) > 1 {
			together = alone[0]
			together.name = verdicts.Together
			alone = groups
		}
	}
	for _, set := range alone {
		j.judgeAlone(set)
	}
	j.judgePathsTogether(v, alone, together)
}

// judgePathsTogether adds the findings for groups of paths. The sets in alone must have been judged, since their answers
// and requirements decide which groups are checked. together is the checker's result for several paths, or nil.
func (j *judge) judgePathsTogether(v *verdicts.Verdict, alone []*readSet, together *readSet) {
	entry := j.readRequirementsFor("", verdicts.Together)
	if together != nil {
		j.judgeCheckersGroup(together, alone, entry)
	}
	// The checker formed that group without knowing the policy, so other groups may need a check too. For example, it
	// groups the paths a, b and c at ordered lag. If the policy requires a and b to be linearizable, then these two must
	// also be linearizable together.
	if entry.level != "" {
		j.judgeTogetherLevel(v, alone, together, entry)
	} else {
		j.judgePassingGroups(v, alone, together)
	}
	if len(entry.limits) > 0 {
		j.judgeTogetherLimits(v, alone, entry.limits)
	}
	j.judgeCommonLimit(v, alone)
}

// judgeAlone judges a set by the policy's entries for its path and for every path, and by the flags.
func (j *judge) judgeAlone(set *readSet) {
	path := set.name
	if len(set.paths) > 0 {
		path = set.paths[0] // the policy treats all paths of the set alike
	}
	set.required = j.readRequirementsFor(set.seen.Reads.Promise, path, Every)
	if j.Flags.MaxStaleness > 0 {
		set.required.limits = append(set.required.limits, j.Flags.stalenessLimit())
	}
	set.allowancePaths = []string{path}
	j.addDefaultOrderedLag(set)
	j.judgeReadSet(set)
}

// judgeCheckersGroup judges the checker's result for several paths. They must keep the level in the policy's entry
// "together". If that has no level, they must keep the strongest level that is required of every one of them.
func (j *judge) judgeCheckersGroup(group *readSet, alone []*readSet, entry readRequirements) {
	members := xslices.Filter(alone, func(set *readSet) bool { return containsAll(group.paths, set.paths) })
	if entry.level != "" {
		group.required = readRequirements{level: entry.level, source: entry.source}
	} else {
		group.required = commonRequirement(members)
	}
	group.allowancePaths = groupAllowancePaths(members)
	j.addDefaultOrderedLag(group)
	j.judgeReadSet(group)
}

// splitByRequirements divides a set of several paths, if the policy treats these paths differently.
// Paths with the same levels, limits and allowances go into the same smaller set. The result is nil
// if the policy treats all paths alike.
//
// The checker is run again for each smaller set. If that is not possible, the smaller set keeps the
// verdict on the whole history. That errs on the safe side, since the whole history has all reads of the smaller set.
func (j *judge) splitByRequirements(whole *readSet) (groups []*readSet) {
	if j.policy == nil && len(j.Flags.Allow) == 0 {
		return nil
	}
	// The signature of a path is a text with its levels, allowed kinds and limits.
	bySignature := map[string]*readSet{}
	for _, path := range whole.paths {
		required := j.readRequirementsFor(whole.seen.Reads.Promise, path, Every)
		signature := fmt.Sprint(cmp.Or(required.level, whole.seen.Reads.Promise), required.extraLevel.level, j.allowedKinds([]string{path}))
		for _, req := range required.limits {
			signature += " " + req.text()
		}
		if bySignature[signature] == nil {
			bySignature[signature] = &readSet{seen: whole.seen, logged: whole.logged}
			groups = append(groups, bySignature[signature])
		}
		bySignature[signature].paths = append(bySignature[signature].paths, path)
	}
	if len(groups) < 2 {
		return nil
	}
	for _, set := range groups {
		set.name = strings.Join(set.paths, "+")
		if found, err := j.recheckPaths(set.paths, whole.seen.Reads.Promise, nil); err == nil {
			set.seen, set.logged = found.seen, found.logged
		}
	}
	return groups
}
