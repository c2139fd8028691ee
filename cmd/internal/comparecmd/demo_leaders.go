package comparecmd

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/zookeeper"
	"github.com/stalemate-io/stalemate/toys"
)

// This file implements what "stalemate demo" shows by default. It partitions the leader of three
// systems from the other nodes, and shows that the deposed leader serves stale reads. The systems
// are a real ZooKeeper and our two models of Kafka, push and kraft.
//
// A prepared set of experiments like this one is called a scene.

// leadersScene is the name of the default scene.
const leadersScene = "stale-leaders"

// kraftScene is the name of the scene that has only the default scene's run of kraft.
const kraftScene = "kraft"

// leaderRun is the experiment on one system, with what it is expected to show.
type leaderRun struct {
	experiment.Experiment
	title string
	// paths are the read paths that the table lists. A read path is one way of reading from a
	// system, such as ZooKeeper's sync followed by a get.
	paths []string
	// stalePath is the path on which a deposed leader must serve a stale read. freshPath, if set,
	// must be linearizable.
	stalePath, freshPath string

	// verdict is the result of the latest attempt.
	verdict *checker.Verdict
}

// maxDemoAttempts is how often a run on real nodes is tried. An attempt can show nothing: for
// example, the old leader may step down before its successor writes.
const maxDemoAttempts = 6

// faultStartTimes is the number of different times for the start of the fault that the attempts
// cycle through.
const faultStartTimes = 3

// leaderRuns returns the three experiments of the scene. place says whether their nodes are
// processes or containers.
func leaderRuns(place systems.Place) []*leaderRun {
	// cutOff returns an experiment that isolates the leader of s once.
	cutOff := func(s systems.System, startAfter, faultDuration, loadDuration time.Duration) experiment.Experiment {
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
	// cutOffModel is cutOff for one of our models. Bear sets the model's session timeout.
	cutOffModel := func(s *toys.System) experiment.Experiment {
		s.Cluster.Brokers = 3
		s.Cluster.Partitions = 2
		s.Bear(3 * time.Second)
		x := cutOff(s, 2*time.Second, 6*time.Second, 11*time.Second)
		x.Think = 50 * time.Millisecond
		x.Timeout = 250 * time.Millisecond
		x.Settle = 3 * time.Second
		return x
	}
	// The option tie-break prevents split votes. After a split vote, the old leader would resign
	// before it has a successor, and so could not serve a stale read.
	kraft := toys.NewKraft()
	kraft.Cluster.On = []string{"tie-break"}
	// A ZooKeeper leader checks its quorum once per tick. If it is cut off just after a check, it
	// keeps serving for almost a tick after its followers have given up on it.
	const tick = 4 * time.Second
	ensemble := zookeeper.NewSystem()
	ensemble.TickTime = tick
	ensemble.SyncLimit = 1
	reads := []string{zookeeper.PathGet, zookeeper.PathSync, zookeeper.PathCheck}
	zk := cutOff(ensemble, tick, 2*tick, 4*tick)
	zk.Keys = 1
	zk.Rate = 100
	zk.Read = strings.Join(reads, ",")
	return []*leaderRun{
		{Experiment: zk, title: "ZooKeeper", paths: reads, stalePath: zookeeper.PathSync, freshPath: zookeeper.PathCheck},
		{Experiment: cutOffModel(toys.NewPush()), title: "push", paths: []string{"leader", "broker"}, stalePath: "leader"},
		{Experiment: cutOffModel(kraft), title: kraftScene, paths: []string{"leader", "broker", "quorum"}, stalePath: "leader", freshPath: "quorum"},
	}
}

// runLeadersScene runs the three experiments one after another, and prints their results. It also
// starts the runs in which brokers diverge (see startModelRuns), and waits for them.
func (d *demo) runLeadersScene(ctx context.Context) error {
	style := cli.TextStyle(d.c.OutOrStdout())
	all := leaderRuns(d.place)
	d.print("%s", reports.Wrap("Three systems meet the same fault: their leader is cut off from the other nodes, but not from clients. "+
		"ZooKeeper is the real one. push is a controller that keeps metadata in ZooKeeper and pushes it to brokers, as Kafka's did. "+
		"kraft keeps it in one replicated log, as Kafka does now.", style))
	d.print("\n")
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error {
		for n, run := range all {
			// The last experiment needs no JVM, so there is spare CPU for the other runs.
			if n == len(all)-1 {
				d.startModelRuns(ctx, group)
			}
			if err := d.runUntilStaleRead(ctx, run); err != nil {
				return fmt.Errorf("%s: %w", run.title, err)
			}
			d.print("\n%s\n", reports.Wrap(run.describeStaleReads(), style))
		}
		d.print("\n%s\n%s\n", formatLeaderRuns(all), reports.Wrap(summarizeFreshPaths(all), style))
		d.tell("Next, some updates reach a broker after later ones. push has a real ZooKeeper and all of Kafka's protections, called guards. " +
			"kraft meets the same trouble, and five other troubles are simulated. This takes up to half a minute.")
		return nil
	})
	return group.Wait()
}

// runKraftScene runs only the experiment on kraft, which needs no installed server.
func (d *demo) runKraftScene(ctx context.Context) error {
	all := leaderRuns(d.place)
	run := all[slices.IndexFunc(all, func(run *leaderRun) bool { return run.title == kraftScene })]
	if err := d.runUntilStaleRead(ctx, run); err != nil {
		return err
	}
	d.print("\n%s\n%s", reports.Wrap(run.describeStaleReads(), cli.TextStyle(d.c.OutOrStdout())), formatLeaderRuns([]*leaderRun{run}))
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
	case run.freshPath != "" && (fresh == nil || fresh.Verdict == checker.ClassUndecided):
		return "path " + run.freshPath + " was not shown to be linearizable"
	}
	return ""
}

// worstEpisode returns the worst episode that fits, or nil. An episode is a period in which one
// node served stale reads. The verdict lists the worst episodes first.
func (run *leaderRun) worstEpisode(fits func(checker.Episode) bool) *checker.Episode {
	if i := slices.IndexFunc(run.verdict.Episodes, fits); i >= 0 {
		return &run.verdict.Episodes[i]
	}
	return nil
}

func (run *leaderRun) deposedEpisode() *checker.Episode {
	return run.worstEpisode(func(e checker.Episode) bool { return e.DeposedLeader && e.Path == run.stalePath })
}

// describeStaleReads returns a paragraph on what the deposed leader did.
func (run *leaderRun) describeStaleReads() string {
	e := run.deposedEpisode()
	if e == nil {
		return run.title + ": no deposed leader served a stale read."
	}
	text := run.title + ": " + e.Text
	if p := run.verdict.Paths[e.Path]; p != nil && p.ConfirmedBy != "" {
		text += fmt.Sprintf(" %s confirms that the path is not linearizable.", p.ConfirmedBy)
	}
	return text
}

// formatLeaderRuns returns a table with the verdict and the worst episode of each read path.
func formatLeaderRuns(all []*leaderRun) string {
	t := reports.NewTable("system", "path", "verdict", "stale on", "from s", "to s", "reads", "oldest ms")
	for _, run := range all {
		title := run.title
		for _, path := range run.paths {
			verdict := "no reads"
			if p := run.verdict.Paths[path]; p != nil {
				verdict = reports.ClassWord(p.Verdict)
			}
			if e := run.worstEpisode(func(e checker.Episode) bool { return e.Path == path }); e != nil {
				node := e.Node
				if e.DeposedLeader {
					node += ", deposed"
				}
				t.Row(title, path, verdict, node, reports.Seconds(e.FromMS), reports.Seconds(e.ToMS), strconv.Itoa(e.StaleReads), reports.Oldest(e))
			} else {
				t.Row(title, path, verdict, "no node", "-", "-", "-", "-")
			}
			title = "" // only the first row names the system
		}
	}
	return t.String() + "Each row has the worst episode of its path.\n"
}

// summarizeFreshPaths returns the scene's conclusion, which names the read paths that were
// linearizable.
func summarizeFreshPaths(all []*leaderRun) (text string) {
	var fresh []string
	for _, run := range all {
		if p := run.verdict.Paths[run.freshPath]; p != nil && p.Verdict == checker.ClassLinearizable {
			fresh = append(fresh, run.title+"'s "+run.freshPath)
		}
	}
	if len(fresh) > 0 {
		text = "Reads that ask a majority were never stale: " + strings.Join(fresh, " and ") + ". "
	}
	return text + "The paths leader and quorum are additions of our models: real KRaft has no linearizable read."
}
