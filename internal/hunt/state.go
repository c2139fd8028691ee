package hunt

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/crashimage"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
)

// format is the version of hunt.json.
const format = migrate.HuntFormat

// Subject is what is hunted. Only hunts of the same target resume and merge.
type Subject struct {
	Target string `json:"target"` // a system's name or an experiment file
	Flags  []Flag `json:"flags"`  // that the user gave
	Faults string `json:"faults"` // to draw from, if not all
}

func (s Subject) String() string {
	if s.Faults == "" {
		return s.Target + formatFlags(s.Flags)
	}
	return s.Target + formatFlags(s.Flags) + formatFlags([]Flag{{Name: "faults", Value: s.Faults}})
}

// State is the content of hunt.json.
type State struct {
	Format  int     `json:"format"`
	Subject Subject `json:"subject"`
	Tested  Tested  `json:"tested,omitempty"`
	// Started is when the last command began.
	Started time.Time `json:"started,omitzero"`
	Seed    int64     `json:"seed"`
	Shards  []int     `json:"shards"`
	Of      int       `json:"of"`
	// Round counts the earlier rounds since the last change of what is tested, and Earlier is what they have covered.
	// Outdated is what was covered before that change, and Resumed what earlier commands have covered in this round.
	// Merged is set for the result of Merge.
	Round    int       `json:"round,omitempty"`
	Earlier  *Coverage `json:"earlier,omitempty"`
	Outdated *Coverage `json:"outdated,omitempty"`
	Resumed  *Coverage `json:"resumed,omitempty"`
	Merged   bool      `json:"merged,omitempty"`
	// Spent is how long it has searched since it last finished.
	Spent    time.Duration `json:"spent_ns"`
	Finished bool          `json:"finished"`
	// Begun counts the trials that were drawn. A kill loses the trials in progress.
	Begun int `json:"begun,omitempty"`
	// Covered, Findings and Samples are about the last command, or each shard's last command. They decide the result.
	Covered  Coverage   `json:"covered"`
	Findings []*Finding `json:"findings,omitempty"`
	// Samples names the last run of each result other than a finding.
	Samples map[string]string `json:"samples,omitempty"`
	// OldFindings and OldSamples are what earlier commands have left.
	OldFindings []*OldFinding     `json:"old_findings,omitempty"`
	OldSamples  map[string]string `json:"old_samples,omitempty"`

	// whyOfSample has the reasons for the results of the samples that this process has kept.
	whyOfSample map[string]string
	ignored     []Variant
	dir         string
	replay      Replay
	// leftOutShards has a sentence for each folder that Merge could not count as a shard.
	leftOutShards []string
}

// Finding is a symptom and the smallest trial that has shown it.
type Finding struct {
	Symptom
	// Seen counts the trials of the search that showed it. The first ended After so long, and had
	// Drawn faults.
	Seen  int           `json:"seen"`
	After time.Duration `json:"after_ns"`
	Drawn int           `json:"drawn"`
	// Inherited is how much of Seen is from earlier rounds.
	Inherited int `json:"inherited,omitempty"`
	// CrashAt is the crash at a point that led to it, if there is one, and AlsoAt has others nearby that did. Findings with
	// the same symptom differ in these points, and all but the first have a Number from 2 on.
	CrashAt *crashimage.Crash  `json:"crash_at,omitempty"`
	AlsoAt  []crashimage.Crash `json:"also_at,omitempty"`
	Number  int                `json:"number,omitempty"`
	// Recovery is nil unless it was found in a crash image.
	Recovery *Recovery `json:"recovery,omitempty"`
	// Variants are other symptoms that probably have the same cause.
	Variants []Variant `json:"variants,omitempty"`

	Trial  Trial  `json:"trial"`
	Length []Flag `json:"length,omitempty"`
	Run    string `json:"run"`
	// FirstRun is set once a later command has taken over the finding. It was Run until then.
	FirstRun string `json:"first_run,omitempty"`
	// Required is what was required of the run. A replay of the finding requires it too.
	Required *runs.Required `json:"required,omitempty"`
	// Unchecked is set if the run has no history that could be checked.
	Unchecked bool          `json:"unchecked,omitempty"`
	Evidence  string        `json:"evidence"`
	Moment    time.Duration `json:"moment_ns"` // of the first anomaly in the run, if known
	// Suspects are the faults of Trial that took effect before that, until it is shrunk.
	Suspects []Fault `json:"suspects,omitempty"`

	Shrinking time.Duration `json:"shrinking_ns"`
	Minimal   bool          `json:"minimal"`
	Repeats   int           `json:"repeats"`
	Failures  int           `json:"failures"`
	// Exact is set if two plays of Trial were the same run. If they should have been, Differs says how they were not.
	Exact   bool   `json:"exact,omitempty"`
	Differs string `json:"differs,omitempty"`
	// played has the faults of the first trial as its run has named them, if Trial has them as they were drawn.
	played []Fault
}

// setExample makes a trial the finding's example.
func (f *Finding) setExample(t Trial, o trialOutcome) {
	f.Trial, f.Length, f.Run, f.Repeats, f.Failures = t, o.length, o.name(), 0, 0
	f.Exact = false
	f.Required = o.required
	f.Unchecked = o.unchecked
	f.Evidence, f.Moment, f.Suspects = o.evidence(f.Symptom)
}

var notInName = regexp.MustCompile(`[^\pL\pN]+`)

func (s Symptom) name() string { return notInName.ReplaceAllString(s.shortLabel(), "-") }

// folderName returns the name of a finding's folder.
func (f *Finding) folderName() string {
	if f.Number > 0 {
		return fmt.Sprint(f.name(), "-", f.Number)
	}
	return f.name()
}

// withoutKnownPaths returns the symptom without the paths that findings have.
func (s *State) withoutKnownPaths(symptom Symptom) Symptom {
	symptom.Paths = slices.DeleteFunc(slices.Clone(symptom.Paths), func(path string) bool {
		return slices.ContainsFunc(s.Findings, func(f *Finding) bool {
			return f.What == symptom.What && f.Cause == symptom.Cause && slices.Contains(f.Paths, path)
		})
	})
	return symptom
}

// findingFor returns the finding that a symptom repeats, or nil if any of it is new.
func (s *State) findingFor(symptom Symptom) *Finding {
	i := slices.IndexFunc(s.Findings, func(f *Finding) bool { return f.isRepeatedBy(symptom) && f.Cause == symptom.Cause })
	if i < 0 || len(s.withoutKnownPaths(symptom).Paths) > 0 {
		return nil
	}
	return s.Findings[i]
}

func (s *State) setSampleRun(result, run string) {
	if s.Samples == nil {
		s.Samples = map[string]string{}
	}
	s.Samples[result] = run
}

// keptRuns names the runs that are kept.
func (s *State) keptRuns() []string {
	names := slices.Collect(maps.Values(s.Samples))
	names = slices.AppendSeq(names, maps.Values(s.OldSamples))
	for _, f := range s.allFindings() {
		names = append(names, f.Run)
		if f.FirstRun != "" {
			names = append(names, f.FirstRun)
		}
		if f.Recovery != nil {
			names = append(names, f.Recovery.Run)
		}
		for _, v := range f.Variants {
			names = append(names, v.Run)
		}
	}
	return names
}

// Decisive returns the folders of the runs that stand for the hunt in reports and in its exit
// code: the runs of the findings that can be checked, or else one run with the best result. But a trial whose
// answers may have been misread comes first, since all others have the same client.
func (s *State) Decisive() (dirs []string) {
	for _, f := range s.Findings {
		if dir := s.runDir(f.Run); !f.Unchecked && !slices.Contains(dirs, dir) {
			dirs = append(dirs, dir)
		}
	}
	if best := cmp.Or(s.Samples[misread], s.Samples[suspected], s.Samples[passed], s.Samples[partly], s.Samples[undecided]); len(s.Findings) == 0 && best != "" {
		return []string{s.runDir(best)}
	}
	return dirs
}

// Coverage sums up the trials of a search.
type Coverage struct {
	Time       time.Duration `json:"time_ns"`
	Operations int           `json:"operations"`
	Trials     counts        `json:"trials"` // by result
	Faults     counts        `json:"faults"` // that took effect
	Events     counts        `json:"events"`
	Settings   counts        `json:"settings"`
	// Kinds has the faults by their names without a target.
	Kinds map[string]Kind `json:"kinds,omitempty"`
	// LeftOut counts why lines of schedules were not carried out.
	LeftOut counts `json:"left_out,omitempty"`
	// Untested has what the trials say that they could not test.
	Untested Gaps `json:"untested,omitempty"`
	// StaleLeaderTrials counts the trials that tested stale-leader reads.
	StaleLeaderTrials int             `json:"stale_leader_trials,omitempty"`
	CrashPoints       []PointCoverage `json:"crash_points,omitempty"`
	// Recoveries counts the recoveries from crash images, by result.
	Recoveries counts `json:"recoveries,omitempty"`
	// WhyNoRecovery says why the images of some trial were of no use.
	WhyNoRecovery string `json:"why_no_recovery,omitempty"`
}

// Kind counts the faults of one kind that took effect, and the faults that did not. Why explains the
// last fault without effect.
type Kind struct {
	Effective int    `json:"effective"`
	Idle      int    `json:"idle"`
	Why       string `json:"why,omitempty"`
}

func (c *Coverage) addKind(name string, k Kind) {
	if c.Kinds == nil {
		c.Kinds = map[string]Kind{}
	}
	old := c.Kinds[name]
	c.Kinds[name] = Kind{old.Effective + k.Effective, old.Idle + k.Idle, cmp.Or(k.Why, old.Why)}
}

// ineffectiveKinds returns the kinds of faults that were tried and never took effect.
func (c *Coverage) ineffectiveKinds() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.Kinds)), func(name string) bool { return c.Kinds[name].Effective > 0 })
}

func (c *Coverage) add(o Coverage) {
	c.Time += o.Time
	c.Operations += o.Operations
	c.StaleLeaderTrials += o.StaleLeaderTrials
	c.Trials.add(o.Trials)
	c.Faults.add(o.Faults)
	c.Events.add(o.Events)
	c.Settings.add(o.Settings)
	c.LeftOut.add(o.LeftOut)
	c.Untested.add(o.Untested)
	for _, p := range o.CrashPoints {
		c.addPoint(p, sumOf)
	}
	c.Recoveries.add(o.Recoveries)
	c.WhyNoRecovery = cmp.Or(o.WhyNoRecovery, c.WhyNoRecovery)
	for name, k := range o.Kinds {
		c.addKind(name, k)
	}
}

// sumOfCoverage returns the sum of some parts, which may be nil.
func sumOfCoverage(parts ...*Coverage) (sum Coverage) {
	for _, part := range parts {
		if part != nil {
			sum.add(*part)
		}
	}
	return sum
}

type counts map[string]int

func (c *counts) add(o counts) {
	if *c == nil {
		*c = counts{}
	}
	for name, n := range o {
		(*c)[name] += n
	}
}

func (c counts) sum() (sum int) {
	for _, n := range c {
		sum += n
	}
	return sum
}

// Passed counts the trials that passed, with all of their faults or without some.
func (c *Coverage) Passed() int { return c.Trials[passed] + c.Trials[partly] }

// Totals counts all trials, and all faults that took effect.
func (c *Coverage) Totals() (trials, faults int) { return c.Trials.sum(), c.Faults.sum() }
