package checker

import (
	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file copies the findings of the internal packages into the public types. It decides nothing.

// newVerdict returns a verdict that has found nothing yet.
func newVerdict(model string) *Verdict {
	return &Verdict{
		Format: Format, Model: model, Levels: map[Level]Answer{None: Holds},
		Anomalies: []Anomaly{}, AnomalyCounts: map[Kind]int{}, Warnings: []string{},
	}
}

// unfinishedVerdict returns an unfinished verdict with the findings on one read path. It has no class, overall answer,
// reason or doubts.
func unfinishedVerdict(f *findings.Path, model string) *Verdict {
	v := &Verdict{
		Format: Format, Model: model, Promise: f.Promise, Levels: convertAnswers[Level, Answer](f.Levels),
		Engine: f.Engine, ConfirmedBy: f.ConfirmedBy,
		Operations: f.Operations, Reads: f.Reads, Unknown: f.Unknown,
		Anomalies: xslices.ConvertAll(f.Anomalies, anomalyOf), AnomalyCounts: countsOf(f.AnomalyCounts), MayHide: f.MayHide,
		Measured: f.Measured, LowerBounds: f.LowerBounds, StaleReads: f.StaleReads, Untimed: f.Untimed,
		StalenessMS: f.StalenessMS, VersionsBehind: f.VersionsBehind, StalenessMostMS: f.StalenessMostMS,
		Nodes: xslices.ConvertAll(f.Nodes, shareOf), Keys: xslices.ConvertAll(f.Keys, shareOf),
		Convergence:  xslices.ConvertAll(f.Convergence, func(c verdicts.Convergence) Convergence { return c }),
		MoreEpisodes: len(f.OmittedPeriods), Warnings: []string{}, hasInternalError: f.HasInternalError,
	}
	if e := f.Elements; e != nil {
		v.Elements = &Elements{Attempted: e.Attempted, Stable: e.Stable, Lost: e.Lost, NeverRead: e.NeverRead, Stale: e.Stale, StableMS: e.StableMS}
	}
	for _, found := range f.Episodes {
		e := episodeOf(found.Period, found.Description)
		e.KeyName = found.KeyName
		if found.Story != nil {
			e.Divergence = new(*found.Story)
			e.Tell(e.KnownStory()) // now also fills in the sentences of the divergence
		}
		if found.Proof != nil {
			e.Proof = new(anomalyOf(*found.Proof))
		}
		v.Episodes = append(v.Episodes, e)
	}
	for _, p := range f.OmittedPeriods {
		if p.Kind == verdicts.EpisodeDeposedLeader || p.Open != nil {
			v.omittedEpisodes = append(v.omittedEpisodes, episodeOf(p, incident.Description{}))
		}
	}
	v.addClearingAssumptions(f.Cleared)
	v.warnOfAll(f.Notes)
	return v
}

func anomalyOf(a verdicts.Anomaly) Anomaly {
	return Anomaly{
		Kind: a.Kind, Key: a.Key, Node: a.Node, Text: a.Text, Claim: a.Claim,
		Witness: xslices.ConvertAll(a.Witness, witnessOf), Cycle: xslices.ConvertAll(a.Cycle, func(l verdicts.Link) Link { return l }),
	}
}

func witnessOf(w verdicts.Witness) Witness { return w }

func shareOf(s verdicts.Share) Share {
	return Share{Name: s.Name, Reads: s.Reads, StaleReads: s.StaleReads, StalenessMS: s.StalenessMS, VersionsBehind: s.VersionsBehind}
}

func withinOf(w verdicts.Within) Within {
	return Within{Node: w.Node, Behind: w.Behind, Ahead: w.Ahead, Reads: w.Reads, OlderReads: w.OlderReads, LagMS: w.LagMS}
}

// countsOf converts the counts of anomalies. A nil map stays nil.
func countsOf(counts map[verdicts.Kind]int) map[Kind]int {
	if counts == nil {
		return nil
	}
	converted := make(map[Kind]int, len(counts))
	for kind, n := range counts {
		converted[kind] = n
	}
	return converted
}

// convertAnswers converts the answers for some levels from the types of package level to the public ones, or back.
func convertAnswers[ToLevel, ToAnswer, FromLevel, FromAnswer ~string](answers map[FromLevel]FromAnswer) map[ToLevel]ToAnswer {
	converted := make(map[ToLevel]ToAnswer, len(answers))
	for l, answer := range answers {
		converted[ToLevel(l)] = ToAnswer(answer)
	}
	return converted
}

// convertNames converts between the names of package level and the public types for them.
func convertNames[To, From ~string](names []From) []To {
	return xslices.ConvertAll(names, func(name From) To { return To(name) })
}
