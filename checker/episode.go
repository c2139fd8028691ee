package checker

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// A failing history may have thousands of wrong reads, too many to list. A read is wrong if it is
// stale (it missed an acknowledged write) or contradictory (no single order of the writes explains
// it). So a verdict lists episodes, such as "n2 served 40 stale reads between 5 s and 8 s".
//
// Package incident groups the wrong reads into values of the type incident.Period, for one read path
// (one way to read, such as a local read). episodeOf completes the Episode of each, and
// gatherEpisodes merges the episodes of all paths into one list.

// episodeOf returns the episode of a period with its description, but without a proof or a story.
func episodeOf(p *incident.Period, description incident.Description) Episode {
	e := p.Episode
	e.DeposedLeader = e.Kind == verdicts.EpisodeDeposedLeader
	if description.Successor != nil {
		e.Successor = new(newTerm(description.Successor))
	}
	setCause(&e, description.Candidates)
	e.Tell(words.Story{Steps: description.Steps, Format: description.Format})
	return e
}

// setCause names the faults that may have caused an episode: in Fault if there is one, and in Candidates if there are several.
func setCause(e *Episode, candidates []*recorded.Fault) {
	faults := xslices.ConvertAll(candidates, func(f *recorded.Fault) verdicts.Fault { return faultOf(&f.FaultSpan) })
	if len(faults) == 1 {
		e.Fault = &faults[0]
	} else if len(faults) > 1 {
		e.Candidates = &faults
	}
}

// gatherEpisodes moves the episodes of all paths up to v, sorts them with the worst first, and sets
// v.Leaders.
func gatherEpisodes(h *histories.History, v *draft) {
	v.Leaders = clusterTerms(h)
	if v.Episodes == nil {
		v.Episodes = []Episode{}
	}
	together := v.takeEpisodesOfPaths()
	v.addEpisodesOfTogether(together)
	slices.SortStableFunc(v.Episodes, func(a, b Episode) int { return incident.WorseFirst(&a, &b) })
}

// takeEpisodesOfPaths removes the episodes from all of v.paths. It moves each single path's episodes to v, and
// returns the episodes that were found by checking several paths together.
func (v *draft) takeEpisodesOfPaths() (together []Episode) {
	for _, name := range slices.Sorted(maps.Keys(v.paths)) {
		p := v.paths[name]
		if name == verdicts.Together {
			together = p.Episodes
		} else {
			v.Episodes = append(v.Episodes, p.Episodes...)
			v.MoreEpisodes += p.MoreEpisodes
		}
		v.omittedEpisodes = append(v.omittedEpisodes, p.omittedEpisodes...)
		// Also move up the assumptions under which the path's nodes were cleared of being deposed
		// leaders.
		v.addClearingAssumptions(p.BasisOfLeaders().Cleared)
		p.LeaderBasis = nil
		p.Episodes = nil
		p.omittedEpisodes = nil
		p.MoreEpisodes = 0
	}
	return together
}

// addEpisodesOfTogether adds to v the episodes that were found by checking several paths together. That check
// mostly finds the same reads again, so an episode is added only in three cases:
//
//   - No single path has any episode.
//   - The episode has contradictory reads, and no single path has any.
//   - The episode is the best evidence of a deposed leader so far (addsBlame).
func (v *draft) addEpisodesOfTogether(together []Episode) {
	contradicts := func(e Episode) bool { return e.ContradictoryReads > 0 }
	pathsHaveEpisodes := len(v.Episodes) > 0
	pathsHaveContradiction := slices.ContainsFunc(v.Episodes, contradicts)
	for _, e := range together {
		markAsTogether(&e)
		addsContradiction := !pathsHaveContradiction && contradicts(e)
		if !pathsHaveEpisodes || addsContradiction || addsBlame(&e, v.Episodes) {
			v.Episodes = append(v.Episodes, e)
		}
	}
}

// markAsTogether marks an episode of the check of all paths together. Its reads may not be stale on their own path.
func markAsTogether(e *Episode) {
	e.Path = verdicts.Together
	story := e.KnownStory()
	story.Steps = slices.Clone(story.Steps)
	for i := range story.Steps {
		if story.Steps[i].Rank == words.Behaviour {
			story.Steps[i].Clause += ", if all paths are judged together"
		}
	}
	e.Tell(story)
}

// addsBlame reports whether the episode e is stronger evidence of a deposed leader than any of the
// other episodes. A proven deposed leader is the strongest evidence, followed by a possible one
// (Open).
func addsBlame(e *Episode, others []Episode) bool {
	saysAsMuch := func(other Episode) bool { return other.DeposedLeader || (other.Open != nil && !e.DeposedLeader) }
	return (e.DeposedLeader || e.Open != nil) && !slices.ContainsFunc(others, saysAsMuch)
}

// faultOf converts a fault of the history to the form that a verdict shows.
func faultOf(f *histories.FaultSpan) verdicts.Fault {
	return verdicts.Fault{Name: f.Name, Targets: f.Targets, FromMS: words.KnownMS(f.From), ToMS: words.KnownMS(f.To)}
}

// addClearingAssumptions records the assumptions that were needed to conclude that a node was not a
// deposed leader. For example, a stale read at a restarted node counts as mere lag only if we assume
// that a killed leader comes back as a follower. A pass must name such assumptions, so they are
// collected in the bit set LeaderBasis.Cleared.
func (v *draft) addClearingAssumptions(assumes verdicts.Assumptions) {
	basis := v.BasisOfLeaders()
	if hasNew := assumes&^basis.Cleared != 0; hasNew {
		basis.Cleared |= assumes
		v.LeaderBasis = &basis
	}
}
