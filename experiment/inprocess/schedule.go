package inprocess

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/stalemate-io/stalemate/experiment/internal/bubble"
	"github.com/stalemate-io/stalemate/internal/hunt"
	"github.com/stalemate-io/stalemate/internal/hunt/lab"
	"github.com/stalemate-io/stalemate/internal/shell"
	"github.com/stalemate-io/stalemate/internal/testreports"
	"github.com/stalemate-io/stalemate/internal/textlines"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/systems"
)

// A schedule that a hunt writes begins with the settings of its trial, in comments that other readers ignore:
//
//	# set keys=5
//	at 0s for 1s isolate-leader
const settingPrefix = "# set "

var settingLine = regexp.MustCompile(`^#\s*set\s+([\w-]+)\s*=\s*(.*)$`)

// replay implements hunt.Replay for the test with a name.
type replay struct{ test string }

func (r replay) Command(schedule string) string {
	if short, err := filepath.Rel(testreports.PackageDir, schedule); err == nil && filepath.IsLocal(short) {
		schedule = short
	}
	return fmt.Sprintf("go test -C %s -run %s -stalemate.schedule=%s", shell.Word(testreports.PackageDir), shell.Word(bubble.Pattern(r.test)), shell.Word(schedule))
}

// debugCommand returns the command that plays a schedule under Delve.
func (r replay) debugCommand(schedule, dir string) string {
	script := shell.Word(filepath.Join(dir, "debug.sh"))
	return fmt.Sprintf("%s -stalemate.debug=%s && sh %[2]s", r.Command(schedule), script)
}

func (replay) Header(flags []lab.Flag) string {
	var header strings.Builder
	for _, f := range flags {
		header.WriteString(settingPrefix + f.Name + "=" + f.Value + "\n")
	}
	return header.String()
}

// readSchedule returns the trial in a file.
func readSchedule(file string, l *bubble.Lab) (*hunt.Trial, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	lines, err := textlines.Split(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	trial := &hunt.Trial{Flags: []lab.Flag{{Name: "seed", Value: "1"}}}
	for i, line := range lines {
		setting := settingLine.FindStringSubmatch(strings.TrimSpace(line))
		if setting == nil {
			continue
		}
		f := lab.Flag{Name: setting[1], Value: setting[2]}
		if _, err := l.Prepare([]lab.Flag{f}); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", file, i+1, err)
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
