package migrate

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Conditions such as --fail-on stale-leader are decided from a verdict's facts. Verdicts of the first releases have none,
// so this file derives them from the warnings and the episodes. An episode is a period in which one node served stale or
// contradictory reads on one read path. A deposed leader is a node that has been replaced but still acts as leader.

// addFacts sets the field "facts" of a verdict from its other fields. It looks for warnings by their codes, so
// upgradeResult1 must have added the codes first.
func addFacts(verdict object) error {
	text, err := json.Marshal(verdict)
	if err != nil {
		return err
	}
	var v verdicts.Verdict
	if err := json.Unmarshal(text, &v); err != nil {
		return err
	}
	setField(verdict, "facts", deriveFacts(&v))
	return nil
}

// deriveFacts returns the facts that the warnings and the episodes of a verdict show.
//
// The checker computes the other facts from the history, which an upgrade does not have: UnexplainedMisses,
// LossWithConflicts, LastingLags, NothingTested, ReadsOnlyUnchangedKeys and Verifications. They stay zero, as if nothing
// of the kind had been found and the verifier had not been asked.
func deriveFacts(v *verdicts.Verdict) verdicts.Facts {
	hasInternalError := func(part *verdicts.PathResult) bool { return part.Warns(verdicts.CodeInternalError) }
	facts := verdicts.Facts{
		HasInternalError:   slices.ContainsFunc(v.Parts(), hasInternalError),
		HasUncheckedWork:   v.Warns(verdicts.CodeUncheckedWork),
		IsBriefElection:    v.Warns(verdicts.CodeBriefElection),
		IncompleteEpisodes: whyEpisodesAreIncomplete(v),
	}
	if v.Warns(verdicts.CodePromiseUntested) {
		facts.UntestedPromises = v.SilentPaths
	}
	facts.AddEpisodes(v.RankedEpisodes(nil))
	if v.WithLog != nil && v.WithLog.Judgement != nil {
		facts.AddEpisodes(v.WithLog.Judgement.Episodes)
	}
	return facts
}

// maxEpisodesOfFormat1 is how many episodes of each path a verdict of format 1 lists.
const maxEpisodesOfFormat1 = 200

// whyEpisodesAreIncomplete says why the episodes of a verdict may lack a stale read of a deposed leader. It returns "" if
// there is no such reason.
func whyEpisodesAreIncomplete(v *verdicts.Verdict) string {
	// The releases without a LeaderBasis could blame a deposed leader only if staleness was measured, and if the reads
	// named their nodes as the events about leaders do.
	namesNoNode := func(e verdicts.Episode) bool { return e.Node == "" }
	knowsNodes := !v.Warns(verdicts.CodeUnknownNodes) && !slices.ContainsFunc(v.Episodes, namesNoNode)
	couldBlameLeaders := v.Measured && knowsNodes
	if v.LeaderBasis == nil && !couldBlameLeaders {
		return "the release that made this verdict could not relate every stale read to the leaders"
	}
	if mayHaveOmittedDeposedLeader(v) {
		return "the verdict has no room for all episodes"
	}
	return ""
}

// mayHaveOmittedDeposedLeader reports whether the verdict may have left out every episode of a deposed leader. A verdict
// lists only the worst episodes of each path, and episodes with contradictory reads rank first. So a path with 200 of
// those has no room for its deposed leaders.
func mayHaveOmittedDeposedLeader(v *verdicts.Verdict) bool {
	if v.MoreEpisodes <= 0 { // no episode was left out
		return false
	}
	// If nothing but contradictions is listed, the list was cut before the place where deposed leaders would follow.
	isMilder := func(e verdicts.Episode) bool { return e.ContradictoryReads <= 0 }
	hasOnlyContradictions := !slices.ContainsFunc(v.Episodes, isMilder)

	// The same can happen to one path while another lists milder episodes. That path is then full of contradictions.
	contradictionsByPath := map[string]int{}
	for _, e := range v.Episodes {
		if !isMilder(e) {
			contradictionsByPath[e.Path]++
		}
	}
	hasFullPath := slices.Contains(slices.Collect(maps.Values(contradictionsByPath)), maxEpisodesOfFormat1)
	return hasOnlyContradictions || hasFullPath
}
