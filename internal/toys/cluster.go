package toys

import (
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/internal/toys/kraft"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/processes"
	"github.com/stalemate-io/stalemate/internal/toys/push"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
)

// Config describes a simulated cluster.
type Config struct {
	processes.Settings
	Seed uint64
	// Steady makes all delays constant, so that the result does not depend on the seed.
	Steady bool
	// Hurried makes the network slow, and the timeouts of kraft's log short, so that there
	// are many elections while records are not committed yet.
	Hurried bool
	// Trace records what happens inside nodes and to every message.
	Trace bool
}

// Cluster is a simulated cluster.
type Cluster struct {
	*sim.World
	Config               Config
	Brokers, Controllers []node.ID
	Partitions           []protocol.Partition
	// Paths are the read paths that the system has.
	Paths []protocol.ReadPath

	invariants *kraft.Invariants
	broken     error
	active     func() node.ID
}

// New returns a cluster whose nodes have not booted yet.
func New(c Config) (*Cluster, error) {
	c.Settings = c.WithDefaults()
	k := &Cluster{Config: c, Brokers: c.BrokerIDs(), Controllers: c.ControllerIDs(), Partitions: c.Topic(), Paths: c.Paths()}
	w := sim.Config{Seed: c.Seed, Trace: c.Trace}
	if c.Steady {
		w.Delay, w.Sync = sim.Constant(500*time.Microsecond), sim.Constant(time.Millisecond)
	}
	if c.Hurried {
		w.Delay, w.Sync = sim.LogNormal(10*time.Millisecond, 1), sim.LogNormal(3*time.Millisecond, 1)
	}
	switch c.System {
	case "push":
		return k, k.push(w)
	case "kraft":
		return k, k.kraft(w)
	}
	return nil, fmt.Errorf("unknown system %q; %s", c.System, suggest.Among(c.System, []string{"push", "kraft"}))
}

// replicaLag returns how long a follower may be behind and stay in sync. As in Kafka, this
// is longer than the session timeout. But it is short enough to happen within a run.
func (c *Config) replicaLag() time.Duration { return c.SessionTimeout * 5 / 3 }

func (k *Cluster) push(w sim.Config) error {
	c := &k.Config
	w.Store = &sim.StoreConfig{SessionTimeout: c.SessionTimeout}
	if c.Steady {
		w.Store.Commit, w.Store.Lag = sim.Constant(2*time.Millisecond), sim.Constant(time.Millisecond)
	}
	cfg, err := c.Push()
	if err != nil {
		return err
	}
	cfg.ReplicaLagTimeMax = c.replicaLag()
	k.World = sim.New(w)
	k.active = func() node.ID { return push.ActiveController(k.World, k.Store().Get) }
	return push.Add(k.World, k.Store().Get, cfg)
}

func (k *Cluster) kraft(w sim.Config) error {
	c := &k.Config
	cfg, err := c.Kraft()
	if err != nil {
		return err
	}
	if c.Hurried {
		cfg.MaxIdle = 20 * time.Millisecond
		cfg.Raft.ElectionTimeout = 100 * time.Millisecond
		cfg.Raft.FetchTimeout = 200 * time.Millisecond
		cfg.Raft.FetchMaxWait = 50 * time.Millisecond
		cfg.Raft.RequestTimeout = 100 * time.Millisecond
		cfg.Raft.RetryBackoff = 10 * time.Millisecond
		cfg.Raft.MaxElectionBackoff = 100 * time.Millisecond
		cfg.Raft.MaxFetchBatches = 1
	}
	cfg.ReplicaLagTime = c.replicaLag()
	k.World = sim.New(w)
	k.active = func() node.ID { return kraft.ActiveController(k.World, cfg) }
	k.invariants = kraft.NewInvariants()
	k.OnTurn(k.check)
	return kraft.Add(k.World, cfg)
}

// Active returns the active controller, or an empty ID if there is none.
func (k *Cluster) Active() node.ID { return k.active() }

// check checks the system's invariants after a node's callback.
func (k *Cluster) check(id node.ID, m node.Machine) {
	if err := k.invariants.Check(k.Now(), id, m); err != nil && k.broken == nil {
		k.broken = fmt.Errorf("at %v: %w", k.Now(), err)
	}
}

// Broken returns the first violation of the system's invariants, or nil. Only kraft has
// invariants that are checked at every step.
func (k *Cluster) Broken() error { return k.broken }

// Truth returns all changes of leadership that the system committed, in order.
func (k *Cluster) Truth() ([]protocol.Change, error) {
	if k.invariants != nil {
		return kraft.Truth(k.invariants.Committed())
	}
	changes, err := push.Truth(Writes(k.Store()))
	return push.Moves(changes), err
}

// Writes lists the committed writes of a store.
func Writes(s *sim.Store) []push.Write {
	var out []push.Write
	for _, t := range s.Log() {
		for _, c := range t.Changes {
			out = append(out, push.Write{
				Zxid: t.Zxid, At: t.At, By: t.By, Kind: c.Kind, Path: c.Path, Data: c.Data, Version: c.Stat.Version,
			})
		}
	}
	return out
}
