package hunt

import (
	"regexp"
	"runtime"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/workloads"
)

// drawsAll draws a move many times for three ZooKeeper servers, and wants each pattern to match some schedule.
func drawsAll(t *testing.T, faults string, disks bool, move func(*scheduleGenerator) []Fault, patterns ...string) {
	t.Helper()
	drawsAllIn(t, experiment.New(experiment.Named("zookeeper")), faults, disks, move, patterns...)
}

func drawsAllIn(t *testing.T, x experiment.Experiment, faults string, disks bool, move func(*scheduleGenerator) []Fault, patterns ...string) {
	t.Helper()
	d := scheduleGenerator{rng: workloads.Rand(1, ""), failover: time.Second, writeTimeout: time.Second, disks: disks, syncs: disks}
	must(t, d.findFaults(prepared(t, x), systems.ShapeIn(x.System, x.Place), faults, func(string) bool { return false }))
	d.pool = d.possible
	missing := map[string]*regexp.Regexp{}
	for _, p := range patterns {
		missing[p] = regexp.MustCompile(p)
	}
	for range 200 {
		text := Trial{Faults: move(&d)}.scheduleText()
		if _, err := nemesis.ParseScript([]byte(text), "", d.settings); err != nil {
			t.Fatalf("%v in\n%s", err, text)
		}
		for p, pattern := range missing {
			if pattern.MatchString(text) {
				delete(missing, p)
			}
		}
	}
	for p := range missing {
		t.Errorf("no schedule matches %s", p)
	}
}

func TestAFollowerAndItsLeaderAreHitWhileItCatchesUp(t *testing.T) {
	drawsAll(t, "kill,isolate", false, (*scheduleGenerator).faultDuringCatchUpMove,
		`isolate-node follower-1\n.*kill-node on follower-1 catch-up`,
		`kill-node follower-2\n.*isolate-leader on follower-2 catch-up`,
		`at 0s for 1\d\S* isolate-node`)
	drawsAll(t, "kill,slow-link", false, (*scheduleGenerator).faultDuringCatchUpMove, `kill-node follower-1\n.*slow-link \d+ms follower-1\n.*kill-leader on follower-1 catch-up`)
	if runtime.GOOS != "linux" {
		t.Skip("syncs are seen on Linux only")
	}
	drawsAll(t, "kill,isolate", true, (*scheduleGenerator).faultDuringCatchUpMove,
		`follower-1\n.*kill-node follower-2\n.*kill-node on follower-1 fsync .*\n.*kill-leader on follower-1 fsync`)
}

func TestAStormDisturbsTheElection(t *testing.T) {
	drawsAll(t, "kill,cut-one-way", false, (*scheduleGenerator).disturbedElectionsMove, `kill-leader\n(.*cut-one-way\n){5}`, `cut-one-way\n.*kill-node\n`)
}

func TestTheLeaderFallsWhileWritesHaveOneOtherCopy(t *testing.T) {
	drawsAll(t, "kill,pause,hold-connections", false, (*scheduleGenerator).catchUpFromDisturbedNodeMove,
		`kill-node follower-2\n.*hold-connections-leader\n.*pause-leader\n$`)
}

func TestASuccessorIsStoppedAndTheNextLeaderHitAtItsFirstWrite(t *testing.T) {
	drawsAll(t, "isolate,pause", false, (*scheduleGenerator).oldLeaderReturnsMove,
		`isolate-leader\n.*pause-node on follower-1 election.*\n.*await write\n.*pause-leader\n$`)
}

func TestChainsCombineRolesMomentsAndSpans(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("syncs are seen on Linux only")
	}
	x, err := experiment.ReadFile("../../cmd/internal/dev/planted/isr.yaml")
	must(t, err)
	drawsAllIn(t, x, "", true, (*scheduleGenerator).chainMove,
		`-leader\n.*kill-controller on controller fsync \* #1`,
		`hold-connections-controller\n(.*\n)*.*-leader\n(.*\n)*.*-leader\n`,
		`-leader\n(.*\n)?.*-node on follower fsync`,
		`lose-brokers-leader\n`, `lose-controllers-leader\n`)
}

func TestScenesFollowEachOtherWithARestart(t *testing.T) {
	drawsAll(t, "kill,isolate,bridge", false, (*scheduleGenerator).shiftingPartitionsMove, `at 0s .* isolate-node\nat 0s for 10ms kill-node\n.*isolate-leader\n`, `bridge\n.*isolate`)
}
