package main

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/protocol"
)

// brokerPath is the read path that the table of troubles is about: Kafka and both models have it.
const brokerPath = string(protocol.ReadBroker)

// troubleTable collects runs for the table of troubles by systems, in any order.
type troubleTable struct {
	program string // as commands call it
	tallies []*troubleTally
}

// troubleTally is a cell with all its runs.
type troubleTally struct {
	reports.CompareCell
	runs []reports.CompareRun
}

// cellOf returns the cell of a run, which it adds if necessary.
func (table *troubleTable) cellOf(t troubleRun) *troubleTally {
	system := t.system()
	for _, c := range table.tallies {
		if c.Trouble == t.Trouble && c.System == system && c.Place == t.Place && slices.Equal(c.Off, t.guardsOff) {
			return c
		}
	}
	c := &troubleTally{CompareCell: reports.CompareCell{Trouble: t.Trouble, System: system, Place: t.Place, Off: t.guardsOff, Verdicts: map[checker.Class]int{}, Untested: map[checker.Class]int{}}}
	table.tallies = append(table.tallies, c)
	return c
}

// addRun counts a run. Only one that has a folder keeps its story, since there may be thousands of the others.
func (table *troubleTable) addRun(t troubleRun, r experiment.Result) {
	run := reports.CompareRun{Seed: t.Seed, Verdict: brokerVerdict(t.Place, r.Verdict), Moment: testedTroubleOf(r.Verdict), Command: t.command(table.program)}
	if r.Run != nil {
		run.Dir = r.Run.Dir
		run.Episode = bestBrokerEpisode(r.Verdict)
	}
	c := table.cellOf(t)
	c.runs = append(c.runs, run)
	c.Runs++
	c.Verdicts[run.Verdict]++
	if raceOccurred(run.Moment) {
		c.Moments++
	} else if _, needsTrigger := troubles.Named(t.Trouble); needsTrigger && run.Verdict != checker.ClassDivergent {
		c.Untested[run.Verdict]++
	}
	if p := comparedVerdict(r.Verdict, brokerPath, false); p != nil {
		c.LagWorstMS = max(c.LagWorstMS, p.StalenessMS.Max)
	}
}

// cells returns the cells with their examples. The cells of a trouble show the same seed, unless that would hide a divergence.
func (table *troubleTable) cells() (all []reports.CompareCell) {
	for _, c := range table.tallies {
		scores := table.seedScores(c.Trouble)
		if len(c.runs) > 0 {
			c.Example = new(slices.MaxFunc(c.runs, func(x, y reports.CompareRun) int {
				return cmp.Or(divergenceScore(x)-divergenceScore(y), scores[x.Seed]-scores[y.Seed], cmp.Compare(y.Seed, x.Seed))
			}))
		}
		all = append(all, c.CompareCell)
	}
	return all
}

// seedScores says how well each seed shows a trouble.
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

// divergenceScore outweighs the moments of all systems.
func divergenceScore(run reports.CompareRun) int {
	if run.Verdict == checker.ClassDivergent {
		return 100
	}
	return 0
}

func testedTroubleOf(v *checker.Verdict) *checker.TestedTrouble {
	if v.Tested == nil {
		return nil
	}
	return v.Tested.Trouble
}

func raceOccurred(m *checker.TestedTrouble) bool { return m != nil && m.MomentCame }

// brokerVerdict returns the verdict on what brokers answered. A real run that missed its moment can only show a divergence.
func brokerVerdict(place systems.Place, v *checker.Verdict) checker.Class {
	p := comparedVerdict(v, brokerPath, false)
	isTested := place == systems.Simulator || raceOccurred(testedTroubleOf(v))
	if p == nil || (!isTested && p.Verdict != checker.ClassDivergent) {
		return checker.ClassUndecided
	}
	return p.Verdict
}

// bestBrokerEpisode returns the episode that shows best what brokers did, or nil.
func bestBrokerEpisode(v *checker.Verdict) *checker.Episode {
	all := slices.DeleteFunc(v.RankedEpisodes(nil), func(e checker.Episode) bool { return e.Path != brokerPath })
	if len(all) == 0 {
		return nil
	}
	score := func(e checker.Episode) (n int) {
		if e.Diverges() {
			n += 2
		}
		if e.Copies != nil {
			n++
		}
		return n
	}
	return new(slices.MaxFunc(all, func(a, b checker.Episode) int { return score(a) - score(b) }))
}

// notesOnOtherDivergentPaths returns a note if a run diverged only where the table does not look, as in the roles of Kafka's brokers.
func notesOnOtherDivergentPaths(t troubleRun, r experiment.Result) (notes []string) {
	if brokerVerdict(t.Place, r.Verdict) == checker.ClassDivergent {
		return nil
	}
	for _, path := range slices.Sorted(maps.Keys(r.Verdict.Paths)) {
		if r.Verdict.Paths[path].Verdict == checker.ClassDivergent {
			notes = append(notes, fmt.Sprintf("%s under %s, seed %d: the table has only the path %s, but the path %s diverged; see %s",
				t.system(), t.Trouble, t.Seed, brokerPath, path, r.Run.Dir))
		}
	}
	return notes
}
