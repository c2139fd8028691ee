package hunt

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/hunt/lab"
	"github.com/stalemate-io/stalemate/internal/machine/testreports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/shell"
)

// GoTest is the Replay of a hunt in virtual time.
type GoTest struct {
	Name string
	// Dir is the directory of the test's package. It is empty for a hunt that may come from another machine.
	Dir string
}

func (t GoTest) Command(schedule string) string {
	command := "go test"
	remark := ""
	if t.Dir == "" {
		remark = " # in the folder of the test"
	} else {
		command += " -C " + shell.Word(t.Dir)
	}
	if short, err := filepath.Rel(t.Dir, schedule); err == nil && filepath.IsLocal(short) {
		schedule = short
	}
	return fmt.Sprintf("%s -run %s -stalemate.schedule=%s%s", command, shell.Word(testreports.Pattern(t.Name)), shell.Word(schedule), remark)
}

// Header returns the version of a schedule and the settings of its trial, in comments that only go test applies.
func (GoTest) Header(flags []Flag) string {
	var header strings.Builder
	header.WriteString(migrate.ScheduleVersionLine() + "\n")
	for _, f := range flags {
		header.WriteString("# set " + f.Name + "=" + f.Value + "\n")
	}
	return header.String()
}

// restoreReplay has go test play the findings of a stored hunt, if its runs were in virtual time.
func (s *State) restoreReplay() (err error) {
	for _, name := range s.keptRuns() {
		if run, unread := runs.Open(s.runDir(name)); unread == nil && run.Info.Deployment == string(systems.InProcess) {
			s.replay = GoTest{Name: s.Subject.Target}
			s.dir, err = filepath.Abs(s.dir) // go test runs in another folder
			return err
		}
	}
	return nil
}

// plainScheduleFile is beside the schedule of a finding in virtual time. It is for a run on real processes.
const plainScheduleFile = "faults.txt"

// PlainSchedule returns the file with just the faults of a finding, or "" if it has none of its own.
func (s *State) PlainSchedule(f *Finding) string {
	if s.replay == nil || f.Trial.faultCount() == 0 {
		return ""
	}
	return filepath.Join(s.findingDir(f), plainScheduleFile)
}

// plainFaults returns the lines of a finding, up to where its settings end them.
func (s *State) plainFaults(f *Finding) string {
	moves := 0
	caveat := ""
	for _, flag := range slices.Concat(f.Trial.Flags, f.Length, s.Subject.Flags) {
		if flag.Name == lab.MovesSetting {
			moves, _ = strconv.Atoi(flag.Value) // the lab has accepted it
		}
		if flag.Name == lab.FirstStartSetting && flag.Value != "none" {
			caveat = "# The trial also had a crash before the load, which no schedule can play: " + flag.Value + "\n"
		}
	}
	lines := f.Trial.allLines()
	for i, line := range lines {
		if !line.awaitsRecovery() {
			continue
		}
		if moves == 1 {
			return caveat + Trial{Faults: lines[:i+1]}.scheduleText()
		}
		moves--
	}
	return caveat + f.Trial.scheduleText()
}
