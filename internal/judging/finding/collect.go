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

// collect returns a finding for each episode and each anomaly of a verdict, the worst first.
func collect(v *verdicts.Verdict, r *policy.Ruling) []Finding {
	byPath := verdictsByPath(v, r)
	episodes := ofEpisodes(v, r, byPath)

	all := slices.Clone(episodes)
	addAnomalies := func(path string, of *verdicts.PathResult) {
		for i := range of.Anomalies {
			a := &of.Anomalies[i]
			f := Finding{Kind: kindOfAnomaly(a.Kind, of), Path: path, Proof: a, Count: of.AnomalyCounts[a.Kind]}
			// An element that vanished at one node is not yet a loss, because other nodes may have it. Episodes need no
			// such test, since the checker tells the story of a loss only about writes that it has found lost.
			if a.Kind == verdicts.KindLost && v.JudgeLoss().Status != verdicts.LossProven {
				f.Kind = Divergence
			}
			all = append(all, f.withIncidentAmong(episodes))
		}
	}
	for _, path := range slices.Sorted(maps.Keys(byPath)) {
		addAnomalies(path, byPath[path])
	}
	if log := v.WithLog; log != nil {
		addAnomalies("", &verdicts.PathResult{Anomalies: log.Anomalies, AnomalyCounts: log.AnomalyCounts})
	}
	slices.SortStableFunc(all, worseFirst)

	// A loss is the worst kind, so it must lead even if no episode or anomaly shows it.
	reportsLoss := v.LostText() != ""
	beginsWithLoss := len(all) > 0 && all[0].Kind == Loss
	if reportsLoss && !beginsWithLoss && !onlyCachesLack(v, all) {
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

// lossWithoutStory is for a loss that only a count shows, as when the final reads of a counter are too low.
func lossWithoutStory(all []Finding) Finding {
	for _, f := range all {
		if proofKind(f) == verdicts.KindUnconverged || proofKind(f) == verdicts.KindStuck {
			return Finding{Kind: Loss, Path: f.Path, Proof: f.Proof, Count: f.Count}
		}
	}
	return Finding{Kind: Loss}
}

// verdictsByPath returns the verdict whose anomalies are reported for each read path. It prefers the verdict that a
// broken requirement rests on. That may come from a further check, for example of several paths together, or with the
// help of the system's own log.
func verdictsByPath(v *verdicts.Verdict, r *policy.Ruling) map[string]*verdicts.PathResult {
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

// incidentOf adds to the n-th of the ranked episodes what a run knows about it: the lines that the servers logged, and why
// the system behaves this way. A run stores these for one episode only, in v.Incident.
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

// withIncidentAmong gives the finding of an anomaly the first episode on its path that explains it, if there is one.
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

// includesEndOf reports whether the last operation of an anomaly is one of the reads of an episode.
func (f *Finding) includesEndOf(a *verdicts.Anomaly) bool {
	e := f.Incident
	if len(a.Witness) == 0 || e.FromMS == nil || e.ToMS == nil {
		return false
	}
	last := a.Witness[len(a.Witness)-1]
	returnedInEpisode := last.ReturnMS != nil && *e.FromMS <= *last.ReturnMS && *last.ReturnMS <= *e.ToMS
	return e.Node == last.Node && returnedInEpisode
}

// isProvenBy reports whether an episode has a story, and an anomaly has all the operations that it calls wrong.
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

// onlyCachesLack reports whether what counts as lost is a change of leader that the brokers never got. The store may
// still have such a change, so its story says more than the count.
func onlyCachesLack(v *verdicts.Verdict, all []Finding) bool {
	return v.Model == checker.Leadership.String() && len(all) > 0 && all[0].Story() != nil
}

// IsWrong reports whether a story calls an operation wrong, or one of two that cannot both be right.
func IsWrong(fact divergence.Fact) bool {
	return fact.Role == divergence.WrongRead || fact.Role == divergence.Conflicting
}
