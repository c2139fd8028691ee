package causetest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/simfaults"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/toys/kraft/raft"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/processes"
	"github.com/stalemate-io/stalemate/internal/toys/push"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/nemesis"
)

const (
	warmup = 6 * time.Second
	load   = 12 * time.Second
	settle = 12 * time.Second
)

// trialOf returns a small cluster under a trouble. One seed in three keeps the guards of the trouble on.
func trialOf(system string, family toys.Family, seed uint64) toys.Trial {
	settings := processes.Settings{System: system, Controllers: 3, Brokers: 3, Partitions: 3 + 3*int(seed%2)}
	if seed%3 != 2 {
		settings.Off = family.OffIn(system)
	}
	return toys.Trial{
		Config: toys.Config{Seed: seed, Settings: settings},
		Warmup: warmup, Load: load, Settle: settle, Clients: 10,
		Schedule: func(k *toys.Cluster) []sim.Fault { return family.Schedule(k, warmup, warmup+load) },
	}
}

// guardsOfPushes prevent the divergences of brokers.
var guardsOfPushes = []string{"resend-on-failover", "resend-until-answered", "controller-epoch-check", "controller-epoch-gate", "broker-epoch"}

func someGuards(seed uint64) []string {
	rng := rand.New(rand.NewPCG(seed, 1))
	return slices.DeleteFunc(slices.Clone(guardsOfPushes), func(string) bool { return rng.IntN(2) == 0 })
}

// withNemesis returns a schedule of random faults of the kind that real nodes get, which overlap.
func withNemesis(toy *toys.System, seed uint64) func(*toys.Cluster) []sim.Fault {
	shape := systems.ShapeIn(toy, systems.Simulator)
	faults := slices.DeleteFunc(nemesis.Catalog(nemesis.Settings{}), func(f nemesis.Fault) bool {
		return !simfaults.Playable(f) || f.Available(shape) != nil
	})
	return func(k *toys.Cluster) []sim.Fault {
		rng := rand.New(rand.NewPCG(seed, 2))
		for range 3 {
			start := time.Duration(rng.Int64N(int64(load / 2)))
			window := nemesis.Window{Fault: faults[rng.IntN(len(faults))], Start: start, End: start + time.Second + time.Duration(rng.Int64N(int64(load/3)))}
			player := &simfaults.Player{Windows: []nemesis.Window{window}, From: warmup, Until: warmup + load, Rand: rng}
			player.Start(k)
		}
		return nil
	}
}

func TestSimulatedCausesAreTrue(t *testing.T) {
	n := &tally{byName: map[string]int{}}
	check := func(name string, trial toys.Trial) {
		o, r := simulatedRecord(t, trial)
		n.checkVerdict(t, fmt.Sprintf("%s, %s, seed %d", trial.System, name, trial.Seed), o.Verdict, r)
	}
	storm := toys.Families()[0]
	for seed := range uint64(scale.Count(t, 60)) {
		for _, toy := range []*toys.System{toys.NewPush(), toys.NewKraft()} {
			system := toy.Cluster.System
			for _, family := range toys.Families() {
				check(family.Name, trialOf(system, family, seed))
			}
			trial := trialOf(system, storm, seed)
			trial.Workload = toys.Data
			check("data", trial)

			trial = trialOf(system, storm, seed)
			if system == "push" {
				trial.Off = someGuards(seed)
				check("storm without guards", trial)
			}
			trial.Schedule = withNemesis(toy, seed)
			check("nemesis", trial)
		}
	}
	n.log(t)
	if !scale.HasFloors(t) {
		return
	}
	// Printing no cause at all would be true too.
	for _, name := range []string{toys.CauseLag, toys.CauseLost, toys.CauseNeverSent, toys.CauseOutOfOrder, toys.CauseDeposed} {
		if n.byName[name] == 0 {
			t.Errorf("no cause was %q", name)
		}
	}
	if n.noCauses*10 > n.stories {
		t.Errorf("%d of %d stories have no cause", n.noCauses, n.stories)
	}
}

// simulatedRecord runs a trial. The record comes from the simulator's network, the log of its store, and the memory of
// the nodes. The nodes' traces, from which causes are derived, only say when a push was queued.
func simulatedRecord(t *testing.T, trial toys.Trial) (*toys.Outcome, *record) {
	t.Helper()
	r := newRecord()
	var cluster *toys.Cluster
	schedule := trial.Schedule
	trial.Trace = true
	trial.Schedule = func(k *toys.Cluster) []sim.Fault {
		cluster = k
		r.watchMemory(k)
		return schedule(k)
	}
	o, err := trial.Run(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	r.faults = troubles.Spans(o.Events)
	r.addChanges(o.Truth)
	if trial.System == "push" {
		r.addQueues(o.Trace)
		r.addMessages(o.Trace)
		r.addStoreLog(t, toys.Writes(cluster.Store()))
	}
	return o, r
}

// watchMemory looks into each node after each of its steps.
func (r *record) watchMemory(k *toys.Cluster) {
	keys := make([]string, len(k.Partitions))
	for i, p := range k.Partitions {
		keys[i] = p.String()
	}
	k.OnTurn(func(id node.ID, m node.Machine) {
		switch m := m.(type) {
		case *push.Broker:
			for i, p := range k.Partitions {
				_, epoch, _, _ := m.Believes(p)
				c := copyOf{string(id), keys[i]}
				r.caches[c] = withSample(r.caches[c], k.Now(), int64(epoch))
			}
		case interface{ Replica() *raft.Replica }:
			r.logEnds[string(id)] = withSample(r.logEnds[string(id)], k.Now(), m.Replica().HighWatermark())
		}
	})
}

func (r *record) addChanges(truth []protocol.Change) {
	for _, c := range truth {
		r.changes = append(r.changes, change{key: c.Partition.String(), epoch: int64(c.Epoch), leader: fmt.Sprint("b", c.Leader), order: c.Order, at: c.At})
	}
}

// addQueues adds a push for each that a controller has queued.
func (r *record) addQueues(trace []sim.Entry) {
	for _, e := range trace {
		note := e.Trace
		if note.What != push.TracePushQueued {
			continue
		}
		if r.pushes[note.ID] == nil {
			r.pushes[note.ID] = &pushed{from: string(e.Node), to: string(note.Peer), term: int(push.ControllerEpochOf(note.ID)), queued: e.At, epochs: map[string]int64{}}
		}
		if note.Why == "UpdateMetadata" && note.Key != "" {
			r.pushes[note.ID].epochs[note.Key] = int64(note.Epoch)
		}
	}
}

// addMessages adds what the network did with each attempt to send a push.
func (r *record) addMessages(trace []sim.Entry) {
	sent := map[uint64]time.Duration{} // by the network's number for a message
	for _, e := range trace {
		var p *pushed
		switch m := e.Message.(type) {
		case *push.UpdateMetadataRequest:
			p = r.pushes[m.ID]
		case *push.LeaderAndISRRequest:
			p = r.pushes[m.ID]
		case *push.StopReplicaRequest:
			p = r.pushes[m.ID]
		}
		switch {
		case p == nil:
		case e.Kind == sim.Sent:
			sent[e.ID] = e.At
			p.sent = append(p.sent, e.At)
		case e.Kind == sim.Lost:
			p.lost = append(p.lost, sent[e.ID])
		case e.Kind == sim.Delivered:
			p.arrived = append(p.arrived, e.At)
		}
	}
}

// addStoreLog adds who was elected when, and who wrote each change.
func (r *record) addStoreLog(t *testing.T, writes []push.Write) {
	t.Helper()
	writers := map[int64]string{}
	for _, w := range writes {
		writers[w.Zxid] = string(w.By)
		if w.Path == "/controller" && w.Kind == node.Create {
			r.elections = append(r.elections, election{string(w.By), w.At})
		}
	}
	if len(r.elections) == 0 {
		t.Fatal("the store's log has no election")
	}
	for i, c := range r.changes {
		r.changes[i].writer = writers[c.order]
	}
}
