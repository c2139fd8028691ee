package finding

import (
	"cmp"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/policy"
)

// collect returns a finding for each episode and each anomaly of a verdict, the worst first.
func collect(v *checker.Verdict, r *policy.Ruling) (all []Finding) {
	verdicts := verdictsByPath(v, r)
	for n, e := range v.RankedEpisodes(r.IncidentRank) {
		f := Finding{Kind: kindOfEpisode(v, &e), Incident: incidentOf(v, r, e, n), Proof: e.Proof, Episode: n}
		if len(v.Paths) > 0 {
			f.Path = e.Path
		}
		if e.Proof != nil {
			f.Count = cmp.Or(verdicts[f.Path], v).AnomalyCounts[e.Proof.Kind]
		}
		all = append(all, f)
	}
	episodes := all
	add := func(path string, of *checker.Verdict) {
		for i := range of.Anomalies {
			a := &of.Anomalies[i]
			f := Finding{Kind: kindOfAnomaly(a.Kind, of), Path: path, Proof: a, Count: of.AnomalyCounts[a.Kind]}
			if a.Kind == checker.KindLost && v.JudgeLoss().Status != checker.LossProven { // other nodes may have the element
				f.Kind = Divergence
			}
			all = append(all, f.withIncidentAmong(episodes))
		}
	}
	for _, path := range slices.Sorted(maps.Keys(verdicts)) {
		add(path, verdicts[path])
	}
	if log := v.WithLog; log != nil {
		add("", &checker.Verdict{Anomalies: log.Anomalies, AnomalyCounts: log.AnomalyCounts})
	}
	slices.SortStableFunc(all, worseFirst)
	if v.LostText() != "" && (len(all) == 0 || all[0].Kind != Loss) && !onlyCachesLack(v, all) {
		all = slices.Insert(all, 0, lossWithoutStory(all))
	}
	return all
}

// lossWithoutStory is for a loss that only a count shows, as when the final reads of a counter are too low.
func lossWithoutStory(all []Finding) Finding {
	for _, f := range all {
		if proofKind(f) == checker.KindUnconverged || proofKind(f) == checker.KindStuck {
			return Finding{Kind: Loss, Path: f.Path, Proof: f.Proof, Count: f.Count}
		}
	}
	return Finding{Kind: Loss}
}

// verdictsByPath prefers the verdict that a broken requirement rests on. That may come from a further check, for
// example of several paths together, or with the help of the system's own log.
func verdictsByPath(v *checker.Verdict, r *policy.Ruling) map[string]*checker.Verdict {
	verdicts := map[string]*checker.Verdict{}
	maps.Copy(verdicts, v.Paths)
	if len(v.Paths) == 0 || len(v.Anomalies) > 0 {
		verdicts[""] = v
	}
	for _, f := range slices.Backward(r.Findings) {
		if f.Counts() == checker.Violated && f.Verdict != nil && (f.Level != "" || f.About.IsStaleness()) {
			verdicts[f.Path] = f.Verdict
		}
	}
	return verdicts
}

// incidentOf adds to the n-th of the ranked episodes what a run knows about it.
func incidentOf(v *checker.Verdict, r *policy.Ruling, e checker.Episode, n int) *checker.Incident {
	explained := v.Incident
	if n == 0 {
		explained = v.IncidentBy(r.IncidentRank)
	} else if explained == nil || explained.Path != e.Path || explained.Text != e.Text {
		explained = &checker.Incident{}
	}
	return &checker.Incident{Episode: e, Quotes: explained.Quotes, Why: explained.Why}
}

func kindOfEpisode(v *checker.Verdict, e *checker.Episode) Kind {
	switch {
	case e.Divergence != nil && e.Divergence.Kind == divergence.Lost:
		return Loss
	case e.Diverges() && e.Proof != nil && kindOfAnomaly(e.Proof.Kind, v) == Conflict:
		return Conflict
	case e.Diverges():
		return Divergence
	case e.DeposedLeader:
		return StaleLeader
	}
	return Lag
}

func kindOfAnomaly(kind checker.Kind, of *checker.Verdict) Kind {
	switch {
	case policy.ShowsLoss(kind):
		return Loss
	case kind.OfLog():
		return LogConflict
	case kind == checker.KindConflict, kind == checker.KindDualLeader:
		return Conflict
	case kind.Divergent(), kind == checker.KindNotLinearizable && of.Verdict == checker.ClassDivergent:
		return Divergence
	case kind == checker.KindNotLinearizable:
		return Unexplained
	case isOfTransactionsOrMessages(kind), kind.Breaks(checker.OrderedLag), isCheckedOnRequest(kind):
		return Anomaly
	}
	return Lag
}

// isOfTransactionsOrMessages leaves out the cycles that need real time or the order of a client. They show lag.
func isOfTransactionsOrMessages(kind checker.Kind) bool {
	ofMessages := []checker.Kind{checker.KindOvertaken, checker.KindUnseen, checker.KindUnsent, checker.KindInconsistentOffsets}
	hasOwnLevel := kind.Breaks(checker.Serializable) || (kind.Breaks(checker.ExactlyOnce) && !kind.Breaks(checker.OrderedLag))
	return hasOwnLevel || slices.Contains(ofMessages, kind)
}

// isCheckedOnRequest reports whether a kind is the proof for a level that is checked only if it is required.
func isCheckedOnRequest(kind checker.Kind) bool {
	return slices.Contains([]checker.Level{checker.Sequential, checker.CausalConvergent, checker.Causal, checker.StrongSessionReadAtomic}, checker.Level(kind))
}

// withIncidentAmong gives the finding of an anomaly the episode whose story has the same wrong operations, or the
// episode of lag in which its last operation returned.
func (f Finding) withIncidentAmong(episodes []Finding) Finding {
	for _, e := range episodes {
		isLag := f.Kind == Lag && e.Kind <= StaleLeader && e.includesEndOf(f.Proof)
		isTold := f.Kind >= Divergence && e.Proof == nil && e.isProvenBy(f.Proof)
		if e.Path == f.Path && (isLag || isTold) {
			f.Incident = e.Incident
			f.Episode = e.Episode
			f.IsAboutProof = isLag
			break
		}
	}
	return f
}

// includesEndOf reports whether the last operation of an anomaly is one of the reads of an episode.
func (f *Finding) includesEndOf(a *checker.Anomaly) bool {
	e := f.Incident
	if len(a.Witness) == 0 || e.FromMS == nil || e.ToMS == nil {
		return false
	}
	last := a.Witness[len(a.Witness)-1]
	return e.Node == last.Node && last.ReturnMS != nil && *e.FromMS <= *last.ReturnMS && *last.ReturnMS <= *e.ToMS
}

// isProvenBy reports whether an episode has a story, and an anomaly has all the operations that it calls wrong.
func (f *Finding) isProvenBy(a *checker.Anomaly) bool {
	lacks := func(fact divergence.Fact) bool {
		return IsWrong(fact) && !slices.ContainsFunc(a.Witness, func(op checker.Witness) bool { return op.Index == fact.Index })
	}
	story := f.Story()
	return story != nil && story.Kind != divergence.Lost && slices.ContainsFunc(story.Facts, IsWrong) && !slices.ContainsFunc(story.Facts, lacks)
}

// worseFirst keeps the order of the episodes, which the checker has ranked, and puts them before the anomalies of the
// same kind of finding. An episode that diverges and has no story counts as its proof does.
func worseFirst(a, b Finding) int {
	isExplained := func(f Finding) bool {
		return f.Incident != nil && !f.IsAboutProof && (f.Kind < Divergence || f.Story() != nil)
	}
	switch {
	case a.Kind != b.Kind:
		return cmp.Compare(b.Kind, a.Kind)
	case isExplained(a) && isExplained(b):
		return 0
	case isExplained(a):
		return -1
	case isExplained(b):
		return 1
	}
	return cmp.Or(cmp.Compare(vagueness(a), vagueness(b)), proofKind(a).Graver(proofKind(b)))
}

// vagueness puts a kind such as "a failed transaction was read" before the fork that follows from it.
func vagueness(f Finding) int {
	if isOfTransactionsOrMessages(proofKind(f)) || isCheckedOnRequest(proofKind(f)) {
		return 0
	}
	return 1
}

func proofKind(f Finding) checker.Kind {
	if f.Proof == nil {
		return checker.KindNotLinearizable
	}
	return f.Proof.Kind
}

// onlyCachesLack reports whether what counts as lost is a change of leader that the brokers never got. The store may
// still have such a change, so its story says more than the count.
func onlyCachesLack(v *checker.Verdict, all []Finding) bool {
	return v.Model == checker.Leadership.String() && len(all) > 0 && all[0].Story() != nil
}

// IsWrong reports whether a story calls an operation wrong, or one of two that cannot both be right.
func IsWrong(fact divergence.Fact) bool {
	return fact.Role == divergence.WrongRead || fact.Role == divergence.Conflicting
}
