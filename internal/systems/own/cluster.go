package own

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// shell runs the commands of a file.
const shell = "/bin/sh"

// startTime is how long a node may take by default until it listens.
var startTime = time.Minute

// cluster is the running nodes of a file.
type cluster struct {
	*places.Group
	*file
	dir   string // for the files of nodes and clients
	needs systems.Needs

	mu   sync.Mutex
	open *wound // what is broken by a command, nil for nothing

	adopted adoptedHosts    // nil unless the nodes are containers or pods
	created bool            // they were, for this run
	proxy   string          // see systems.HostAbilities
	network *places.Network // nil unless they are processes with their own addresses

	// storeCluster is nil unless the store can be asked for its leader, and startedStore unless the run has started it.
	storeCluster   systems.Running
	startedStore   startedStore
	contenders     contenders
	stopSupervisor func()
	hadTwoLeaders  atomic.Bool

	peerPorts    map[string]string            // the placeholders of the first process, for setup
	writeScout   atomic.Pointer[leaderProber] // nil unless only the leader accepts writes
	hangs        atomic.Int64                 // how often the command leader did not end in time
	listsAll     atomic.Bool                  // it has printed several claimants at once
	printsTerms  atomic.Bool                  // it did so when the writeScout began
	asker        atomic.Pointer[registers]    // see roleAsker
	misreadRole  atomic.Pointer[string]       // a warning about the first answer that was no role
	leadership   leadership
	faultPeriods faultPeriods
	keyLeaders   keyLeaders
	sleepers     pauseTracker // paused
	killed       pauseTracker
}

// Start starts the nodes, and returns once they are set up and ready. The first operation of each
// client shows whether they serve.
func (s *System) Start(ctx context.Context, _ systems.Place, dir string, needs systems.Needs) (systems.Running, error) {
	if s.usesUsersHosts() && !s.foreign {
		return s.findHostsAndConnect(ctx, dir, needs)
	}
	c := &cluster{file: &s.file, Group: new(places.Group), needs: needs, contenders: s.newContenders(dir)}
	return c.begin(ctx, dir, func() error {
		if s.foreign {
			return nil
		}
		return c.startProcesses(ctx)
	})
}

// begin keeps the cluster's files in dir, calls start, and sets the nodes up. If that fails, it closes the cluster.
func (c *cluster) begin(ctx context.Context, dir string, start func() error) (_ systems.Running, err error) {
	defer func() {
		if err != nil {
			err = errors.Join(c.explain(err), c.Close())
		}
	}()
	if c.dir, err = filepath.Abs(dir); err != nil {
		return nil, err
	}
	if err := c.keepOutline(); err != nil {
		return nil, err
	}
	if err := start(); err != nil {
		return nil, err
	}
	if c.needs.Stopped {
		return c, nil
	}
	return c, c.setUp(ctx)
}

// Nodes lists the nodes in the order of the file, without those of the store.
func (c *cluster) Nodes() []string { return c.memberNodes() }

// hosts returns the processes or containers of the nodes. There are none if these run elsewhere.
func (c *cluster) hosts() systems.Hosts {
	switch {
	case c.adopted != nil:
		return c.adopted
	case c.network != nil:
		return c.network
	}
	return c.Group
}

// address returns the address at which clients reach a node.
func (c *cluster) address(node string) string {
	if c.isStartedServer(node) {
		return c.startedStore.ServerGroup().ClientAddr(node)
	}
	if c.store.address != "" && node == c.store.outside {
		return c.store.address
	}
	for _, n := range c.nodes {
		if n.name == node && c.foreign {
			return n.address
		}
	}
	return c.hosts().ClientAddr(node)
}

// Links returns the links between the nodes; nil for nodes that run elsewhere.
func (c *cluster) Links() systems.Links {
	if c.foreign {
		return nil
	}
	return c.hosts().Links()
}

// Close heals what a command broke, and ends the nodes that were started.
func (c *cluster) Close() error {
	if c.stopSupervisor != nil {
		c.stopSupervisor()
	}
	err := errors.Join(c.healNow(), c.roleAsker().Close(), c.hosts().Close(), c.contenders.close())
	if c.storeCluster != nil {
		err = errors.Join(err, c.storeCluster.Close())
	}
	return err
}

// Died reports the nodes that have ended by themselves.
func (c *cluster) Died() error {
	if c.adopted != nil {
		return c.adopted.Died()
	}
	return c.processesDied()
}

func (c *cluster) Kill(ctx context.Context, node string) error {
	c.killed.set(node, time.Time{})
	in := c.contenders[node]
	if in == nil {
		return c.hosts().Kill(ctx, node)
	}
	return c.whileRunning(ctx, in, func() error { return c.killInstance(ctx, in) })
}

// wasAway reports whether a node was paused or killed at some time after a moment.
func (c *cluster) wasAway(node string, moment time.Time) bool {
	return c.sleepers.wasPausedSince(node, moment) || c.killed.wasPausedSince(node, moment)
}

func (c *cluster) Pause(ctx context.Context, node string) error {
	c.sleepers.set(node, time.Time{})
	in := c.contenders[node]
	if in == nil {
		return c.hosts().Pause(ctx, node)
	}
	in.NotePause()
	return c.whileRunning(ctx, in, func() error { return c.hosts().Pause(ctx, node) })
}

func (c *cluster) Resume(ctx context.Context, node string) error {
	defer func() { c.sleepers.set(node, time.Now()) }()
	if in := c.contenders[node]; in != nil {
		defer in.NoteWaking()
	}
	return c.hosts().Resume(ctx, node)
}

// Start restarts a node and returns once it listens and is ready.
func (c *cluster) Start(ctx context.Context, node string) error {
	defer func() { c.killed.set(node, time.Now()) }()
	if c.isStartedServer(node) {
		return c.startedStore.Start(ctx, node)
	}
	if err := c.startHost(ctx, node); err != nil {
		return err
	}
	if c.asksStore() && c.hasRole(node, systems.Store) {
		return c.awaitStoreServer(ctx, node)
	}
	if c.adopted == nil { // a published port accepts connections before its server does
		if err := c.awaitListening(ctx, node); err != nil {
			return err
		}
	}
	return c.awaitReady(ctx, node)
}

// Warnings implements systems.ClusterAbilities.ListWarnings.
func (c *cluster) Warnings() (all []string) {
	if c.hangs.Load() > 0 {
		all = append(all, c.leaderHangs()+". Leader changes may have been noticed late, or not at all")
	}
	if warning := c.misreadRole.Load(); warning != nil {
		all = append(all, *warning)
	}
	breaksLinks := c.needs.Hardware&systems.Dials != 0
	usesProxies := c.Proxied() && c.network == nil
	if breaksLinks && usesProxies && !c.SeesDials() {
		all = append(all, "on this machine, nodes may have gone around the proxies without being noticed; check in their logs that they were separated")
	}
	return slices.Concat(all, c.refusal(), c.electionWarnings())
}

// refusal returns the first caller that a proxy refused, with the remedy, if there was one.
func (c *cluster) refusal() []string {
	all := c.Refusals()
	return all[:min(1, len(all))]
}

// explain adds such a refusal to an error, whose likely cause it is.
func (c *cluster) explain(err error) error {
	if refusal := c.refusal(); err != nil && len(refusal) > 0 {
		return fmt.Errorf("%w\n%s", err, refusal[0])
	}
	return err
}

// Versions returns those of a built-in store. The others are unknown.
func (c *cluster) Versions() map[string]string {
	if c.storeCluster == nil {
		return nil
	}
	return c.storeCluster.Versions()
}

// Log returns nil: the logs of the nodes cannot be read.
func (c *cluster) Log(string) (*histories.Log, error) { return nil, nil }
