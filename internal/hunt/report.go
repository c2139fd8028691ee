package hunt

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/crashimage"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/text/inert"
)

func (c counts) String() string {
	all := xslices.ConvertAll(slices.Sorted(maps.Keys(c)), func(name string) string { return fmt.Sprintf("%s (%d)", name, c[name]) })
	return cmp.Or(strings.Join(all, ", "), "none")
}

// formatPairs lists versions or settings, except the settings that the schedule replaces.
func formatPairs(m map[string]string) (text string) {
	for _, key := range slices.Sorted(maps.Keys(m)) {
		if m[key] != "" && !strings.HasPrefix(key, "fault") && !slices.Contains([]string{"schedule", "time", "depose-within"}, key) {
			text += key + ": " + strings.ReplaceAll(m[key], "\n", " ") + "\n"
		}
	}
	return text
}

// markdownSection returns a heading and a block of code that no text can leave.
func markdownSection(title, text string) string {
	fence := "```"
	for strings.Contains(text, fence) {
		fence += "`"
	}
	return fmt.Sprintf("\n## %s\n\n%stext\n%s\n%s\n", inert.Text(title), fence, inert.Lines(strings.TrimRight(text, "\n")), fence)
}

// Replay returns the flags of run that play a finding, and the folder of the run that showed it.
func (s *State) Replay(f *Finding) (flags []Flag, run string) {
	if !f.hasSchedule() {
		return s.recoveryFlags(f, s.findingDir(f)), s.runDir(f.Run)
	}
	return s.replayFlags(f, s.findingDir(f)), s.runDir(f.Run)
}

// Schedule returns the file with the schedule of a finding.
func (s *State) Schedule(f *Finding) string { return filepath.Join(s.findingDir(f), runs.ScheduleFile) }

// replayFlags returns the flags that play a finding whose schedule is in dir.
func (s *State) replayFlags(f *Finding, dir string) []Flag {
	faults := Flag{Name: "schedule", Value: filepath.Join(dir, runs.ScheduleFile)}
	if len(f.Trial.Faults) == 0 {
		faults = Flag{Name: "faults", Value: "none"}
	}
	return slices.Concat(f.Trial.Flags, s.Subject.Flags, f.Length, []Flag{faults}, f.requiringFlags(dir))
}

// Replay says how findings are played, if not by the command run.
type Replay interface {
	// Command returns the command that plays a schedule in a file.
	Command(schedule string) string
	// Header returns the first lines of that file, from which the command takes the flags.
	Header([]Flag) string
}

// scheduleFile returns the content of a finding's schedule.
func (s *State) scheduleFile(f *Finding) string {
	if s.replay == nil {
		return f.Trial.scheduleText()
	}
	return s.replay.Header(slices.Concat(f.Trial.Flags, f.Length)) + f.Trial.scheduleText()
}

func (s *State) replayCommand(f *Finding, dir string) string {
	if s.replay != nil {
		return s.replay.Command(filepath.Join(dir, runs.ScheduleFile))
	}
	return "stalemate run " + reports.ShellWord(s.Subject.Target) + formatFlags(s.replayFlags(f, dir))
}

// recoveryFlags returns the flags that repeat a finding from its image, which is in dir.
func (s *State) recoveryFlags(f *Finding, dir string) []Flag {
	return slices.Concat(f.Recovery.Flags, s.Subject.Flags, []Flag{imageFlag(dir)}, f.requiringFlags(dir))
}

func (s *State) imageCommand(f *Finding, dir string) string {
	return "stalemate run " + reports.ShellWord(s.Subject.Target) + formatFlags(s.recoveryFlags(f, dir))
}

// Standing says how far a finding was shrunk, and how often it repeats.
func (f *Finding) Standing() string {
	text := fmt.Sprintf("Seen in %s, first after %v. ", english.Count(f.Seen, "trial"), f.After.Round(time.Second))
	if f.Recovery != nil {
		text = f.recoveryStanding()
	} else if f.CrashAt != nil {
		text = fmt.Sprintf("Before it, %v. ", f.CrashAt) + text
	}
	switch {
	case f.Known:
		return text + "This is known behaviour, so it was not shrunk."
	case !f.hasSchedule() && f.Shrinking == 0:
		return text + "No schedule was tried."
	case !f.hasSchedule():
		return text + "No schedule has shown it on a running cluster."
	}
	text += fmt.Sprintf("The schedule keeps %d of %s", f.Trial.faultCount(), english.Count(f.Drawn, "fault"))
	if f.Trial.Rounds > 1 {
		text += fmt.Sprintf(", played %d times in a row", f.Trial.Rounds)
	}
	if !f.Minimal && f.Shrinking == 0 {
		text += " (it was not shrunk)"
	} else if !f.Minimal {
		text += " (shrinking did not finish)"
	}
	switch {
	case f.Exact:
		text += ". Two plays of it had the same history, logs and messages."
	case f.Repeats == 0:
		text += ", and was not repeated."
	default:
		text += fmt.Sprintf(", and failed in %d of %s.", f.Failures, english.Count(f.Repeats, "repeat"))
	}
	if f.Differs != "" {
		text += "\nIts seed does not repeat the run:\n" + f.Differs
	}
	return text
}

// markdownReport returns a finding as Markdown, for the system's bug tracker.
func (s *State) markdownReport(f *Finding, introduction string) string {
	title := strings.ReplaceAll(inert.Text(s.Subject.Target+": "+f.String()), "`", "'")
	text := "# `" + title + "`\n\nFound by stalemate, which runs clients against a cluster, injects faults and checks what the clients saw.\n"
	text += inert.Lines(introduction) + "\n"
	if f.hasImage() {
		text += markdownSection("Command for the nodes' files in "+crashimage.FileName, s.imageCommand(f, ""))
	}
	if f.hasSchedule() {
		text += markdownSection("Command", s.replayCommand(f, ""))
		text += markdownSection("Faults, as "+runs.ScheduleFile, cmp.Or(s.scheduleFile(f), "none"))
	}
	return text + f.policySection() + f.Evidence + s.untestedSection()
}

// untestedSection returns the end of a report, if the trials left something untested.
func (s *State) untestedSection() string {
	lines := s.Covered.Gaps()
	if len(lines) == 0 {
		return ""
	}
	return markdownSection("What the hunt did not test", strings.Join(lines, "\n"))
}

// maxScheduleLinesShown is how many lines of a schedule a summary has.
const maxScheduleLinesShown = 12

// ShortSchedule returns the first lines of a finding's schedule, indented.
func (f *Finding) ShortSchedule() string {
	var b strings.Builder
	shown := f.Trial.Faults[:min(len(f.Trial.Faults), maxScheduleLinesShown)]
	for line := range strings.Lines(Trial{Faults: shown}.scheduleText()) {
		b.WriteString("    " + line)
	}
	if more := len(f.Trial.Faults) - len(shown); more > 0 {
		fmt.Fprintf(&b, "    and %s\n", english.Count(more, "more line"))
	}
	return b.String()
}

// NotTested returns sentences about what the trials could not test, and about the faults without effect.
func (c *Coverage) NotTested() (lines []string) {
	lines = xslices.ConvertAll(c.Gaps(), func(line string) string { return strings.TrimSuffix(line, ".") + "." })
	if c.WhyNoRecovery != "" && c.CoveredPoints() == 0 {
		lines = append(lines, "No crash point was tested, since "+c.WhyNoRecovery+".")
	}
	idle := c.ineffectiveKinds()
	if len(idle) > 0 {
		lines = append(lines, "These faults never took effect, so they were not tested:")
	}
	for _, name := range idle {
		lines = append(lines, fmt.Sprintf("%s, in %s: %s.", name, english.Count(c.Kinds[name].Idle, "attempt"), c.Kinds[name].Why))
	}
	return lines
}

// Results says in sentences how the trials have ended.
func (s *State) Results() []string {
	c := s.Covered
	parts := []string{fmt.Sprint(c.Passed(), " passed")}
	for _, result := range []string{found, ignored, undecided, misread, unformed, failed} {
		if n := c.Trials[result]; n > 0 {
			parts = append(parts, fmt.Sprint(n, " ", result))
		}
	}
	lines := []string{fmt.Sprintf("%s: %s.", english.Count(c.Trials.sum(), "trial"), strings.Join(parts, ", "))}
	if len(c.LeftOut) > 0 && s.Findings == nil {
		commonest := slices.MaxFunc(slices.Sorted(maps.Keys(c.LeftOut)), func(a, b string) int { return c.LeftOut[a] - c.LeftOut[b] })
		lines = append(lines, fmt.Sprintf("Schedules are drawn in advance, so %d of their steps did not fit the moment and were left out. The commonest reason: %s.", c.LeftOut.sum(), commonest))
	}
	for _, v := range s.ignored {
		lines = append(lines, fmt.Sprintf("Ignored in %s: %v", english.Count(v.Seen, "trial"), v.Symptom))
	}
	return lines
}

// Troubled names the last run of each result that is neither a pass nor a finding.
func (s *State) Troubled() (lines []string) {
	for _, result := range []string{undecided, suspected, misread, unformed, failed, troubledRecovery} {
		title := "trial, " + result
		if result == troubledRecovery {
			title = result
		}
		if run := s.Samples[result]; run != "" {
			lines = append(lines, fmt.Sprintf("Last %s: %s", title, s.runDir(run)))
		}
		if why := s.whyOfSample[result]; why != "" {
			lines = append(lines, "  "+why)
		}
	}
	return lines
}

// Summary returns the findings and what was covered, for a terminal.
func (s *State) Summary(style reports.TextOptions) string {
	var b strings.Builder
	say := func(format string, a ...any) {
		fmt.Fprintln(&b, strings.TrimRight(reports.Wrap(fmt.Sprintf(format, a...), style), "\n"))
	}
	c := s.Covered
	fmt.Fprintf(&b, "%s in %s of %s, in %v", english.Count(len(s.Findings), "finding"), english.Count(c.Trials.sum(), "trial"), s.Subject.Target, c.Time.Round(time.Second))
	untested := c.NotTested()
	if len(s.Findings) == 0 && len(untested) > 0 {
		b.WriteString(", but not all was tested")
	}
	b.WriteString("\n")
	for _, line := range untested {
		say("%s", line)
	}
	for _, f := range s.Findings {
		fmt.Fprintf(&b, "\n%v\n", f.Symptom)
		say("%s", f.Standing())
		if !f.Known && f.hasSchedule() {
			b.WriteString(f.ShortSchedule())
		}
		dir := s.findingDir(f)
		fmt.Fprintf(&b, "  report  %s\n  run     %s\n", filepath.Join(dir, reportFile), s.runDir(f.Run))
		if f.hasImage() {
			fmt.Fprintf(&b, "  repeat  %s\n", s.imageCommand(f, dir))
		}
		if f.hasSchedule() {
			fmt.Fprintf(&b, "  play    %s\n", s.replayCommand(f, dir))
		}
		for _, v := range f.Variants {
			say("%v", v)
			fmt.Fprintf(&b, "  run     %s\n", s.runDir(v.Run))
		}
	}
	for _, f := range s.OldFindings {
		fmt.Fprintf(&b, "\nFound earlier: %v\n", f.Symptom)
		say("%s", f.Status())
		fmt.Fprintf(&b, "  report  %s\n  run     %s\n", filepath.Join(s.findingDir(&f.Finding), reportFile), s.runDir(f.Run))
	}
	b.WriteString("\n")
	if c.Operations == 0 { // as in an election
		say("Trials: %v.", c.Trials)
	} else {
		say("Trials: %v; %s checked.", c.Trials, english.Count(c.Operations, "operation"))
	}
	say("Faults that took effect, %.0f a minute: %v.", float64(c.Faults.sum())/max(c.Time, time.Second).Minutes(), c.Faults)
	if len(c.LeftOut) > 0 {
		say("Faults were left out because %v.", c.LeftOut)
	}
	say("Events: %v.", c.Events)
	say("Settings drawn: %v.", c.Settings)
	if len(c.Recoveries) > 0 {
		say("Recoveries from crash images: %v.", c.Recoveries)
	}
	total := s.Total()
	if total.Trials.sum() > c.Trials.sum() {
		say("With earlier commands, which do not count for the result, the hunt has had %s in %v.", english.Count(total.Trials.sum(), "trial"), total.Time.Round(time.Second))
	}
	if s.Outdated != nil {
		say("Before the last change of what is tested, the hunt had %s.", english.Count(s.Outdated.Trials.sum(), "trial"))
	}
	b.WriteString(total.crashPointTable())
	if estimate := total.timeToFullCoverage(s.hasFindingAt); estimate != "" {
		say("%s", estimate)
	}
	for _, line := range s.Troubled() {
		b.WriteString(line + "\n")
	}
	for _, line := range s.leftOutShards {
		say("%s", line)
	}
	if len(s.Shards) < s.Of {
		say("Of %d shards, this covers only %v.", s.Of, s.Shards)
	}
	if !s.Finished && len(s.leftOutShards) == 0 {
		say("The hunt did not finish. The command that began it resumes it.")
	}
	return b.String()
}
