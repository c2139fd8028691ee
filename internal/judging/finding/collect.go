package finding

import (
	"cmp"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A verdict describes what went wrong in two ways. An episode is a period of wrong reads at one node, and an anomaly is a
// proof that consists of a few operations. This file turns both into one list of findings. classify.go gives each its
// kind, and rank.go sorts them.
//
// A path is a way to read from the system, and a verdict may have a result for each path. An episode may have a story: a
// step-by-step explanation of how the nodes came to disagree. An incident is an episode together with quotes from the
// servers' logs and an explanation of the cause.

// collect returns a finding for each episode and each anomaly of a verdict, the worst first.
func collect(v *verdicts.Verdict, r *policy.Ruling) []Finding {
	if v.DoubtsViolations() { // the system is not to blame
		return nil
	}
	byPath := resultsByPath(v, r)
	episodes := ofEpisodes(v, r, byPath)

	all := slices.Clone(episodes)
	for _, path := range slices.Sorted(maps.Keys(byPath)) {
		all = append(all, ofAnomalies(v, path, byPath[path], episodes)...)
	}
	if log := v.WithLog; log != nil {
		ofLog := &verdicts.PathResult{Anomalies: log.Anomalies, AnomalyCounts: log.AnomalyCounts}
		all = append(all, ofAnomalies(v, "", ofLog, episodes)...)
	}
	slices.SortStableFunc(all, worseFirst)

	// A loss is the worst kind, so it must lead even if no episode or anomaly shows it.
	reportsLoss := v.LostText() != ""
	beginsWithLoss := len(all) > 0 && all[0].Kind == Loss
	if reportsLoss && !beginsWithLoss && !isMissedLeaderChange(v, all) {
		all = slices.Insert(all, 0, lossWithoutStory(all))
	}
	return all
}

// ofEpisodes returns a finding for each episode of a verdict, in the order in which the checker ranks them.
func ofEpisodes(v *verdicts.Verdict, r *policy.Ruling, byPath map[string]*verdicts.PathResult) []Finding {
	var findings []Finding
	for n, e := range v.RankedEpisodes(r.IncidentRank) {
		f := Finding{Kind: kindOfEpisode(v, &e), Incident: incidentOf(v, r, e, n), Proof: e.Proof, Episode: n}
		if len(v.Paths) > 0 {
			f.Path = e.Path
		}
		if e.Proof != nil {
			f.Count = cmp.Or(byPath[f.Path], &v.PathResult).AnomalyCounts[e.Proof.Kind]
		}
		findings = append(findings, f)
	}
	return findings
}

// ofAnomalies returns a finding for each anomaly in the result for one path. episodes is the result of ofEpisodes. An
// anomaly that one of them explains gets its incident.
func ofAnomalies(v *verdicts.Verdict, path string, result *verdicts.PathResult, episodes []Finding) []Finding {
	var findings []Finding
	for i := range result.Anomalies {
		a := &result.Anomalies[i]
		f := Finding{Kind: kindOfAnomaly(a.Kind, result), Path: path, Proof: a, Count: result.AnomalyCounts[a.Kind]}
		// An element that vanished at one node is not yet a loss, because other nodes may have it. Episodes need no
		// such test, since the checker tells the story of a loss only about writes that it has found lost.
		if a.Kind == verdicts.KindLost && v.JudgeLoss().Status != verdicts.LossProven {
			f.Kind = Divergence
		}
		findings = append(findings, f.withIncidentAmong(episodes))
	}
	return findings
}

// lossWithoutStory returns the finding for a loss that only a count shows, as when the final reads of a counter are too
// low. It borrows the proof of the first finding about reads that never caught up, if there is one.
func lossWithoutStory(all []Finding) Finding {
	for _, f := range all {
		if proofKind(f) == verdicts.KindUnconverged || proofKind(f) == verdicts.KindStuck {
			return Finding{Kind: Loss, Path: f.Path, Proof: f.Proof, Count: f.Count}
		}
	}
	return Finding{Kind: Loss}
}

// resultsByPath returns the result whose anomalies are reported for each read path. It prefers the result that a broken
// requirement rests on. That result may come from a further check, for example of several paths together, or with the
// help of the system's own log.
func resultsByPath(v *verdicts.Verdict, r *policy.Ruling) map[string]*verdicts.PathResult {
	byPath := map[string]*verdicts.PathResult{}
	maps.Copy(byPath, v.Paths)
	// The name "" stands for the whole history. If that has several paths, it is listed only for anomalies of its own.
	if len(v.Paths) == 0 || len(v.Anomalies) > 0 {
		byPath[""] = &v.PathResult
	}
	// The loop runs backwards, so that the first broken requirement of a path wins.
	for _, requirement := range slices.Backward(r.Findings) {
		isBroken := requirement.Counts() == verdicts.Violated
		isProvenByAnomalies := requirement.Level != "" || requirement.About.IsStaleness()
		if isBroken && isProvenByAnomalies && requirement.Reads != nil {
			byPath[requirement.Path] = requirement.Reads
		}
	}
	return byPath
}

// incidentOf returns the incident for e, which is the n-th of the ranked episodes. A run stores the quotes from logs and
// the explanation for one episode only, in v.Incident. The incident of any other episode has neither.
func incidentOf(v *verdicts.Verdict, r *policy.Ruling, e verdicts.Episode, n int) *verdicts.Incident {
	explained := &verdicts.Incident{}
	switch stored := v.Incident; {
	case n == 0:
		explained = v.IncidentBy(r.IncidentRank) // which is the stored one, unless the requirements rank another episode first
	case stored != nil && stored.Path == e.Path && stored.Text == e.Text:
		// The stored incident has moved down the ranking. An episode has no ID, so it is recognized by its whole text.
		explained = stored
	}
	return &verdicts.Incident{Episode: e, Quotes: explained.Quotes, Why: explained.Why}
}

// withIncidentAmong returns f, the finding for an anomaly, with the incident of the first episode on its path that
// explains the anomaly. If no episode does, it returns f unchanged.
func (f Finding) withIncidentAmong(episodes []Finding) Finding {
	for _, e := range episodes {
		if e.Path != f.Path {
			continue
		}
		// A stale read is explained by the episode of lag in which it returned.
		bothAreLag := f.Kind == Lag && e.Kind <= StaleLeader
		explainsStaleRead := bothAreLag && e.includesEndOf(f.Proof)
		// A divergence is explained by a story about the same wrong operations, unless that has its own proof.
		tellsSameStory := f.Kind >= Divergence && e.Proof == nil && e.isProvenBy(f.Proof)
		if explainsStaleRead || tellsSameStory {
			f.Incident = e.Incident
			f.Episode = e.Episode
			f.IsAboutProof = explainsStaleRead
			break
		}
	}
	return f
}

// includesEndOf reports whether the last operation of an anomaly returned during the episode of f, and at its node.
func (f *Finding) includesEndOf(a *verdicts.Anomaly) bool {
	e := f.Incident
	if len(a.Witness) == 0 || e.FromMS == nil || e.ToMS == nil {
		return false
	}
	last := a.Witness[len(a.Witness)-1]
	returnedInEpisode := last.ReturnMS != nil && *e.FromMS <= *last.ReturnMS && *last.ReturnMS <= *e.ToMS
	return e.Node == last.Node && returnedInEpisode
}

// isProvenBy reports whether the episode of f has a story, and an anomaly has all the operations that the story calls
// wrong. It is false for the story of a loss, and for a story that calls no operation wrong.
func (f *Finding) isProvenBy(a *verdicts.Anomaly) bool {
	story := f.Story()
	if story == nil || story.Kind == divergence.Lost {
		return false
	}
	hasWrongOperation := false
	for _, fact := range story.Facts {
		if !IsWrong(fact) {
			continue
		}
		hasWrongOperation = true
		isInProof := slices.ContainsFunc(a.Witness, func(op verdicts.Witness) bool { return op.Index == fact.Index })
		if !isInProof {
			return false
		}
	}
	return hasWrongOperation
}

// isMissedLeaderChange reports whether what counts as a lost write is a change of leader that the brokers never got. The
// store from which the brokers learn the leaders may still have such a change. So the story of the worst finding, all[0],
// says more than the count of lost writes.
func isMissedLeaderChange(v *verdicts.Verdict, all []Finding) bool {
	return v.Model == checker.Leadership.String() && len(all) > 0 && all[0].Story() != nil
}

// IsWrong reports whether a story calls an operation wrong, or one of two that cannot both be right.
func IsWrong(fact divergence.Fact) bool {
	return fact.Role == divergence.WrongRead || fact.Role == divergence.Conflicting
}
