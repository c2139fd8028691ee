package hunt

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/crashimage"
)

func healthy(Trial) []Symptom { return nil }

func losing(Trial) []Symptom { return []Symptom{{What: lostWrites}} }

// losingEvery returns a bug that shows in the first run, and then in every nth.
func losingEvery(n int) func(Trial) []Symptom {
	plays := 0
	return func(t Trial) []Symptom {
		plays++
		if plays%n != 1 {
			return nil
		}
		return losing(t)
	}
}

// fakeCommand returns a fake hunt of one trial, without shrinking, of a program with a checksum.
func fakeCommand(dir, program string, bug func(Trial) []Symptom) *Hunt {
	h := fake(dir, bug)
	h.Files = Tested{"programs": program}
	h.For = time.Minute
	h.ShrinkFor = 0
	h.findDisks.Do(func() {})
	return h
}

func finish(t *testing.T, h *Hunt) *State {
	t.Helper()
	s, err := h.Run(t.Context())
	must(t, err)
	return s
}

// changeOutcomes lets a test change the outcome of each run of a fake hunt.
func changeOutcomes(h *Hunt, change func(Trial, *trialOutcome) error) {
	play := h.play
	h.play = func(ctx context.Context, t Trial, patient bool) (trialOutcome, error) {
		o, err := play(ctx, t, patient)
		refusal := change(t, &o)
		return o, errors.Join(err, refusal)
	}
}

// isReplay reports whether a trial was not drawn by the search.
func isReplay(t Trial) bool { return t.enough == nil }

// findingCounts has how many findings count, are cleared, and are neither.
type findingCounts struct{ shown, cleared, open int }

func wantFindings(t *testing.T, s *State, want findingCounts) {
	t.Helper()
	open := len(s.Uncleared())
	got := findingCounts{shown: len(s.Findings), cleared: len(s.OldFindings) - open, open: open}
	if got != want {
		t.Fatalf("got %+v, want %+v: %s", got, want, summaryOf(s))
	}
	for _, name := range s.keptRuns() {
		_, err := os.Stat(s.runDir(name))
		must(t, err)
	}
	folders, err := os.ReadDir(filepath.Join(s.dir, findingsDir))
	if len(folders) != len(s.allFindings()) {
		t.Errorf("expected a folder for each finding, found %v: %v", folders, err)
	}
}

// interruptedHunt returns the folder of a hunt of ten minutes that was interrupted after three trials had passed.
func interruptedHunt(t *testing.T) string {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	trials := 0
	h := fakeCommand(t.TempDir(), "v1", func(Trial) []Symptom {
		trials++
		if trials == 4 {
			cancel()
		}
		return nil
	})
	h.For = 10 * time.Minute
	_, err := h.Run(ctx)
	must(t, err)
	return h.Dir
}

func TestAShorterHuntFindsANewBugWhetherOrNotItSeesAChange(t *testing.T) {
	for _, program := range []string{"v1", "v2"} {
		s := finish(t, fakeCommand(interruptedHunt(t), program, losing))
		wantFindings(t, s, findingCounts{shown: 1})
	}
}

func TestOnlyNewTrialsCountForAPass(t *testing.T) {
	for program, wantTotal := range map[string]int{"v1": 8, "v2": 5} {
		h := fakeCommand(interruptedHunt(t), program, healthy)
		h.For = 5 * time.Minute
		s := finish(t, h)
		if s.Covered.Passed() != 5 || s.Total().Trials.sum() != wantTotal {
			t.Errorf("with %s: %s", program, summaryOf(s))
		}
	}

	h := fakeCommand(interruptedHunt(t), "v1", healthy)
	changeOutcomes(h, func(_ Trial, o *trialOutcome) error {
		o.result = failed
		return nil
	})
	s := finish(t, h)
	if s.Decisive() != nil {
		t.Errorf("an old run decides: %v", s.Decisive())
	}
	_, err := os.Stat(s.runDir(s.OldSamples[passed]))
	must(t, err)
}

func TestEachKindOfChangeBeginsANewRound(t *testing.T) {
	reportVersion := func(h *Hunt, version string) {
		changeOutcomes(h, func(_ Trial, o *trialOutcome) error {
			o.versions = testedVersions(map[string]string{"etcd": version, "stalemate": t.TempDir()})
			return nil
		})
	}
	for name, change := range map[string]func(*Hunt){
		"":                func(h *Hunt) { reportVersion(h, "3.5.8") },
		"version of etcd": func(h *Hunt) { reportVersion(h, "3.5.9") },
		"programs":        func(h *Hunt) { h.Files["programs"] = "v2" },
		"settings":        func(h *Hunt) { h.Flags = []Flag{{Name: "size", Value: "5"}} },
		"requirements":    func(h *Hunt) { h.Required.MaxOutage = time.Minute },
	} {
		first := fakeCommand(t.TempDir(), "v1", healthy)
		reportVersion(first, "3.5.8")
		finish(t, first)

		second := fakeCommand(first.Dir, "v1", healthy)
		change(second)
		said := ""
		second.Say = func(format string, a ...any) {
			if strings.HasPrefix(format, "a new round") {
				said += a[0].(string)
			}
		}
		s := finish(t, second)
		if said != name || (s.Outdated == nil) != (name == "") {
			t.Errorf("expected the change %q, found %q: %s", name, said, summaryOf(s))
		}
	}
}

func TestAFixClearsAFindingUntilItsBugIsBack(t *testing.T) {
	for _, fixed := range []string{"v1", "v2"} {
		dir := t.TempDir()
		firstRun := finish(t, fakeCommand(dir, "v1", losing)).Findings[0].Run

		s := finish(t, fakeCommand(dir, fixed, healthy))
		wantFindings(t, s, findingCounts{cleared: 1})
		wantInSummary(t, s, "Found earlier: lost writes It no longer shows: 3 replays passed.")
		if want := []string{s.runDir(s.Samples[passed])}; !slices.Equal(s.Decisive(), want) {
			t.Errorf("%v decide, and not %v", s.Decisive(), want)
		}

		s = finish(t, fakeCommand(dir, "v3", losing))
		wantFindings(t, s, findingCounts{shown: 1})
		if f := s.Findings[0]; f.Run == firstRun || f.FirstRun != firstRun {
			t.Errorf("expected a new run besides %s, found %s and %s", firstRun, f.Run, f.FirstRun)
		}
	}
}

func TestAReplayWithoutAResultClearsNothing(t *testing.T) {
	for name, spoil := range map[string]func(*trialOutcome) error{
		"refused":   func(*trialOutcome) error { return errors.New("no such node") },
		"failed":    func(o *trialOutcome) error { o.result = failed; return nil },
		"undecided": func(o *trialOutcome) error { o.result = undecided; return nil },
		"suspected": func(o *trialOutcome) error { o.result = suspected; return nil },
		"no faults": func(o *trialOutcome) error { o.covered.Faults = nil; return nil },
		"stalled": func(o *trialOutcome) error {
			o.result = found
			o.symptoms = []Symptom{{What: noRecovery}}
			return nil
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			finish(t, fakeCommand(dir, "v1", losing))
			h := fakeCommand(dir, "v2", healthy)
			changeOutcomes(h, func(trial Trial, o *trialOutcome) error {
				if !isReplay(trial) {
					return nil
				}
				return spoil(o)
			})
			wantFindings(t, finish(t, h), findingCounts{open: 1})
			wantFindings(t, finish(t, fakeCommand(dir, "v2", healthy)), findingCounts{cleared: 1})
		})
	}
}

func TestAFindingThatNeedsLuckGetsMoreReplaysAndIsClearedOnlyAfterAChange(t *testing.T) {
	dir := t.TempDir()
	rare := losingEvery(4)
	finish(t, fakeCommand(dir, "v1", rare))
	wantFindings(t, finish(t, fakeCommand(dir, "v1", rare)), findingCounts{shown: 1})

	s := finish(t, fakeCommand(dir, "v1", healthy))
	wantFindings(t, s, findingCounts{open: 1})
	wantInSummary(t, s, "12 replays passed, but it may need luck")
	wantFindings(t, finish(t, fakeCommand(dir, "v2", healthy)), findingCounts{cleared: 1})
}

func TestWhatAReplayOrALaterTrialFindsIsAnotherFinding(t *testing.T) {
	for name, c := range map[string]struct {
		symptom  string
		inReplay bool
		want     findingCounts
	}{
		"another symptom in a replay": {symptom: exited, inReplay: true, want: findingCounts{shown: 1, open: 1}},
		"the same symptom in a trial": {symptom: lostWrites, want: findingCounts{shown: 1, cleared: 1}},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			finish(t, fakeCommand(dir, "v1", losing))
			h := fakeCommand(dir, "v2", healthy)
			changeOutcomes(h, func(trial Trial, o *trialOutcome) error {
				if isReplay(trial) == c.inReplay {
					o.result = found
					o.symptoms = []Symptom{{What: c.symptom}}
				}
				return nil
			})
			wantFindings(t, finish(t, h), c.want)
		})
	}
}

func TestAReplayInjectsNoFaultThatTheUserHasNotConfirmed(t *testing.T) {
	dir := t.TempDir()
	finish(t, fakeCommand(dir, "v1", losing))
	h := fakeCommand(dir, "v1", func(trial Trial) []Symptom {
		if strings.Contains(trial.scheduleText(), "kill") {
			t.Errorf("played\n%s", trial.scheduleText())
		}
		return nil
	})
	h.Faults = "pause"
	h.HasConfirmedFaults = true
	wantFindings(t, finish(t, h), findingCounts{open: 1})
}

// The fix prevents the damaged files, so the old image would still fail.
func TestAFindingOfACrashImageIsReplayedWithNewImages(t *testing.T) {
	dir := t.TempDir()
	huntOn := func(program string, isBroken bool) *State {
		s := newFakeServer(t, dir, 4)
		s.Files = Tested{"programs": program}
		s.ShrinkFor = 0
		s.Repeat = 0
		s.StopOnViolation = true
		s.losesWrites = func(r crashimage.Recovery) bool {
			isFromFile := !slices.ContainsFunc(s.recovered, func(seen crashimage.Recovery) bool { return seen.Image == r.Image })
			return r.Crashes != nil && r.Crashes[0].Op.Name == "a" && (isBroken || isFromFile)
		}
		return s.hunt(t)
	}
	wantFindings(t, huntOn("v1", true), findingCounts{shown: 1})
	wantFindings(t, huntOn("v2", true), findingCounts{shown: 1})
	s := huntOn("v3", false)
	wantFindings(t, s, findingCounts{cleared: 1})
	_, err := crashimage.Read(filepath.Join(s.findingDir(&s.OldFindings[0].Finding), crashimage.FileName))
	must(t, err)
}

// shardFrom hunts as one of two shards, in a copy of an earlier folder unless that is "". It returns the shard's folder.
func shardFrom(t *testing.T, earlier string, shard int, program string, bug func(Trial) []Symptom) string {
	t.Helper()
	h := fakeCommand(t.TempDir(), program, bug)
	h.Shard = shard
	h.Shards = 2
	clock := h.now
	year := int(program[1] - '0') // v2 is hunted after v1
	h.now = func() time.Time { return clock().AddDate(year, 0, 0) }
	if earlier != "" {
		must(t, os.CopyFS(h.Dir, os.DirFS(earlier)))
	}
	finish(t, h)
	return h.Dir
}

func merged(t *testing.T, dirs ...string) *State {
	t.Helper()
	s, err := Merge(t.TempDir(), dirs)
	must(t, err)
	return s
}

func TestNightsReplayTheFindingsOfEarlierNights(t *testing.T) {
	first := merged(t, shardFrom(t, "", 0, "v1", losing), shardFrom(t, "", 1, "v1", healthy))
	wantFindings(t, first, findingCounts{shown: 1})

	second := merged(t, shardFrom(t, first.dir, 0, "v2", healthy), shardFrom(t, first.dir, 1, "v2", losing))
	wantFindings(t, second, findingCounts{shown: 1})

	third := merged(t, shardFrom(t, second.dir, 0, "v3", healthy), shardFrom(t, second.dir, 1, "v3", healthy))
	wantFindings(t, third, findingCounts{cleared: 1})
	if !third.Finished || third.Total().Trials.sum() != 2 || third.Outdated.Trials.sum() != 4 {
		t.Error(summaryOf(third))
	}
}

func TestShardsThatTestedDifferentProgramsNeitherPassNorFailForTheOldOne(t *testing.T) {
	old := shardFrom(t, "", 0, "v1", losing)
	fixed := shardFrom(t, "", 1, "v2", healthy)
	s := merged(t, old, fixed)
	wantFindings(t, s, findingCounts{open: 1})
	wantInSummary(t, s, "does not count, since it differs from", "in this: programs.")
	if s.Finished {
		t.Error("it may pass")
	}

	s = merged(t, shardFrom(t, old, 0, "v2", healthy), fixed)
	wantFindings(t, s, findingCounts{cleared: 1})
	if !s.Finished || len(s.Shards) != 2 {
		t.Error(summaryOf(s))
	}
}

func TestAShardWithoutATrialKeepsAMergeFromPassing(t *testing.T) {
	idle := fakeCommand(t.TempDir(), "v1", healthy)
	idle.Shards = 2
	changeOutcomes(idle, func(_ Trial, o *trialOutcome) error {
		o.result = failed
		return nil
	})
	finish(t, idle)
	s := merged(t, idle.Dir, shardFrom(t, "", 1, "v1", healthy))
	wantInSummary(t, s, "does not count, since it has no trial with a result.")
	if s.Finished {
		t.Error("it may pass")
	}
}

func TestLastNightsMergeAloneDoesNotPassAgain(t *testing.T) {
	first := merged(t, shardFrom(t, "", 0, "v1", healthy), shardFrom(t, "", 1, "v1", healthy))
	if again := merged(t, first.dir); !first.Finished || again.Finished {
		t.Errorf("first %s, and then %s", summaryOf(first), summaryOf(again))
	}
}

func TestChecksumsFollowProgramsAndNoOtherFiles(t *testing.T) {
	dir := t.TempDir()
	write := func(name, content string, mode os.FileMode) {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(content), mode))
	}
	modes := map[string]os.FileMode{"x.yaml": 0o600, "compose.yml": 0o600, "server": 0o700, "server.py": 0o600, "server.log": 0o600, "password": 0o600}
	var paths []string
	for name, mode := range modes {
		write(name, name, mode)
		paths = append(paths, filepath.Join(dir, name))
	}
	record := func() Tested {
		return TestedFiles(filepath.Join(dir, "x.yaml"), []string{filepath.Join(dir, "compose.yml")}, paths)
	}
	for name, want := range map[string]string{
		"x.yaml": "experiment file", "compose.yml": "Compose files", "server": "programs", "server.py": "programs", "server.log": "", "password": "",
	} {
		before := State{Tested: record()}
		write(name, "new "+name, modes[name])
		if got := strings.Join(before.differencesFrom(Subject{}, record()), ", "); got != want {
			t.Errorf("after a change of %s: got %q, want %q", name, got, want)
		}
		write(name, name, modes[name])
	}
}
