package comparecmd

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file implements what "stalemate demo" shows by default. It partitions the leader of a real
// ZooKeeper from the other servers, and shows that the deposed leader serves stale reads. Then it
// runs the troubles of demo_troubles.go. Another scene does the first part with our model kraft.
//
// A prepared set of experiments like this one is called a scene.

// leadersScene is the name of the default scene.
const leadersScene = "stale-leaders"

// kraftScene is the name of the scene with kraft's deposed leader. It needs no installed server.
const kraftScene = "kraft"

// leaderRun is the experiment on one system, with what it is expected to show.
type leaderRun struct {
	experiment.Experiment
	title string
	// stalePath is the read path on which a deposed leader must serve a stale read, and freshPath one
	// that must be linearizable. A read path is one way of reading from a system, such as ZooKeeper's
	// sync followed by a get.
	stalePath, freshPath string

	// verdict is the result of the latest attempt, and dir the folder of its run.
	verdict *verdicts.Verdict
	dir     string
}

// maxDemoAttempts is how often a run on real nodes is tried. An attempt can show nothing: for
// example, the old leader may step down before its successor writes.
const maxDemoAttempts = 6

// faultStartTimes is the number of different times for the start of the fault that the attempts
// cycle through.
const faultStartTimes = 3

// cutOffLeader returns an experiment that isolates the leader of s once. place says whether its nodes
// are processes or containers.
func cutOffLeader(s systems.System, place systems.Place, startAfter, faultDuration, loadDuration time.Duration) experiment.Experiment {
	x := experiment.New(s)
	x.Name = "demo-" + s.Describe().Name
	x.Place = place
	x.Load = loadDuration
	x.Faults = "isolate-leader"
	x.Healthy = startAfter
	x.FaultFor = faultDuration
	x.DeposeWithin = loadDuration
	return x
}

func zooKeeperLeaderRun(place systems.Place) *leaderRun {
	// A ZooKeeper leader checks its quorum once per tick. If it is cut off just after a check, it
	// keeps serving for almost a tick after its followers have given up on it.
	const tick = 4 * time.Second
	ensemble := zookeeper.NewSystem()
	ensemble.TickTime = tick
	ensemble.SyncLimit = 1
	x := cutOffLeader(ensemble, place, tick, 2*tick, 4*tick)
	x.Keys = 1
	x.Rate = 100
	x.Read = strings.Join([]string{zookeeper.PathGet, zookeeper.PathSync, zookeeper.PathCheck}, ",")
	return &leaderRun{Experiment: x, title: "ZooKeeper", stalePath: zookeeper.PathSync, freshPath: zookeeper.PathCheck}
}

func kraftLeaderRun(place systems.Place) *leaderRun {
	kraft := toys.NewKraft()
	// The option tie-break prevents split votes. After a split vote, the old leader would resign
	// before it has a successor, and so could not serve a stale read.
	kraft.Cluster.On = []string{"tie-break"}
	kraft.Cluster.Brokers = 3
	kraft.Cluster.Partitions = 2
	kraft.Bear(3 * time.Second) // the session timeout
	x := cutOffLeader(kraft, place, 2*time.Second, 6*time.Second, 11*time.Second)
	x.Think = 50 * time.Millisecond
	x.Timeout = 250 * time.Millisecond
	x.Settle = 3 * time.Second
	return &leaderRun{Experiment: x, title: kraftScene, stalePath: "leader", freshPath: "quorum"}
}

// runLeadersScene shows ZooKeeper's deposed leader, and then how Kafka's brokers diverge.
func (d *demo) runLeadersScene(ctx context.Context) error {
	d.tell("1. A stale leader. In a real ZooKeeper, the leader is cut off from the other servers, but not from clients.")
	if err := d.showStaleLeader(ctx, zooKeeperLeaderRun(d.place)); err != nil {
		return err
	}
	d.print("\n")
	d.tell("2. Divergence, in two toy versions of Kafka. In push, a controller writes each change to ZooKeeper and pushes it to the brokers. " +
		"In kraft, as with KRaft, brokers fetch one ordered log. In both, some updates now reach a broker late.")
	return d.showModels(ctx)
}

func (d *demo) runKraftScene(ctx context.Context) error {
	d.tell("In kraft, our toy version of Kafka, the active controller is cut off from the other nodes, but not from clients. " +
		"The paths leader and quorum are additions of the toy: real KRaft has no linearizable read.")
	return d.showStaleLeader(ctx, kraftLeaderRun(d.place))
}

// showStaleLeader runs an experiment, and prints what its deposed leader did.
func (d *demo) showStaleLeader(ctx context.Context, run *leaderRun) error {
	if err := d.runUntilStaleRead(ctx, run); err != nil {
		return fmt.Errorf("%s: %w", run.title, err)
	}
	d.print("\n")
	text := run.describeStaleReads() + run.describeFreshPath()
	d.tell(text)
	if run.deposedEpisode() != nil {
		d.staleLeaders = append(d.staleLeaders, reports.StaleLeaderRun{System: run.title, Text: text, Dir: run.dir})
	}
	return nil
}

// runUntilStaleRead repeats an experiment until it shows what is expected, up to maxDemoAttempts
// times. A stale read on freshPath makes the demo fail, even if a later attempt has none.
func (d *demo) runUntilStaleRead(ctx context.Context, run *leaderRun) error {
	return d.untilShown(run.title, maxDemoAttempts, func(attempt int) (string, error) {
		// Healthy is the time before the fault. Successive attempts use all, two thirds and one
		// third of it. FaultEvery leaves no room for a random delay, so the fault starts after
		// exactly x.Healthy.
		x := run.Experiment
		x.Healthy -= x.Healthy * time.Duration(attempt%faultStartTimes) / faultStartTimes
		x.FaultEvery = x.FaultFor + 2*x.Healthy
		r, err := d.record(ctx, x, attempt)
		if err != nil {
			return "", err
		}
		run.dir = r.Run.Dir
		return d.evaluateAttempt(run, r), nil
	})
}

// evaluateAttempt stores the verdict of an attempt, and notes a failure of the demo if freshPath
// had a stale read. It returns what the attempt failed to show, or "".
func (d *demo) evaluateAttempt(run *leaderRun, r experiment.Result) (missing string) {
	run.verdict = r.Verdict
	d.requireFresh(run.title, r, run.freshPath)
	return run.missingEvidence()
}

// missingEvidence says what the latest attempt should have shown and did not. It returns "" if the
// attempt showed everything.
func (run *leaderRun) missingEvidence() string {
	switch fresh := run.verdict.Paths[run.freshPath]; {
	case run.deposedEpisode() == nil:
		return "no deposed leader served a stale read on path " + run.stalePath
	case fresh == nil || fresh.Class == verdicts.ClassUndecided:
		return "path " + run.freshPath + " was not shown to be linearizable"
	}
	return ""
}

// deposedEpisode returns the worst period in which a deposed leader served stale reads on stalePath,
// or nil. The verdict lists the worst episodes first.
func (run *leaderRun) deposedEpisode() *verdicts.Episode {
	for _, e := range run.verdict.Episodes {
		if e.DeposedLeader && e.Path == run.stalePath {
			return &e
		}
	}
	return nil
}

// describeStaleReads returns a paragraph on what the deposed leader did.
func (run *leaderRun) describeStaleReads() string {
	e := run.deposedEpisode()
	if e == nil {
		return "No deposed leader served a stale read."
	}
	text := e.Text
	if p := run.verdict.Paths[e.Path]; p != nil && p.ConfirmedBy != "" {
		text += fmt.Sprintf(" %s confirms that the path is not linearizable.", p.ConfirmedBy)
	}
	return text
}

// describeFreshPath returns a sentence to append if freshPath was linearizable, and otherwise "".
func (run *leaderRun) describeFreshPath() string {
	if p := run.verdict.Paths[run.freshPath]; p == nil || p.Class != verdicts.ClassLinearizable {
		return ""
	}
	return " Reads that first ask a majority, on path " + run.freshPath + ", were never stale."
}
