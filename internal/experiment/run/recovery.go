package run

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/crashimage"
	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/crash"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
)

// A recovery is a run that begins with a crash image. Its history begins with the earlier run's writes and the crash.
// The steps below take the place of the load, and the run then ends like any other.
//
// A healthy leader repairs most damage before any client sees it. So a recovery may first start only a majority. With
// three nodes, of which D is the damaged one:
//
//	start D and X    they must have all acknowledged writes
//	let D lead       clients see what it has recovered into memory, and write through it
//	kill D and X
//	start D and Y    Y has missed those writes, so D must have stored them
//	start X
//
// Not every system serves without its minority. If these steps do not get anywhere, all nodes are started.

// maxDepositions is how often a leader is restarted, in the hope that the damaged node succeeds it.
const maxDepositions = 2

// errCrashed completes the operations that were under way at the crash.
var errCrashed = errors.New("the cluster crashed")

type recovery struct {
	*activeRun
	crashimage.Recovery
	work load.Resumer
	// down has the fault that keeps each stopped server down.
	down map[string]histories.Fault
}

// recoverCluster starts the nodes, and returns once they all run and serve. If they do not, it sets
// r.notRestarted or r.stalled.
func (r *activeRun) recoverCluster(ctx context.Context, w load.Work) error {
	c := &recovery{activeRun: r, Recovery: *r.job.Recovery, work: load.ResumerOf(w), down: map[string]histories.Fault{}}
	c.recordCrash()
	err := c.startAndProbe(ctx)
	died := r.cluster.Died()
	r.notRestarted = c.nodesNotRestarted(err, died)
	if r.notRestarted != nil {
		r.died = died
	}
	if r.notRestarted != nil || ctx.Err() != nil {
		err = nil
	}
	return errors.Join(err, folder.UpdateInfo(r.run, func(info *runs.Info) { maps.Copy(info.Versions, r.cluster.Versions()) }))
}

func (c *recovery) startAndProbe(ctx context.Context) error {
	if c.MajorityFirst && len(c.Minority) > 0 {
		err := c.runMajorities(ctx)
		if c.cluster.Died() != nil || ctx.Err() != nil {
			return err
		}
		c.result.MajorityServed = err == nil
		if err != nil {
			text := fmt.Sprintf("the nodes did not serve without a minority, so all were started: %v", err)
			c.watch.printProgress("%s", text)
			if err := folder.Warn(c.run, folder.Notes(verdicts.CodeScheduleUnplayed, text)); err != nil {
				return err
			}
		}
	}
	if err := c.startAllBut(ctx, nil); err != nil {
		return err
	}
	for err := c.probe(ctx, ""); err != nil && ctx.Err() == nil; err = c.probe(ctx, "") { // the final reads follow
		if c.cluster.Died() != nil {
			return err
		}
		if c.watch.Overdue == nil || !c.watch.Overdue() {
			c.stalled = true
			if c.watch.Skipped != nil {
				c.watch.Skipped(nemesis.Step{}, nemesis.ErrNotRecovered)
			}
			return folder.Warn(c.run, folder.Notes(verdicts.CodeNeverResumed, fmt.Sprintf("the cluster did not serve after the crash: %v", err)))
		}
	}
	return c.work.Reconnect(ctx)
}

// runMajorities does the steps that come before the start of all nodes.
func (c *recovery) runMajorities(ctx context.Context) error {
	companions := slices.DeleteFunc(crashimage.PeersOf(c.cluster.ClusterWithAbilities, c.Node), func(node string) bool { return slices.Contains(c.Minority, node) })
	if err := c.serveWithout(ctx, c.Minority); err != nil {
		return err
	}
	for range maxDepositions {
		leader := c.leader(ctx)
		if !slices.Contains(companions, leader) {
			break
		}
		if err := errors.Join(c.kill(ctx, leader), c.serveWithout(ctx, c.Minority)); err != nil {
			return err
		}
	}
	if err := c.kill(ctx, append(companions, c.Node)...); err != nil {
		return err
	}
	return c.serveWithout(ctx, companions[:min(len(companions), len(c.Minority))])
}

// leader returns the leader, or "" if it is not known.
func (c *recovery) leader(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, findLeaderTimeout)
	defer cancel()
	leader, _, _ := askLeaderAndEpoch(ctx, c.cluster.ClusterWithAbilities)
	return leader
}

func (c *recovery) serveWithout(ctx context.Context, left []string) error {
	if err := c.startAllBut(ctx, left); err != nil {
		return err
	}
	return c.probe(ctx, c.Node)
}

// recordCrash records the crash of the image as a fault at each server.
func (c *recovery) recordCrash() {
	if len(c.Crashes) > 0 {
		c.watch.printProgress("in the image, %s", c.crashOf(c.Node).What)
	}
	for _, node := range crashimage.Servers(c.cluster.ClusterWithAbilities) {
		c.down[node] = c.crashOf(node)
		_ = c.down[node].Begin(c.rec.Note, nil) // which has nothing to inject
	}
	c.reportFaults()
}

// crashOf returns what has happened to a node in the image.
func (c *recovery) crashOf(node string) histories.Fault {
	f := killOf(node)
	if node != c.Node || len(c.Crashes) == 0 {
		return f
	}
	f.What = node + " " + c.Crashes[0].Predicate()
	if c.Crashes[0].PowerLoss {
		f.Name = "power-loss-node"
		f.Traits |= histories.CutsPower
		f.Disks = []histories.DiskLoss{c.Loss}
	}
	return f
}

func killOf(node string) histories.Fault {
	return histories.Fault{Name: "kill-node", Targets: []string{node}, What: node + " is killed", Traits: histories.Kills | histories.Restarts}
}

func (c *recovery) kill(ctx context.Context, nodes ...string) (err error) {
	for _, node := range nodes {
		c.down[node] = killOf(node)
		c.reportFaults()
		err = errors.Join(err, c.down[node].Begin(c.rec.Note, func() error { return c.cluster.Kill(context.WithoutCancel(ctx), node) }))
	}
	return err
}

// startAllBut starts the stopped servers except for some, and waits until they serve.
func (c *recovery) startAllBut(ctx context.Context, left []string) error {
	nodes := slices.DeleteFunc(slices.Sorted(maps.Keys(c.down)), func(node string) bool { return slices.Contains(left, node) })
	c.watch.printProgress("starting %s", english.List(nodes))
	ctx, cancel := context.WithTimeout(ctx, c.restartLimit())
	defer cancel()
	// Each fault has one event before the start, and one after it.
	start := func() error { return nemesis.RestartNodes(ctx, c.cluster.ClusterWithAbilities, nodes) }
	for _, node := range nodes {
		fault, inner := c.down[node], start
		start = func() error { return fault.End(c.rec.Note, inner) }
		delete(c.down, node)
	}
	defer c.reportFaults()
	return start()
}

// nodesNotRestarted returns the nodes that have exited, or else those that err says did not serve. A node that
// exits after it seemed to serve counts too, since many servers listen first and read their files then.
func (c *recovery) nodesNotRestarted(err, died error) []runs.NotRestarted {
	failed, _ := errors.AsType[*nemesis.RestartError](err)
	if died != nil {
		failed = &nemesis.RestartError{Err: died, Nodes: xslices.ConvertAll(diedErrors(died), func(dead *local.DiedError) string { return dead.Node })}
	}
	if failed == nil {
		return nil
	}
	down := notRestarted(fmt.Errorf("the recovery: %w", failed), died)
	for i := range down {
		down[i].Fault = c.crashOf(down[i].Node).Name
	}
	return down
}

func (c *recovery) reportFaults() {
	what := ""
	if len(c.down) > 0 {
		what = "down: " + english.List(slices.Sorted(maps.Keys(c.down)))
	}
	c.noteFaults(what)
}

// probe reads and writes at the nodes that run. It ends early if one of them exits.
func (c *recovery) probe(ctx context.Context, suspect string) error {
	ctx, cancel := context.WithTimeout(ctx, c.Usual(c.Site.System).WriteTimeout()+c.startTook)
	defer cancel()
	running := slices.DeleteFunc(c.cluster.Nodes(), func(node string) bool { return c.down[node].Name != "" })
	return crash.Interrupt(ctx, c.cluster.Died, func(ctx context.Context) error { return c.work.Probe(ctx, running, suspect) })
}
