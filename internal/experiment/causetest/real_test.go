package causetest

import (
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/toys/nodetest"
	"github.com/stalemate-io/stalemate/internal/toys/processes"
	"github.com/stalemate-io/stalemate/internal/toys/push"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/nemesis"
)

func TestMain(m *testing.M) { nodetest.Main(m) }

func TestCausesOfProcessesAreTrue(t *testing.T) {
	needs.Declare(t, needs.Servers)
	if _, err := zookeeper.Find(t.Context(), "", ""); err != nil {
		t.Skip("no ZooKeeper for push: ", err)
	}
	type run struct {
		toy     *toys.System
		trouble string
	}
	all := []run{{toys.NewPush(), troubles.WriteThenCrash}}
	if scale.Full(t) {
		all = append(all, run{toys.NewKraft(), troubles.WriteThenCrash})
		for _, trouble := range []string{troubles.LostPush, troubles.ReorderedPush, troubles.FailoverSkew, troubles.ZombieController, troubles.CutOffLeader} {
			all = append(all, run{toys.NewPush(), trouble})
		}
	}
	for _, one := range all {
		t.Run(one.toy.Cluster.System+" "+one.trouble, func(t *testing.T) {
			x := experiment.New(one.toy)
			x.Place = systems.Processes
			x.Trouble = one.trouble
			x.Store = t.TempDir()
			x.FitLoad()
			result, err := experiment.Run(t.Context(), x, experiment.Watch{})
			if err != nil {
				t.Fatal(err)
			}
			n := &tally{byName: map[string]int{}}
			n.checkVerdict(t, one.trouble, result.Verdict, realRecord(t, result.Run, one.toy.Cluster.System))
			n.log(t)
			if len(n.byName) == 0 && one.trouble == troubles.WriteThenCrash {
				t.Error("the run has no cause to check")
			}
		})
	}
}

// realRecord returns what happened in a run of processes. Changes come from the logs of ZooKeeper or of the quorum, and
// leaders from the run's polls. The nemesis says who was killed, and when the proxies dropped pushes. The proxies keep no
// list of messages, so only the nodes' own traces say when a push was sent, received or applied.
func realRecord(t *testing.T, run *runs.Run, system string) *record {
	t.Helper()
	h, err := run.History()
	if err != nil {
		t.Fatal(err)
	}
	began, err := folder.BeginningOf(run)
	if err != nil {
		t.Fatal(err)
	}
	remains := processes.Remains{Settings: processes.Settings{System: system, Controllers: 3, Brokers: 3}, Dir: run.Path(runs.NodesDir)}
	truth, lines, err := remains.Truth(began)
	if err != nil {
		t.Fatal(err)
	}
	r := newRecord()
	r.slack = 300 * time.Millisecond
	r.faults = h.FaultSpans()
	r.addChanges(protocol.Since(truth, began.Mono))
	for i, term := range h.Terms() {
		elected := time.Duration(term.Began.Earliest)
		if i == 0 {
			elected = -time.Hour // before the clients began
		}
		r.elections = append(r.elections, election{term.Node, elected})
	}
	trace := toys.Notes(lines, began.Mono)
	r.addQueues(trace)
	for _, e := range trace {
		r.addNote(e)
	}
	return r
}

func (r *record) addNote(e sim.Entry) {
	note, node := e.Trace, string(e.Node)
	p := r.pushes[note.ID]
	switch note.What {
	case push.TracePushSent:
		p.sent = append(p.sent, e.At)
		if r.dropsPushes(p.to, e.At) {
			p.lost = append(p.lost, e.At)
		}
	case push.TracePushReceived:
		p.arrived = append(p.arrived, e.At)
	case push.TracePushApplied:
		if note.Why == "UpdateMetadata" {
			c := copyOf{node, note.Key}
			r.caches[c] = withSample(r.caches[c], e.At, int64(note.Epoch))
		}
	case push.TraceStoreWrite:
		i := slices.IndexFunc(r.changes, func(c change) bool { return c.key == note.Key && c.epoch == int64(note.Epoch) })
		if i >= 0 && r.changes[i].writer == "" {
			r.changes[i].writer = node
		}
	case "applied", "committed":
		r.logEnds[node] = withSample(r.logEnds[node], e.At, note.Version+1)
	}
}

// dropsPushes reports whether a fault dropped the pushes to a broker at about a time, or cut some node off.
func (r *record) dropsPushes(broker string, at time.Duration) bool {
	return slices.ContainsFunc(r.faults, func(f histories.FaultSpan) bool {
		dropsUpdates := f.Name == nemesis.DropUpdates || f.Name == nemesis.DropAllUpdates
		drops := (dropsUpdates && slices.Contains(f.Targets, broker)) || f.Traits.Any(histories.Cuts)
		return drops && f.From <= int64(at+r.slack) && int64(at) <= f.To
	})
}
