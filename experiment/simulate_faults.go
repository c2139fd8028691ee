package experiment

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/experiment/internal/simfaults"
	"github.com/stalemate-io/stalemate/internal/suggest"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/toys"
	"github.com/stalemate-io/stalemate/toys/sim"
	"github.com/stalemate-io/stalemate/workloads"
)

// usualTrouble is the Trouble of a simulated run for which nothing else was chosen.
const usualTrouble = "storm"

// simulatedFaults is what becomes of Experiment.Faults in the simulator.
type simulatedFaults struct {
	names   []string // of those that it is to play
	windows []nemesis.Window
	// unplayed says of each of the others why it is not played.
	unplayed []string
}

// scheduleSimulated finds the trouble, and draws when the faults are to be in force. A fault that
// cannot be played is not refused, because releases accepted any.
func (p *plan) scheduleSimulated() error {
	if !p.SimulateFaults {
		return p.findTrouble()
	}
	var s simulatedFaults
	for word := range strings.SplitSeq(p.Faults, ",") {
		word = strings.TrimSpace(word)
		names, err := p.playable(word)
		if err != nil {
			s.unplayed = append(s.unplayed, notTested(word, err))
		}
		s.names = append(s.names, names...)
	}
	p.Faults = cmp.Or(strings.Join(s.names, ","), "none")
	p.Schedule = ""
	p.FaultsAtOnce = 1
	if err := p.scheduleFaults(); err != nil {
		if p.DeposeWithin < 0 || p.Healthy < 0 { // releases refused these in the simulator
			return err
		}
		s.unplayed = append(s.unplayed, notTested(p.Faults, err))
		s.names = nil
	}
	// The plan's own windows are for nodes that need hardware, and a pace needs real time.
	s.windows = p.windows
	p.windows = nil
	p.pace = nil
	p.simulated = s
	if len(s.names) == 0 {
		p.SimulateFaults = false
		p.DeposeWithin = 0
	}
	if p.Trouble == "" {
		p.Trouble = noTrouble
		if len(s.names) == 0 && len(s.unplayed) > 0 {
			p.Trouble = usualTrouble
			s.unplayed[len(s.unplayed)-1] += "; the trouble " + usualTrouble + " was played instead"
		}
	}
	return p.findTrouble()
}

// playable returns the names of the faults that a word stands for and that the simulator can play.
// If there are none, the error says why.
func (p *plan) playable(word string) (names []string, err error) {
	settings := p.nemesisSettings()
	faults, err := nemesis.Parse(word, settings)
	if err != nil {
		hint := suggest.See("stalemate help faults " + p.System.Describe().Name)
		if meant := nemesis.Meant(word, settings); meant != "" {
			hint = suggest.Question(meant)
		}
		return nil, errors.New("there is no such fault; " + hint)
	}
	for _, f := range faults {
		why := f.Available(*settings.Shape)
		if !simfaults.Playable(f) {
			why = errors.New("the simulator cannot play it")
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

func notTested(fault string, why error) string {
	return "the fault " + fault + " was not tested: " + why.Error()
}

// player returns what plays the faults in one trial.
func (p *plan) player() *simfaults.Player {
	return &simfaults.Player{
		Windows: p.simulated.windows, From: warmup, Until: warmup + p.Load - p.Healthy,
		Healthy: p.Healthy, DeposeWithin: p.DeposeWithin, Moves: p.Workload == toys.Leadership,
		Rand: workloads.Rand(uint64(p.Seed), "fault targets"),
	}
}

// unplayedFaults returns a warning for each fault that was asked for, and is not among those played.
func (p *plan) unplayedFaults(played []sim.Fault) []checker.Note {
	texts := slices.Clone(p.simulated.unplayed)
	for _, name := range slices.Compact(slices.Sorted(slices.Values(p.simulated.names))) {
		if !slices.ContainsFunc(played, func(f sim.Fault) bool { return f.Kind == name }) {
			texts = append(texts, notTested(name, fmt.Errorf("it had no turn in %v; use a longer --time", p.Load)))
		}
	}
	return notes(checker.CodeFaultUnplayed, texts)
}

// CanSimulate reports whether the simulator can play a fault, given a cluster that can have it.
func CanSimulate(f nemesis.Fault) bool { return simfaults.Playable(f) }
