package comparecmd

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file builds the table of troubles that compare and demo print. It has a row for each trouble
// (a schedule of faults that aims at one race in Kafka's control plane) and a column for each
// system. Each cell counts the verdicts of its runs, and shows one run as an example.
//
// Faults do not always hit at the right moment, so a run can miss its race. Such a run does not
// show that the system survives the race. So each cell also counts the runs in which the race
// occurred. In the names of fields, such as Moments and MomentCame, "moment" means that race.

// BrokerPath is the read path (the way of reading) that the table reports on: asking a broker who
// leads a partition. It is the path that real Kafka and both of our models have in common.
const BrokerPath = string(protocol.ReadBroker)

// troubleTable collects the runs for the table. Runs may be added in any order. The cells keep the
// order in which cellOf first saw them.
type troubleTable struct {
	program string // the program's name in the commands that repeat a run
	tallies []*troubleTally
}

// troubleTally is a cell with all its runs.
type troubleTally struct {
	reports.CompareCell
	runs []reports.CompareRun
}

// cellOf returns the cell that a run belongs to, and creates it if necessary. Runs share a cell if
// they have the same trouble, system and place, and the same guards (Kafka's protections) off.
func (table *troubleTable) cellOf(t troubleRun) *troubleTally {
	system := t.system()
	for _, c := range table.tallies {
		if c.Trouble == t.Trouble && c.System == system && c.Place == t.Place && slices.Equal(c.Off, t.guardsOff) {
			return c
		}
	}
	c := &troubleTally{CompareCell: reports.CompareCell{Trouble: t.Trouble, System: system, Place: t.Place, Off: t.guardsOff, Verdicts: map[verdicts.Class]int{}, Untested: map[verdicts.Class]int{}}}
	table.tallies = append(table.tallies, c)
	return c
}

// addRun counts a finished run in its cell.
func (table *troubleTable) addRun(t troubleRun, r experiment.Result) {
	run := reports.CompareRun{Seed: t.Seed, Verdict: brokerVerdict(t.Place, r.Verdict), Moment: testedTroubleOf(r.Verdict), Command: t.command(table.program)}
	// An episode describes one period in which a node gave stale or contradictory answers. Keep one
	// only if the run is stored in a folder, because there may be thousands of simulated runs that
	// are not.
	if r.Run != nil {
		run.Dir = r.Run.Dir
		run.Episode = bestBrokerEpisode(r.Verdict)
		run.DeposedLeader = deposedLeaderOffBrokerPath(r.Verdict)
	}
	c := table.cellOf(t)
	c.runs = append(c.runs, run)
	c.Runs++
	c.Verdicts[run.Verdict]++
	if raceOccurred(run.Moment) {
		c.Moments++
	} else if _, aimsAtRace := troubles.Named(t.Trouble); aimsAtRace && run.Verdict != verdicts.ClassDivergent {
		// The run missed its race and did not diverge, so its verdict proves little. The printed
		// table leaves the runs in Untested out of the counts in Verdicts.
		c.Untested[run.Verdict]++
	}
	if p := verdictOnBrokerPath(r.Verdict); p != nil {
		c.LagWorstMS = max(c.LagWorstMS, p.StalenessMS.Max)
	}
}

// cells returns all cells, each with one of its runs as the example. The example is chosen by these
// rules, in order:
//
//  1. A divergent run is better than any other.
//  2. The run's seed has the highest score in seedScores. All cells of a row use the same scores,
//     so they tend to show the same seed, which makes the systems easy to compare.
//  3. The run has the lowest seed.
func (table *troubleTable) cells() (all []reports.CompareCell) {
	for _, c := range table.tallies {
		scores := table.seedScores(c.Trouble)
		if len(c.runs) > 0 {
			c.Example = new(slices.MaxFunc(c.runs, func(x, y reports.CompareRun) int {
				// The seeds are compared in reverse, so that the lowest is the maximum.
				return cmp.Or(divergenceScore(x)-divergenceScore(y), scores[x.Seed]-scores[y.Seed], cmp.Compare(y.Seed, x.Seed))
			}))
		}
		all = append(all, c.CompareCell)
	}
	return all
}

// seedScores rates how well each seed demonstrates a trouble, summed over all systems. A run earns
// divergenceScore, plus one point if its race occurred.
func (table *troubleTable) seedScores(trouble string) map[int64]int {
	scores := map[int64]int{}
	for _, c := range table.tallies {
		if c.Trouble != trouble {
			continue
		}
		for _, run := range c.runs {
			scores[run.Seed] += divergenceScore(run)
			if raceOccurred(run.Moment) {
				scores[run.Seed]++
			}
		}
	}
	return scores
}

// divergenceScore returns the points for a divergent run. One divergence outweighs the points that
// a seed can earn from races on all systems together.
func divergenceScore(run reports.CompareRun) int {
	if run.Verdict == verdicts.ClassDivergent {
		return 100
	}
	return 0
}

// testedTroubleOf returns the verdict's record of whether the trouble's race occurred, or nil.
func testedTroubleOf(v *verdicts.Verdict) *verdicts.TestedTrouble {
	if v.Tested == nil {
		return nil
	}
	return v.Tested.Trouble
}

func raceOccurred(t *verdicts.TestedTrouble) bool { return t != nil && t.MomentCame }

// verdictOnBrokerPath returns the part of v that is about BrokerPath, or nil. If the clients' reads
// leave it undecided, the system's own log of commits may decide it.
func verdictOnBrokerPath(v *verdicts.Verdict) *verdicts.PathResult {
	const isOnlyPath = false // so look in v.Paths, and not at v itself
	return comparedVerdict(v, BrokerPath, isOnlyPath)
}

// brokerVerdict returns the class, such as divergent, that the table records for a run. That is the
// class on BrokerPath, with one exception: a run on real nodes that missed its race and did not
// diverge is undecided. A simulated run keeps its class even then, and addRun only counts it in
// Untested.
func brokerVerdict(place systems.Place, v *verdicts.Verdict) verdicts.Class {
	p := verdictOnBrokerPath(v)
	isTested := place == systems.Simulator || raceOccurred(testedTroubleOf(v))
	if p == nil || (!isTested && p.Class != verdicts.ClassDivergent) {
		return verdicts.ClassUndecided
	}
	return p.Class
}

// bestBrokerEpisode returns the episode on BrokerPath that makes the best example, or nil. It
// prefers a divergence, and then an episode that records what each node's copy of the data held.
func bestBrokerEpisode(v *verdicts.Verdict) *verdicts.Episode {
	all := slices.DeleteFunc(v.RankedEpisodes(nil), func(e verdicts.Episode) bool { return e.Path != BrokerPath })
	if len(all) == 0 {
		return nil
	}
	score := func(e verdicts.Episode) (n int) {
		if e.Diverges() {
			n += 2
		}
		if e.Copies != nil {
			n++
		}
		return n
	}
	return new(slices.MaxFunc(all, func(a, b verdicts.Episode) int { return score(a) - score(b) }))
}

// deposedLeaderOffBrokerPath returns the worst episode of a deposed leader on another path than BrokerPath, or nil.
func deposedLeaderOffBrokerPath(v *verdicts.Verdict) *verdicts.Episode {
	for _, e := range v.RankedEpisodes(nil) {
		if e.DeposedLeader && e.Path != BrokerPath {
			return &e
		}
	}
	return nil
}

// dirs returns the folders of the runs that were stored.
func (table *troubleTable) dirs() (dirs []string) {
	for _, c := range table.tallies {
		for _, run := range c.runs {
			if run.Dir != "" {
				dirs = append(dirs, run.Dir)
			}
		}
	}
	return dirs
}

// notesOnOtherDivergentPaths returns a note for each read path that diverged although BrokerPath
// did not. Without the notes, the table would hide such a divergence.
//
// r.Run must not be nil. Only comparisons on real nodes call this, and they store every run.
func notesOnOtherDivergentPaths(t troubleRun, r experiment.Result) (notes []string) {
	if brokerVerdict(t.Place, r.Verdict) == verdicts.ClassDivergent {
		return nil
	}
	for _, path := range slices.Sorted(maps.Keys(r.Verdict.Paths)) {
		if r.Verdict.Paths[path].Class == verdicts.ClassDivergent {
			notes = append(notes, fmt.Sprintf("%s under %s, seed %d: the table has only the path %s, but the path %s diverged; see %s",
				t.system(), t.Trouble, t.Seed, BrokerPath, path, r.Run.Dir))
		}
	}
	return notes
}
