package scenarios

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"runtime"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/machine/version"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/toys"
)

// Setting is the setting in run.json that names the scenario, if the run is one of its acts.
const Setting = "scenario"

// runInfo describes an act as a run. Both the story's own verdict and a later check of the stored
// run follow from this description.
func (s *Scenario) runInfo(index int, place systems.Place) runs.Info {
	a := &s.Acts[index]
	check := a.checkOptions()
	info := runs.Info{
		Name: fmt.Sprintf("%s-%d-%s", s.Name, index+1, a.System), System: a.System, Deployment: string(place), Seed: seed,
		Model: check.Model.String(), Promises: map[string]string{}, GuardsOff: a.Off,
		Versions: map[string]string{"stalemate": version.String(), "go": runtime.Version()},
		Settings: map[string]string{
			Setting:       s.Name,
			"controllers": strconv.Itoa(controllerCount),
			"size":        strconv.Itoa(brokerCount),
			"partitions":  strconv.Itoa(partitionCount),
			"guards-off":  strings.Join(a.Off, ","),
			"guards-on":   strings.Join(a.On, ","),
		},
	}
	for _, step := range a.Steps {
		if step.Verb != "expect" { // a promise for a path that nobody reads would stay undecided
			continue
		}
		path := step.Words[0]
		if level, ok := check.Promises[path]; ok {
			info.Promises[path] = string(level)
		}
	}
	return info
}

func (a *Act) checkOptions() checker.Options {
	trial := toys.Trial{Config: toys.Config{Settings: a.settings()}}
	if a.Subject == ofData {
		trial.Workload = toys.Data
	}
	o := trial.Options()
	if a.Subject == ofTopics {
		o.Model = checker.Register
	}
	return o
}

// finishRun ends the run of an act. Only an act without a verdict is a run that failed.
func (p *player) finishRun(run *runs.Run, failure error) error {
	if p.verdict == nil {
		return run.End(runs.Broken, cmp.Or(failure, errOnlySimulated))
	}
	err := run.WriteWith(runs.HistoryFile, func(w io.Writer) error { return histories.WriteEvents(w, p.events) })
	if err == nil {
		err = runcheck.SaveVerdict(run, p.verdict)
	}
	return errors.Join(err, run.End(runs.Finished, err))
}
