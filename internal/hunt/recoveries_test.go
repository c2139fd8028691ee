package hunt

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/crashimage"
	"github.com/stalemate-io/stalemate/internal/machine/foldercopy"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/nemesis"
)

// fakePoints returns the points of the fake server: five operations, each in two roles and after two others.
func fakePoints() (points []nemesis.CrashPoint) {
	for _, file := range []string{"a", "b", "c", "d", "e"} {
		for _, role := range []string{"leader", "follower"} {
			for _, previous := range []systems.FileOp{{Kind: systems.ProcessStart}, {Kind: systems.FileRemove, Name: "old"}} {
				points = append(points, nemesis.CrashPoint{Role: role, Op: systems.FileOp{Kind: systems.FileSync, Name: file}, Previous: previous})
			}
		}
	}
	return points
}

// fakeImages returns what a trial of that server saves.
func fakeImages(request *crashimage.Request) *crashimage.Set {
	source := &crashimage.Source{Identity: new(systems.Identity)}
	files := map[string]foldercopy.Folder{"n1": nil, "n2": nil, "n3": nil}
	set := &crashimage.Set{Source: source, Passes: map[nemesis.CrashPoint]int{}, Control: &crashimage.Image{Source: source, Files: files}}
	for _, point := range fakePoints() {
		set.Passes[point] = 1
		for _, powerLoss := range []bool{false, true} {
			isWanted := (powerLoss && request.PowerLosses) || (!powerLoss && request.Kills)
			if isWanted && request.PassOf(point) > 0 {
				crashes := []crashimage.Crash{{CrashPoint: point, PowerLoss: powerLoss}}
				set.Images = append(set.Images, &crashimage.Image{Source: source, Node: "n1", Crashes: crashes, Pass: 1, Minority: []string{"n3"}, Files: files})
			}
		}
	}
	return set
}

// fakeServer is a hunt in which each trial and each recovery takes a minute.
type fakeServer struct {
	*Hunt
	recovered []crashimage.Recovery // in the search, without the controls
	trials    int
	// losesWrites says whether a recovery fails, and scheduleFails whether a line of a schedule does.
	losesWrites   func(crashimage.Recovery) bool
	scheduleFails func(line Fault) bool
}

func newFakeServer(t *testing.T, dir string, minutes time.Duration) *fakeServer {
	t.Helper()
	if err := places.FindDisks(t.Context(), systems.Processes); err != nil {
		t.Skip(err)
	}
	s := &fakeServer{Hunt: fake(dir, func(Trial) []Symptom { return nil })}
	s.losesWrites = func(crashimage.Recovery) bool { return false }
	s.scheduleFails = func(Fault) bool { return false }
	s.Faults = "kill,power-loss,kill-all"
	s.For = minutes * time.Minute
	play := s.play
	s.play = func(ctx context.Context, trial Trial, patient bool) (trialOutcome, error) {
		o, err := play(ctx, trial, patient)
		if _, err := nemesis.ParseScript([]byte(trial.scheduleText()), "", nemesis.Settings{Signs: systems.Signs{systems.CatchUp: "."}}); err != nil && trial.Faults != nil {
			t.Errorf("%v in\n%s", err, trial.scheduleText())
		}
		recovery := trial.recovery
		if recovery == nil && trial.startsFromImage() {
			read, err := crashimage.Read(trial.Flags[len(trial.Flags)-1].Value)
			must(t, err)
			recovery = &read
		} else if recovery != nil && recovery.Crashes != nil {
			s.recovered = append(s.recovered, *recovery)
		}
		if trial.images != nil {
			s.trials++
			o.saved = fakeImages(trial.images)
		}
		o.majorityServed = recovery != nil && recovery.MajorityFirst
		if (recovery != nil && s.losesWrites(*recovery)) || slices.ContainsFunc(trial.Faults, s.scheduleFails) {
			o.result = found
			o.symptoms = []Symptom{{What: lostWrites}}
		}
		return o, err
	}
	return s
}

func (s *fakeServer) hunt(t *testing.T) *State {
	t.Helper()
	state, err := s.Run(t.Context())
	must(t, err)
	return state
}

func (s *fakeServer) recoveredPoints() map[nemesis.CrashPoint]bool {
	points := map[nemesis.CrashPoint]bool{}
	for _, r := range s.recovered {
		points[r.Crashes[0].CrashPoint] = true
	}
	return points
}

func summaryOf(s *State) string {
	return strings.Join(strings.Fields(s.Summary(reports.TextOptions{})), " ")
}

func wantInSummary(t *testing.T, s *State, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(summaryOf(s), text) {
			t.Errorf("no %q in\n%s", text, s.Summary(reports.TextOptions{}))
		}
	}
}

func TestOperationsComeFirstThenTheirVariantsAndThenTheOtherWays(t *testing.T) {
	needs.Declare(t, needs.Slow)
	s := newFakeServer(t, t.TempDir(), 200)
	state := s.hunt(t)
	operations := map[systems.FileOp]bool{}
	points := map[nemesis.CrashPoint]bool{}
	ways := map[string]bool{}
	for i, r := range s.recovered[:80] {
		crash := r.Crashes[0]
		operations[crash.Op] = true
		points[crash.CrashPoint] = true
		ways[describeRecovery(r)] = true
		if len(operations) != min(i+1, 5) || len(points) != min(i+1, 20) || len(ways) != i+1 || (i < 20 && r.MajorityFirst != (i < 5)) {
			t.Fatalf("recovery %d is a %s", i, describeRecovery(r))
		}
	}
	wantInSummary(t, state, "Crashes were tried at 20 of the 20 crash points", "Each of these points was tried in every way")
}

func TestTrialsKeepTheirShareOfAHunt(t *testing.T) {
	needs.Declare(t, needs.Slow)
	for minutes, want := range map[time.Duration]float64{24: 1.0 / 3, 260: 0.65} {
		s := newFakeServer(t, t.TempDir(), minutes)
		s.hunt(t)
		if share := float64(s.trials) / float64(s.trials+len(s.recovered)); s.trials == 0 || share < want-0.1 || share > want+0.05 {
			t.Errorf("in %d minutes, %d trials and %d recoveries", minutes, s.trials, len(s.recovered))
		}
	}
}

func TestTheSummarySaysHowLongFullCoverageWouldTake(t *testing.T) {
	c := Coverage{Time: 10 * time.Minute, Recoveries: counts{passed: 5}}
	for i, point := range fakePoints() {
		c.addPoint(PointCoverage{CrashPoint: point, Ways: 4, Kills: 1 - min(1, i/5)}, sumOf)
	}
	want := "At this pace, one machine needs about 30 minutes more to try the other 15 points, and 3 hours to try each point in every way."
	if got := c.timeToFullCoverage(new(State).hasFindingAt); got != want {
		t.Error(got)
	}
}

func TestShardsDivideThePointsAndLaterRoundsGoOnWithTheRest(t *testing.T) {
	seen := map[nemesis.CrashPoint]bool{}
	merged := ""
	trials := 0
	for round, shards := range []int{2, 3} {
		var dirs []string
		for shard := range shards {
			s := newFakeServer(t, t.TempDir(), time.Duration(7-3*round))
			s.Shard, s.Shards = shard, shards
			if merged != "" {
				must(t, os.CopyFS(s.Dir, os.DirFS(merged)))
			}
			s.hunt(t)
			for point := range s.recoveredPoints() {
				if seen[point] {
					t.Errorf("round %d, shard %d has repeated %v", round, shard, point)
				}
				seen[point] = true
			}
			trials += s.trials
			dirs = append(dirs, s.Dir)
		}
		merged = t.TempDir()
		state, err := Merge(merged, dirs)
		must(t, err)
		total := state.Total()
		recoveries := 0
		for _, p := range total.CrashPoints {
			recoveries += p.Recoveries()
		}
		if total.CoveredPoints() != len(seen) || recoveries != len(seen) || total.Trials.sum() != trials || len(state.Shards) != shards {
			t.Errorf("round %d should have %d points and %d trials:\n%s", round, len(seen), trials, state.Summary(reports.TextOptions{}))
		}
	}
	if len(seen) < 14 {
		t.Errorf("only %d points", len(seen))
	}
}

func TestAFindingKeepsItsImageAndGetsASchedule(t *testing.T) {
	for _, hasSchedule := range []bool{false, true} {
		s := newFakeServer(t, t.TempDir(), 60)
		s.losesWrites = func(r crashimage.Recovery) bool {
			return r.Crashes != nil && r.Crashes[0].PowerLoss && r.Crashes[0].Op.Name == "b"
		}
		s.scheduleFails = func(line Fault) bool {
			return hasSchedule && strings.HasPrefix(line.What, "power-loss") && strings.Contains(line.What, " fsync b after ")
		}
		state := s.hunt(t)
		if len(state.Findings) != 1 || len(state.Findings[0].AlsoAt) != 3 {
			t.Fatal(state.Summary(reports.TextOptions{}))
		}
		dir := filepath.Join(s.Dir, findingsDir, "lost-writes")
		wantInSummary(t, state, "just before a sync of b", "The image failed in 4 of 4 repeats.", "--crash-image="+filepath.Join(dir, crashimage.FileName))
		image, err := crashimage.Read(filepath.Join(dir, crashimage.FileName))
		must(t, err)
		if image.Crashes[0] != *state.Findings[0].CrashAt {
			t.Errorf("the image is of %v", image.Crashes)
		}
		if _, err := os.Stat(filepath.Join(dir, "schedule.txt")); (err == nil) != hasSchedule || strings.Contains(summaryOf(state), "--schedule") != hasSchedule {
			t.Errorf("%v, and %s", err, summaryOf(state))
		}
		if hasSchedule {
			wantInSummary(t, state, "The schedule keeps 1 of", "failed in 4 of 4 repeats.")
		} else {
			wantInSummary(t, state, "No schedule has shown it on a running cluster.")
		}
	}
}

func TestFindingsAtDifferentStepsAreToldApartAndSurviveRounds(t *testing.T) {
	needs.Declare(t, needs.Slow)
	dir := t.TempDir()
	for round := range 3 {
		var dirs []string
		for shard := range 2 {
			s := newFakeServer(t, t.TempDir(), 50)
			s.Shard, s.Shards, s.ShrinkFor, s.Repeat = shard, 2, 0, 0
			s.losesWrites = func(r crashimage.Recovery) bool {
				return r.Crashes != nil && strings.Contains("ad", r.Crashes[0].Op.Name)
			}
			if round > 0 {
				must(t, os.CopyFS(s.Dir, os.DirFS(dir)))
			}
			s.hunt(t)
			dirs = append(dirs, s.Dir)
		}
		dir = t.TempDir()
		state, err := Merge(dir, dirs)
		must(t, err)
		var got []string
		for _, f := range state.Findings {
			_, err := crashimage.Read(filepath.Join(state.findingDir(f), crashimage.FileName))
			got = append(got, fmt.Sprint(f.CrashAt.Op.Name, " ", len(f.crashes()), " ", strings.Count(f.Run, "-"), " ", err))
		}
		slices.Sort(got)
		total := state.Total()
		if want := []string{"a 4 2 <nil>", "d 4 2 <nil>"}; !slices.Equal(got, want) || state.Findings[0].Seen+state.Findings[1].Seen != total.Recoveries[found] {
			t.Errorf("round %d: got %q, and\n%s", round, got, state.Summary(reports.TextOptions{}))
		}
	}
}

// Such a server may keep data outside of its folder.
func TestAServerThatFailsFromAnyCopyIsNotBlamed(t *testing.T) {
	s := newFakeServer(t, t.TempDir(), 60)
	s.losesWrites = func(crashimage.Recovery) bool { return true }
	state := s.hunt(t)
	if len(state.Findings) > 0 || len(s.recovered) > 3*maxUnfitSources {
		t.Errorf("after %d recoveries: %s", len(s.recovered), summaryOf(state))
	}
	wantInSummary(t, state, "but not all was tested", "No crash point was tested, since a copy of the healthy cluster failed in the same steps: lost writes.")
}

func TestImagesAndExploringTrialsHaveOnlyTheFaultsThatWereAskedFor(t *testing.T) {
	needs.Declare(t, needs.Slow)
	for faults, want := range map[string]string{
		"kill,kill-all": "kill", "power-loss-all,pause-leader": "power loss", "kill-all,power-loss-node": "kill, power loss", "kill-node,power-loss-leader": "", "isolate": "",
	} {
		s := newFakeServer(t, t.TempDir(), 60)
		s.Faults = faults
		s.scheduleFails = func(line Fault) bool {
			name, _, _ := strings.Cut(line.What, " ")
			if !line.isAwait() && !slices.ContainsFunc(strings.Split(faults, ","), func(asked string) bool { return strings.HasPrefix(name, asked) }) {
				t.Errorf("--faults %s had %s", faults, line.What)
			}
			return false
		}
		state := s.hunt(t)
		if isExplained := strings.Contains(summaryOf(state), "since --faults has neither kill-all"); isExplained != strings.HasPrefix(faults, "kill-node") {
			t.Errorf("--faults %s: %s", faults, summaryOf(state))
		}
		var crashes []string
		for _, r := range s.recovered {
			crash, _, _ := strings.Cut(describeRecovery(r), " at ")
			crashes = append(crashes, crash)
		}
		slices.Sort(crashes)
		if got := strings.Join(slices.Compact(crashes), ", "); got != want {
			t.Errorf("--faults %s had images of %q", faults, got)
		}
	}
}

func TestTheTableSaysIfAHuntHasIgnoredPoints(t *testing.T) {
	for points, want := range map[int]string{crashimage.MaxPoints - 1: "0 of the 999 crash points", crashimage.MaxPoints: "0 of the first 1000 crash points"} {
		c := Coverage{CrashPoints: make([]PointCoverage, points)}
		if table := c.crashPointTable(); !strings.Contains(table, want) {
			t.Errorf("no %q in %s", want, table)
		}
	}
}

// Two bugs of ZooKeeper give one error: a hole that a power loss leaves in a log, and a gap that a leader sends.
func TestAFindingWithoutAPointAndOneWithAPointDoNotHideEachOther(t *testing.T) {
	atPoint := Finding{CrashAt: &crashimage.Crash{CrashPoint: fakePoints()[0]}}
	for _, order := range [][]Finding{{{}, atPoint}, {atPoint, {}}} {
		var s State
		for _, f := range slices.Concat(order, order) {
			f.Symptom = Symptom{What: lostWrites}
			f.Seen = 1
			s.add(&f)
		}
		if len(s.Findings) != 2 || slices.ContainsFunc(s.Findings, func(f *Finding) bool { return f.Seen != 2 }) {
			t.Errorf("got %d findings, want 2 that were seen twice each", len(s.Findings))
		}
	}
}
