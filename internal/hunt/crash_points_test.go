package hunt

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/workloads"
)

func pointAfterStart(kind systems.FileOpKind, name string) nemesis.CrashPoint {
	return nemesis.CrashPoint{Role: "follower", Op: systems.FileOp{Kind: kind, Name: name}, Previous: systems.FileOp{Kind: systems.ProcessStart}}
}

// The points of the server in fakeWithPoints.
var (
	renamePoint      = pointAfterStart(systems.FileRename, "a")
	removePoint      = pointAfterStart(systems.FileRemove, "b")
	syncPoint        = pointAfterStart(systems.FileSync, "c")
	unreachablePoint = pointAfterStart(systems.FileTruncate, "d")
)

// fakeWithPoints returns a hunt whose server reports all its points at the end of each kill, but never stops at
// unreachablePoint. A trial ends with the first fault for which isFatal is true, and has then lost writes.
func fakeWithPoints(t *testing.T, isFatal func(Fault) bool) (h *Hunt, played *[]Fault) {
	t.Helper()
	if err := places.FindDisks(t.Context(), systems.Processes); err != nil {
		t.Skip(err)
	}
	h = fake(t.TempDir(), func(Trial) []Symptom { return nil })
	h.Faults = "kill-node,kill-leader,kill-all,power-loss-node,isolate"
	h.For = 30 * time.Minute
	h.Repeat = 0
	played = new([]Fault)
	play := h.play
	h.play = func(ctx context.Context, trial Trial, patient bool) (trialOutcome, error) {
		o, err := play(ctx, trial, patient)
		if _, err := nemesis.ParseScript([]byte(trial.scheduleText()), "", nemesis.Settings{Signs: systems.Signs{systems.CatchUp: "."}}); err != nil && trial.Faults != nil {
			t.Errorf("%v in\n%s", err, trial.scheduleText())
		}
		o.played = slices.DeleteFunc(slices.Clone(trial.Faults), func(f Fault) bool { return crashOf(f) != nil && crashOf(f).CrashPoint == unreachablePoint })
		if i := slices.IndexFunc(o.played, isFatal); i >= 0 {
			o.played = o.played[:i+1]
			o.symptoms = []Symptom{{What: lostWrites}}
		}
		o.covered.Faults = counts{}
		for _, line := range o.played {
			if !line.isAwait() {
				o.covered.Faults[strings.Fields(line.What)[0]]++
			}
			for _, p := range []nemesis.CrashPoint{renamePoint, removePoint, syncPoint, unreachablePoint} {
				if strings.HasPrefix(line.What, "kill") && !line.hasEvent() {
					o.reached = append(o.reached, nemesis.PointReached{CrashPoint: p, Node: "follower-1", ScriptTime: line.At + line.For})
				}
			}
		}
		suspects := slices.DeleteFunc(slices.Clone(o.played), Fault.isAwait)
		o.evidence = func(Symptom) (string, time.Duration, []Fault) { return "the proof", 0, suspects }
		if trial.enough != nil { // and so it belongs to the search
			*played = append(*played, o.played...)
		}
		return o, err
	}
	return h, played
}

func crashesIn(lines []Fault, p nemesis.CrashPoint) int {
	return len(slices.DeleteFunc(slices.Clone(lines), func(f Fault) bool { return crashOf(f) == nil || crashOf(f).CrashPoint != p }))
}

func TestPointsAreVisitedInTurnAndOnlyRealCrashesCount(t *testing.T) {
	h, played := fakeWithPoints(t, func(Fault) bool { return false })
	s, err := h.Run(t.Context())
	must(t, err)
	var crashes []int
	for _, p := range []nemesis.CrashPoint{renamePoint, removePoint, syncPoint} {
		crashes = append(crashes, crashesIn(*played, p))
		if got := s.Covered.crashesAt(p); got != crashesIn(*played, p) {
			t.Errorf("%v: counted %d crashes of %d", p, got, crashesIn(*played, p))
		}
	}
	if slices.Min(crashes) < 5 || slices.Max(crashes) > slices.Min(crashes)+2 {
		t.Errorf("crashes at the three points: %v", crashes)
	}
	table := regexp.MustCompile(`crashed at 3 of the 4 crash points.*\n.*\n  truncate d +0 of 1 +0 +0\n  rename a +1 of 1 +[1-9]\d* +[1-9]`)
	if text := s.Summary(reports.TextOptions{}); !table.MatchString(text) {
		t.Error(text)
	}
	stored, err := Read(h.Dir)
	must(t, err)
	if !slices.Equal(stored.Covered.CrashPoints, s.Covered.CrashPoints) {
		t.Errorf("stored %v", stored.Covered.CrashPoints)
	}
}

func TestTheTableSaysIfAHuntHasIgnoredPoints(t *testing.T) {
	for points, want := range map[int]string{maxCrashPoints - 1: "0 of the 299 crash points", maxCrashPoints: "0 of the first 300 crash points"} {
		c := Coverage{CrashPoints: make([]PointCoverage, points)}
		if table := c.crashPointTable(); !strings.Contains(table, want) {
			t.Errorf("no %q in %s", want, table)
		}
	}
}

func TestFindingsAreToldApartByTheirPointsWhichAreThenAvoided(t *testing.T) {
	h, played := fakeWithPoints(t, func(f Fault) bool {
		c := crashOf(f)
		return c != nil && ((c.CrashPoint == renamePoint && c.PowerLoss) || (c.CrashPoint == removePoint && !c.PowerLoss))
	})
	s, err := h.Run(t.Context())
	must(t, err)
	if len(s.Findings) != 2 || crashesIn(*played, renamePoint) != 1 || crashesIn(*played, syncPoint) < 10 {
		t.Fatal(s.Summary(reports.TextOptions{}))
	}
	for folder, want := range map[string][]string{
		"lost-writes":   {"a follower lost power after it started and renamed a", "power-loss-node on follower rename a after start"},
		"lost-writes-2": {"a follower was killed after it started and removed b", "kill-node on follower remove b after start"},
	} {
		report, err := os.ReadFile(filepath.Join(h.Dir, findingsDir, folder, reportFile))
		must(t, err)
		if !strings.Contains(string(report), want[0]) || !strings.Contains(string(report), want[1]) {
			t.Errorf("%s has\n%s", folder, report)
		}
	}
}

func TestAFindingHasAPowerLossOnlyIfAKillIsNotEnoughOrNotAskedFor(t *testing.T) {
	for faults, wantsPowerLoss := range map[string]bool{"kill-node,kill-leader,power-loss-node": false, "kill-leader,power-loss-node": true} {
		h, played := fakeWithPoints(t, func(f Fault) bool { return crashOf(f) != nil && crashOf(f).CrashPoint == renamePoint })
		h.Faults = faults
		s, err := h.Run(t.Context())
		must(t, err)
		if slices.ContainsFunc(*played, func(f Fault) bool { return crashOf(f) != nil && *crashOf(f) == Crash{renamePoint, false} }) {
			t.Fatalf("--faults %s: the search itself has tried a kill", faults)
		}
		if want := (Crash{renamePoint, wantsPowerLoss}); len(s.Findings) != 1 || *s.Findings[0].CrashAt != want {
			t.Errorf("--faults %s: want %v in %s", faults, want, s.Summary(reports.TextOptions{}))
		}
	}
}

// Two bugs of ZooKeeper give one error: a hole that a power loss leaves in a log, and a gap that a leader sends.
func TestAFindingWithoutAPointAndOneAfterSeveralDoNotHideEachOther(t *testing.T) {
	crash := Fault{What: "kill-node on follower rename a after start"}
	atPoint := Finding{Trial: Trial{Faults: []Fault{crash}}, CrashAt: crashOf(crash)}
	afterSeveral := Finding{Trial: Trial{Faults: []Fault{crash, {What: "kill-node on follower remove b after start"}, {What: "kill-all"}}}}
	without := Finding{Trial: Trial{Faults: []Fault{{What: "isolate-leader"}}}}
	for _, order := range [][]Finding{{without, afterSeveral, atPoint}, {atPoint, without, afterSeveral}, {afterSeveral, atPoint, without}} {
		var s State
		for _, f := range slices.Concat(order, order) {
			f.Symptom = Symptom{What: lostWrites}
			f.Seen = 1
			s.add(&f)
		}
		if len(s.Findings) != 3 || slices.ContainsFunc(s.Findings, func(f *Finding) bool { return f.Seen != 2 }) {
			t.Errorf("got %d findings, want 3 that were seen twice each", len(s.Findings))
		}
	}
}

func TestABugThatNeedsNoPointIsOneFindingAfterShrinking(t *testing.T) {
	h, _ := fakeWithPoints(t, func(f Fault) bool { return f.What == "kill-all" })
	h.ShrinkFor = 0
	s, err := h.Run(t.Context())
	must(t, err)
	if len(s.Findings) < 2 || len(s.Findings) > maxFindingsOfSymptom {
		t.Fatalf("before shrinking: %s", s.Summary(reports.TextOptions{}))
	}
	h.For = time.Nanosecond
	h.ShrinkFor = 5 * time.Hour
	s, err = h.Run(t.Context())
	must(t, err)
	folders, _ := os.ReadDir(filepath.Join(h.Dir, findingsDir))
	if len(s.Findings) != 1 || s.Findings[0].CrashAt != nil || len(folders) != 1 {
		t.Errorf("%d folders, and %s", len(folders), s.Summary(reports.TextOptions{}))
	}
}

// The trials of one hunt differ in their size, so a point may be known from a larger cluster.
func TestASingleNodeIsNotCrashedAtThePointOfAFollower(t *testing.T) {
	h, _ := fakeWithPoints(t, func(Fault) bool { return false })
	h.state = &State{}
	x, err := h.prepareExperiment(nil)
	must(t, err)
	atLeader := renamePoint
	atLeader.Role = "leader"
	direct := route{PointReached: nemesis.PointReached{CrashPoint: renamePoint}}
	secondCrash := route{PointReached: nemesis.PointReached{CrashPoint: atLeader}, lines: []Fault{{0, timeStep, "kill-node on " + renamePoint.String()}}}
	ownPoint := route{PointReached: nemesis.PointReached{CrashPoint: atLeader}}
	for nodes, want := range map[int][]bool{1: {false, false, true}, 3: {true, true, true}} {
		shape := systems.ShapeIn(x.System, systems.Processes)
		shape.Nodes = nodes
		d := &scheduleGenerator{disks: true}
		must(t, d.findFaults(x, shape, "", func(string) bool { return false }))
		for i, r := range []route{direct, secondCrash, ownPoint} {
			if h.isUsableRoute(d, r, nil) != want[i] {
				t.Errorf("%d nodes: route %d is usable: %v", nodes, i, !want[i])
			}
		}
	}
}

func TestCrashTrialsHaveOnlyTheFaultsThatWereAskedFor(t *testing.T) {
	for _, faults := range []string{"kill-node", "power-loss-node,pause-leader", "isolate"} {
		h, played := fakeWithPoints(t, func(Fault) bool { return false })
		h.Faults = faults
		h.For = 8 * time.Minute
		_, err := h.Run(t.Context())
		must(t, err)
		for _, line := range *played {
			name, _, _ := strings.Cut(line.What, " ")
			if !line.isAwait() && !slices.ContainsFunc(strings.Split(faults, ","), func(asked string) bool { return strings.HasPrefix(name, asked) }) {
				t.Errorf("--faults %s had %s", faults, line.What)
			}
		}
	}
}

func TestAVisitLeavesAMajorityForTheFailoverOfItsRoute(t *testing.T) {
	deposed := route{lines: []Fault{{0, 5 * timeStep, "isolate-leader"}, {timeStep, time.Second, "await failover"}}}
	deposed.PointReached = nemesis.PointReached{CrashPoint: syncPoint, Node: "follower-2", ScriptTime: 5 * timeStep}
	drawsAll(t, "kill,isolate", false, func(d *scheduleGenerator) []Fault { return d.visitMove(deposed, 0) },
		`^.*isolate-leader\n.*await failover\n.*kill-node follower-1\n.*kill-node on follower fsync c`)
}

func TestAnUnlikelyRouteGivesWayToALikelyOne(t *testing.T) {
	crash := Fault{What: "kill-node on follower remove a after start"}
	ofOtherTrial := route{lines: []Fault{{What: "fail-disk-all"}}}
	afterOneCrash := route{lines: []Fault{crash}}
	afterTwoCrashes := route{lines: []Fault{crash, crash}}
	var p knownPoint
	p.addRoute(ofOtherTrial)
	if len(p.routes) != 1 {
		t.Error("the only route was not kept")
	}
	p.addRoute(afterOneCrash)
	p.addRoute(afterTwoCrashes)
	if len(p.routes) != 1 || !p.routes[0].isLike(afterOneCrash) {
		t.Errorf("kept %v", p.routes)
	}
}

func TestOnlyAnExploredRouteHasSeveralVisitsUnderWay(t *testing.T) {
	for _, isExplored := range []bool{false, true} {
		h := Hunt{state: &State{}, points: []*knownPoint{{CrashPoint: syncPoint, routes: []route{{isExplored: isExplored}}, pending: 1}}}
		if p, _ := h.nextPoint(workloads.Rand(1, ""), func(route) bool { return true }); (p != nil) != isExplored {
			t.Errorf("explored %v: got %v", isExplored, p)
		}
	}
}

func TestARouteHasWhatCameBeforeItsPointInItsMove(t *testing.T) {
	const s = time.Second
	played := []Fault{
		{0, s, "pause-leader"}, {2 * s, s, "await recovery"},
		{2 * s, 3 * s, "kill-node follower-1"}, {3 * s, s, "kill-node on follower remove a after start"}, {6 * s, s, "await event"}, {7 * s, s, "kill-all"},
	}
	for at, want := range map[time.Duration]string{
		s:     "at 0s for 1s pause-leader\n",
		5 * s: "at 0s for 3s kill-node follower-1\n", // the other kill may not have come yet
		6 * s: "at 0s for 3s kill-node follower-1\nat 1s for 1s kill-node on follower remove a after start\nat 4s for 1s await event\n",
	} {
		r := routeTo(nemesis.PointReached{ScriptTime: at}, played, nil)
		if got := (Trial{Faults: r.lines}).scheduleText(); got != want {
			t.Errorf("at %v:\n%s", at, got)
		}
	}
}

// The crash that loses a write comes after the write's answer, and must stay among the suspects.
func TestOnlyAWitnessThatShowsTheLossDatesIt(t *testing.T) {
	answered := []verdicts.Witness{{ReturnMS: new(1000.0)}, {ReturnMS: new(3000.0)}}
	for want, anomalies := range map[time.Duration][]verdicts.Anomaly{
		3 * time.Second: {{Kind: verdicts.KindConflict, Witness: answered}},
		0:               {{Kind: verdicts.KindLogLost, Witness: answered}, {Kind: verdicts.KindConflict, Witness: append(answered, verdicts.Witness{})}},
	} {
		for _, a := range anomalies {
			if got := proofEnd(a); got != want {
				t.Errorf("%s with %d operations: got %v", a.Kind, len(a.Witness), got)
			}
		}
	}
}
