package simulator

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/simfaults"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/workloads"
)

// The troubles that only the simulator has.
const (
	// UsualTrouble is the trouble of a run for which nothing else was chosen.
	UsualTrouble = "storm"
	noTrouble    = "none"
)

// Troubles lists the names of all that break something.
func Troubles() []string {
	return xslices.ConvertAll(toys.Families(), func(f toys.Family) string { return f.Name })
}

// troubleNamed returns nil if there is no such trouble.
func troubleNamed(name string) *toys.Family {
	for _, f := range toys.Families() {
		if f.Name == name {
			return &f
		}
	}
	return nil
}

// CheckTrouble returns an error if a name is no trouble of the simulator. The error suggests the troubles of every place.
func CheckTrouble(name string) error {
	if name == "" || name == noTrouble || troubleNamed(name) != nil {
		return nil
	}
	return fmt.Errorf("no trouble %q; %s", name, suggest.Among(name, slices.Concat([]string{noTrouble}, Troubles(), []string{troubles.LastReplica})))
}

// Schedule draws when the faults are to be in force.
func (Deployment) Schedule(p *plan.Plan) error {
	if p.SimulateFaults {
		return drawPlayable(p)
	}
	return nil
}

// drawPlayable leaves in the plan only the faults that the simulator can play. It refuses a word that
// stands for none of them.
func drawPlayable(p *plan.Plan) error {
	var names []string
	for word := range strings.SplitSeq(p.Faults, ",") {
		some, err := playableFaultsOfWord(p, word)
		if err != nil {
			return err
		}
		names = append(names, some...)
	}
	p.Faults = cmp.Or(strings.Join(names, ","), "none")
	p.Schedule = ""
	p.FaultsAtOnce = 1
	if err := p.DrawFaults(); err != nil {
		return err
	}
	p.Pace = nil // which needs real time
	if len(names) == 0 {
		p.SimulateFaults = false
		p.DeposeWithin = 0
	}
	p.Trouble = cmp.Or(p.Trouble, noTrouble)
	return nil
}

// playableFaultsOfWord is playableFaults for one word of --faults.
func playableFaultsOfWord(p *plan.Plan, word string) ([]string, error) {
	faults, err := nemesis.Parse(word, p.NemesisSettings())
	if err != nil {
		return nil, fmt.Errorf("--faults: %w", err)
	}
	names, err := playableFaults(faults, p.Site.Shape)
	if err != nil {
		return nil, fmt.Errorf("--faults %s %s: %w", strings.TrimSpace(word), p.Site.Where, err)
	}
	return names, nil
}

// playableFaults returns the names of the faults that the simulator can play.
// If there are none, the error says why.
func playableFaults(faults []nemesis.Fault, shape systems.Shape) (names []string, err error) {
	for _, f := range faults {
		why := f.Available(shape)
		if !simfaults.Playable(f) {
			why = errors.New("the simulator does not have this fault; use --on local")
		}
		if why == nil {
			names = append(names, f.Name())
		}
		err = cmp.Or(err, why)
	}
	if len(names) > 0 {
		return names, nil
	}
	return nil, err
}

// newPlayer returns what plays the faults in one trial.
func newPlayer(p *plan.Plan) *simfaults.Player {
	player := &simfaults.Player{
		Windows: p.Windows, From: warmupPeriod, Until: warmupPeriod + p.Load - p.Healthy,
		Healthy: p.Healthy, DeposeWithin: p.DeposeWithin, Moves: p.Workload == toys.Leadership,
		Rand: workloads.Rand(uint64(p.Seed), "fault targets"),
	}
	if p.HoldsFaults() {
		player.Overlaps = p.Overlaps
	}
	return player
}

// unplayedFaults returns a doubt for each word of --faults of which no fault was injected.
func unplayedFaults(p *plan.Plan, played []sim.Fault) []verdicts.Note {
	if !p.SimulateFaults {
		return nil
	}
	var texts []string
	for word := range strings.SplitSeq(p.RequestedFaults(), ",") {
		names, _ := playableFaultsOfWord(p, word) // the plan has checked it
		wasPlayed := slices.ContainsFunc(played, func(f sim.Fault) bool { return slices.Contains(names, f.Kind) })
		if len(names) > 0 && !wasPlayed {
			texts = xslices.AppendNew(texts, fmt.Sprintf("the fault %s was not tested: it had no turn in %v; use a longer --time", strings.TrimSpace(word), p.Load))
		}
	}
	return folder.Notes(verdicts.CodeFaultUnplayed, texts...)
}
