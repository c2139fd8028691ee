package findings

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file groups wrong reads into episodes, which are periods in which one node served such reads. An episode
// may have thousands of them, so it also chooses one anomaly that stands for all.

// Episode is a period of wrong reads with its description.
type Episode struct {
	Period      *incident.Period
	Description incident.Description
	// KeyName is the user's name for the period's key, if there is one.
	KeyName string
	// Proof is set for the worst episode and the worst deposed leader of each path, and Story for an episode with contradictory reads.
	Proof *verdicts.Anomaly
	Story *divergence.Story
}

// proofOf returns an anomaly that has one of the wrong reads of the episode p, or nil.
//
// It prefers a contradictory read, which is a read that lag cannot explain. If v.Anomalies has no
// anomaly with such a read yet, proofOf builds one and adds it. Otherwise it uses the stalest read.
func proofOf(x *explain.Explainer, p *incident.Period, v *Path) *verdicts.Anomaly {
	// A Witness is one operation of a proof, and is identified by the position of its invocation.
	isOfEpisode := func(w verdicts.Witness) bool {
		return slices.ContainsFunc(p.Contradictory, func(read int32) bool { return int(x.History.Operations[read].Invoked) == w.Index })
	}
	for _, a := range v.Anomalies {
		if a.Kind.Divergent() && slices.ContainsFunc(a.Witness, isOfEpisode) {
			return &a
		}
	}
	if x.Contradiction != nil && len(p.Contradictory) > 0 {
		if a := x.Contradiction(p.Contradictory[0]); a != nil {
			// List the anomaly, because a run looks for the causes only of listed anomalies.
			v.Anomalies = append(v.Anomalies, *a)
			slices.SortStableFunc(v.Anomalies, func(a, b verdicts.Anomaly) int { return a.Kind.Graver(b.Kind) })
			return a
		}
	}
	s := p.Stalest
	switch {
	case p.StaleReads == 0:
		return nil
	case x.Order != nil: // the order of the writes is known, which allows a fuller description
		return new(x.StaleRead(&s, verdicts.KindStale))
	}
	read := &x.History.Operations[s.Op]
	return &verdicts.Anomaly{
		Kind: verdicts.KindStale, Key: x.Key(read.Key), Node: x.History.Nodes[read.Node], Witness: x.Witness(s.Op, s.Missed),
		Text: fmt.Sprintf("%s, missed what was known from the %s", x.Text(s.Op), x.Text(s.Missed)),
	}
}

// SetEpisodes sets the episodes of one read path. It gets the wrong reads from x.wrong,
// which must not be nil, and the proofs from x.proofOf. A panic only adds a warning, since a bug in
// an explanation must not cost the verdict.
func SetEpisodes(c *prepare.Input, v *Path, x *explain.Explainer) {
	failed := Safely(func() {
		cluster := c.Cluster()
		periods := cluster.Periods(x.WrongReads())
		listed := min(len(periods), verdicts.MaxEpisodes)
		v.OmittedPeriods = periods[listed:]
		// The conclusion that a node was not a deposed leader may need an assumption, such as "a
		// killed leader comes back as a follower". The verdict must name these assumptions, even for
		// the periods beyond MaxEpisodes.
		for _, p := range periods {
			if p.Kind != verdicts.EpisodeDeposedLeader {
				v.Cleared |= p.Assumes
			}
		}
		// Periods come worst first, and only the first of each path gets a proof. So does its first deposed
		// leader, which a requirement may forbid by itself.
		totals := totalsByPath(periods, v)
		hasProof := map[string]bool{}
		hasDeposedProof := map[string]bool{}
		for _, p := range periods[:listed] {
			// If staleness was not measured exactly, the true numbers may be higher.
			p.LowerBounds = (v.LowerBounds || !v.Measured) && p.StaleReads > 0
			// The node of rolled-back writes is the leader that lost them, and not the one that fed the reads.
			p.ClientCache = histories.IsClientCache(c.History, p.Path) && p.Kind != verdicts.EpisodeRolledBack
			total := totals[p.Path]
			total.SharesPeriod = slices.ContainsFunc(periods[:listed], p.SharesPeriodWith)
			description := cluster.Describe(p, total)
			e := Episode{Period: p, Description: description, KeyName: cluster.KeyNames[p.Key]}
			if len(p.Contradictory) > 0 {
				// Contradictory reads are a divergence, so the episode needs a story. Start with a
				// placeholder, which package checker replaces if it can explain the reads.
				e.Story = placeholderStory(c.History, &c.History.Operations[p.Contradictory[0]])
			}
			isDeposed := p.Kind == verdicts.EpisodeDeposedLeader
			if !hasProof[p.Path] || (isDeposed && !hasDeposedProof[p.Path]) {
				e.Proof = proofOf(x, p, v)
			}
			hasProof[p.Path] = true
			hasDeposedProof[p.Path] = hasDeposedProof[p.Path] || isDeposed
			v.Episodes = append(v.Episodes, e)
		}
	})
	if failed != "" {
		v.ReportInternalError("some episodes are not shown: " + failed)
	}
}

// totalsByPath compares the stale reads of the episodes with those that v counts.
func totalsByPath(periods []*incident.Period, v *Path) map[string]incident.Totals {
	counts := map[string]int{}
	sum := 0
	for _, p := range periods {
		counts[p.Path] += p.StaleReads
		sum += p.StaleReads
	}
	hasNoCount := !v.Measured && v.StaleReads == 0
	totals := map[string]incident.Totals{}
	for path, count := range counts {
		total := incident.Totals{AreIncluded: sum <= v.StaleReads || hasNoCount}
		if count == v.StaleReads {
			total.StaleReads = count
		}
		totals[path] = total
	}
	return totals
}

// placeholderStory returns a story that only says that a read fits no order. It stays if no better
// story is found.
func placeholderStory(h *histories.History, read *histories.Operation) *divergence.Story {
	node := h.Nodes[read.Node]
	return &divergence.Story{
		Kind: divergence.Other, Summary: words.Reader(h, node, h.Paths[read.Path]) + " " + verdicts.FitsNoOrder, Outcome: divergence.Unknown,
		Facts: []divergence.Fact{{Role: divergence.Conflicting, Index: int(read.Invoked), Node: node, AtMS: words.KnownMS(read.Return)}},
	}
}
