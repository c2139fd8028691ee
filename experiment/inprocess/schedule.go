package inprocess

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/bubble"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/hunt"
	"github.com/stalemate-io/stalemate/internal/hunt/lab"
	"github.com/stalemate-io/stalemate/internal/machine/testreports"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/shell"
	"github.com/stalemate-io/stalemate/internal/text/textlines"
	"github.com/stalemate-io/stalemate/nemesis"
)

func replayOf(test string) hunt.GoTest { return hunt.GoTest{Name: test, Dir: testreports.PackageDir} }

// debugCommand turns the command of a play into one that does it under Delve. Its script goes to a directory.
func debugCommand(play, dir string) string {
	return fmt.Sprintf("%s -stalemate.debug=%s && sh %[2]s", play, shell.Word(filepath.Join(dir, "debug.sh")))
}

// readSchedule returns the trial in a file.
func readSchedule(file string, l *bubble.Lab) (*hunt.Trial, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	lines, err := migrate.UpgradeSchedule(textlines.Split(text))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	trial := &hunt.Trial{Flags: []lab.Flag{{Name: "seed", Value: "1"}}}
	for _, setting := range plan.SettingsInSchedule(lines) {
		f := lab.Flag{Name: setting.Name, Value: setting.Value}
		if _, err := l.Prepare([]lab.Flag{f}); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", file, setting.Line, err)
		}
		if f.Name == "seed" {
			trial.Flags[0] = f
		} else {
			trial.Flags = append(trial.Flags, f)
		}
	}
	x, err := l.Prepare(trial.Flags)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	shape := systems.ShapeIn(x.System, x.Place)
	steps, err := nemesis.ParseSteps(text, file, nemesis.Settings{Shape: &shape})
	if err == nil && len(steps) == 0 && len(trial.Flags) == 1 { // a finding that needs no fault still has settings
		err = fmt.Errorf("%s: expected lines such as \"at 3s for 5s kill-leader\", found none", file)
	}
	trial.Faults = hunt.Lines(steps)
	return trial, err
}
