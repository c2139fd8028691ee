package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/zookeeper"
	"github.com/stalemate-io/stalemate/toys"
)

// leadersScene is the scene that the demo plays by default.
const leadersScene = "stale-leaders"

// kraftScene is the part of that scene in which the leader of the toy kraft is cut off.
const kraftScene = "kraft"

// leaderRun is one run of that scene.
type leaderRun struct {
	experiment.Experiment
	title string
	// paths are those in the table. A deposed leader must serve stale reads on the path
	// deposed, and the path fresh, if there is one, must be linearizable.
	paths                []string
	stalePath, freshPath string

	verdict *checker.Verdict
}

// maxDemoAttempts is how often an act is tried: a leader may step down before its successor writes.
const maxDemoAttempts = 6

// faultStartTimes is at how many different moments these rounds begin their fault.
const faultStartTimes = 3

// leaderRuns returns the runs of the scene: three real systems under one fault.
func leaderRuns(place systems.Place) []*leaderRun {
	cutOff := func(s systems.System, after, lasts, load time.Duration) experiment.Experiment {
		x := experiment.New(s)
		x.Name, x.Place, x.Load = "demo-"+s.Describe().Name, place, load
		x.Faults, x.Healthy, x.FaultFor, x.DeposeWithin = "isolate-leader", after, lasts, load
		return x
	}
	toy := func(s *toys.System) experiment.Experiment {
		s.Cluster.Brokers, s.Cluster.Partitions = 3, 2
		s.Bear(3 * time.Second)
		x := cutOff(s, 2*time.Second, 6*time.Second, 11*time.Second)
		x.Think, x.Timeout, x.Settle = 50*time.Millisecond, 250*time.Millisecond, 3*time.Second
		return x
	}
	// After a split vote, the leader would resign before it has a successor.
	kraft := toys.NewKraft()
	kraft.Cluster.On = []string{"tie-break"}
	// A leader counts its followers once per tick. If it is cut off just after that, it outlives
	// them by almost a tick.
	const tick = 4 * time.Second
	ensemble := zookeeper.NewSystem()
	ensemble.TickTime, ensemble.SyncLimit = tick, 1
	zk, reads := cutOff(ensemble, tick, 2*tick, 4*tick), []string{zookeeper.PathGet, zookeeper.PathSync, zookeeper.PathCheck}
	zk.Keys, zk.Rate, zk.Read = 1, 100, strings.Join(reads, ",")
	return []*leaderRun{
		{Experiment: zk, title: "ZooKeeper", paths: reads, stalePath: zookeeper.PathSync, freshPath: zookeeper.PathCheck},
		{Experiment: toy(toys.NewPush()), title: "push", paths: []string{"leader", "broker"}, stalePath: "leader"},
		{Experiment: toy(kraft), title: kraftScene, paths: []string{"leader", "broker", "quorum"}, stalePath: "leader", freshPath: "quorum"},
	}
}

// runLeadersScene shows when deposed leaders serve stale reads, and then how brokers diverge.
func (d *demo) runLeadersScene(ctx context.Context) error {
	style, all := textStyle(d.c.OutOrStdout()), leaderRuns(d.place)
	d.print("%s", reports.Wrap("Three systems meet the same fault: their leader is cut off from the other nodes, but not from clients. "+
		"ZooKeeper is the real one. push is a controller that keeps metadata in ZooKeeper and pushes it to brokers, as Kafka's did. "+
		"kraft keeps it in one replicated log, as Kafka does now.", style))
	d.print("\n")
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error {
		for n, a := range all {
			if n == len(all)-1 { // the last act has no JVM, and leaves the processors idle
				d.startModelRuns(ctx, group)
			}
			if err := d.runUntilStaleRead(ctx, a); err != nil {
				return fmt.Errorf("%s: %w", a.title, err)
			}
			d.print("\n%s\n", reports.Wrap(a.describeStaleReads(), style))
		}
		d.print("\n%s\n%s\n", formatLeaderRuns(all), reports.Wrap(summarizeFreshPaths(all), style))
		d.tell("Next, some updates reach a broker after later ones. push has a real ZooKeeper and all of Kafka's protections, called guards. " +
			"kraft meets the same trouble, and five other troubles are simulated. This takes up to half a minute.")
		return nil
	})
	return group.Wait()
}

// runKraftScene plays only the act of kraft, which needs no server.
func (d *demo) runKraftScene(ctx context.Context) error {
	all := leaderRuns(d.place)
	a := all[slices.IndexFunc(all, func(a *leaderRun) bool { return a.title == kraftScene })]
	if err := d.runUntilStaleRead(ctx, a); err != nil {
		return err
	}
	d.print("\n%s\n%s", reports.Wrap(a.describeStaleReads(), textStyle(d.c.OutOrStdout())), formatLeaderRuns([]*leaderRun{a}))
	return nil
}

// runUntilStaleRead runs an act until it has shown what it should. A stale read on the fresh path is
// never tried away.
func (d *demo) runUntilStaleRead(ctx context.Context, a *leaderRun) error {
	return d.untilShown(a.title, maxDemoAttempts, func(round int) (string, error) {
		// In a period without slack, the fault begins after exactly Healthy. Each round tries an
		// earlier moment.
		x := a.Experiment
		x.Healthy -= x.Healthy * time.Duration(round%faultStartTimes) / faultStartTimes
		x.FaultEvery = x.FaultFor + 2*x.Healthy
		r, err := d.record(ctx, x, round)
		if err != nil {
			return "", err
		}
		return d.evaluateAttempt(a, r), nil
	})
}

// evaluateAttempt makes a try the act's result, and returns what it lacks.
func (d *demo) evaluateAttempt(a *leaderRun, r experiment.Result) (lacks string) {
	a.verdict = r.Verdict
	d.requireFresh(a.title, r, a.freshPath)
	return a.missingEvidence()
}

// missingEvidence returns what the act's run should have shown and did not, or "".
func (a *leaderRun) missingEvidence() string {
	switch fresh := a.verdict.Paths[a.freshPath]; {
	case a.deposedEpisode() == nil:
		return "no deposed leader served a stale read on path " + a.stalePath
	case a.freshPath != "" && (fresh == nil || fresh.Verdict == checker.ClassUndecided):
		return "path " + a.freshPath + " was not shown to be linearizable"
	}
	return ""
}

// worstEpisode returns the first of the act's episodes that fits, or nil.
func (a *leaderRun) worstEpisode(fits func(checker.Episode) bool) *checker.Episode {
	if i := slices.IndexFunc(a.verdict.Episodes, fits); i >= 0 {
		return &a.verdict.Episodes[i]
	}
	return nil
}

func (a *leaderRun) deposedEpisode() *checker.Episode {
	return a.worstEpisode(func(e checker.Episode) bool { return e.DeposedLeader && e.Path == a.stalePath })
}

// describeStaleReads tells what the deposed leader did.
func (a *leaderRun) describeStaleReads() string {
	e := a.deposedEpisode()
	if e == nil {
		return a.title + ": no deposed leader served a stale read."
	}
	text := a.title + ": " + e.Text
	if p := a.verdict.Paths[e.Path]; p != nil && p.ConfirmedBy != "" {
		text += fmt.Sprintf(" %s confirms that the path is not linearizable.", p.ConfirmedBy)
	}
	return text
}

// formatLeaderRuns returns the worst episode of each read path.
func formatLeaderRuns(all []*leaderRun) string {
	t := reports.NewTable("system", "path", "verdict", "stale on", "from s", "to s", "reads", "oldest ms")
	for _, a := range all {
		title := a.title
		for _, path := range a.paths {
			row := []string{title, path, "no reads", "no node", "-", "-", "-", "-"}
			if p := a.verdict.Paths[path]; p != nil {
				row[2] = reports.ClassWord(p.Verdict)
			}
			if e := a.worstEpisode(func(e checker.Episode) bool { return e.Path == path }); e != nil {
				row[3] = e.Node
				if e.DeposedLeader {
					row[3] += ", deposed"
				}
				row = append(row[:4], reports.Seconds(e.FromMS), reports.Seconds(e.ToMS), strconv.Itoa(e.StaleReads), reports.Oldest(e))
			}
			t.Row(row...)
			title = ""
		}
	}
	return t.String() + "Each row has the worst episode of its path.\n"
}

// summarizeFreshPaths says which paths avoided stale reads.
func summarizeFreshPaths(all []*leaderRun) (text string) {
	var fresh []string
	for _, a := range all {
		if p := a.verdict.Paths[a.freshPath]; p != nil && p.Verdict == checker.ClassLinearizable {
			fresh = append(fresh, a.title+"'s "+a.freshPath)
		}
	}
	if len(fresh) > 0 {
		text = "Reads that ask a majority were never stale: " + strings.Join(fresh, " and ") + ". "
	}
	return text + "The paths leader and quorum are additions of our models: real KRaft has no linearizable read."
}
