package toys

import (
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/push"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// The IDs of some pushes. Each begins with the epoch of its controller.
const (
	earlierPush = 1<<40 | 6
	firstPush   = 1<<40 | 7
	laterPush   = 1<<40 | 8
	pushOfC2    = 2<<40 | 1
)

// In TestExplain, broker b3 returns epoch 1 of t-0 at 50 ms, although epoch 2 was committed
// at 10 ms.
func TestExplain(t *testing.T) {
	note := func(ms int, at node.ID, tr node.Trace) sim.Entry {
		return sim.Entry{At: time.Duration(ms) * time.Millisecond, Kind: sim.Noted, Node: at, Trace: tr}
	}
	const um = "UpdateMetadata"
	elected := func(ms int, c node.ID) sim.Entry {
		return note(ms, c, node.Trace{What: "elected", Epoch: int32(c[1] - '0')})
	}
	queue := func(ms int, c node.ID, id uint64, epoch int32) sim.Entry {
		return note(ms, c, node.Trace{What: "push-queued", Key: "t-0", Epoch: epoch, Peer: "b3", ID: id, Why: um})
	}
	ofPush := func(ms int, what string, id uint64) sim.Entry {
		return note(ms, "c1", node.Trace{What: what, Peer: "b3", ID: id, Why: um + ": broker gone"})
	}
	received := func(ms int, id uint64) sim.Entry { return note(ms, "b3", node.Trace{What: "push-received", ID: id}) }
	applied := func(ms int, c node.ID, id uint64, epoch int32) sim.Entry {
		return note(ms, "b3", node.Trace{What: "push-applied", Key: "t-0", Epoch: epoch, Peer: c, ID: id, Why: um})
	}
	wrote := note(11, "c1", node.Trace{What: "store-write", Key: "t-0", Leader: 2, Epoch: 2})
	queued, sent := queue(12, "c1", firstPush, 2), ofPush(13, "push-sent", firstPush)
	unanswered := ofPush(15, "push-unanswered", firstPush)
	killed := sim.Entry{At: 20 * time.Millisecond, Kind: sim.Crashed, Node: "c1"}
	readByC2 := note(9, "c2", node.Trace{What: "snapshot-read", Key: "t-0", Epoch: 1})
	otherPartition := note(30, "b3", node.Trace{What: "push-applied", Key: "t-1", Epoch: 5, Peer: "c1", ID: laterPush, Why: um})
	for _, tt := range []struct {
		name, system string
		isFork       bool
		trace        []sim.Entry
		want         string
	}{
		{"a change that was written but not queued", "push", false, []sim.Entry{wrote}, "never sent: the change was committed, and no controller had pushed it to b3"},
		{"a push that stays in the queue", "push", false, []sim.Entry{wrote, queued}, "never sent: c1 queued the push for b3, and had not sent it yet"},
		{"a push that leaves the queue after the read", "push", false, []sim.Entry{wrote, queued, ofPush(60, "push-sent", firstPush)},
			"lag only: c1 queued the push for b3, and had not sent it yet"},
		{"a push that is queued after the read", "push", false, []sim.Entry{wrote, queue(60, "c1", firstPush, 2)}, "lag only: c1 had not pushed the change yet"},
		{"a dropped queue", "push", false, []sim.Entry{wrote, queued, ofPush(20, "push-dropped", firstPush)},
			"never sent: c1 queued the push for b3, and dropped it unsent: broker gone"},
		{"a controller that was killed, and only then replaced", "push", false, []sim.Entry{wrote, queued, killed, elected(30, "c2")},
			"never sent: c1 queued the push for b3, and was killed before it sent it"},
		{"a queue that a lost push blocks", "push", false, []sim.Entry{
			queue(5, "c1", earlierPush, 1), ofPush(5, "push-sent", earlierPush), ofPush(8, "push-unanswered", earlierPush), wrote, queued, killed,
		}, "never sent: c1 queued the push for b3 behind one that was lost, and was killed before it sent it"},
		{"a push that failed and never arrived", "push", false, []sim.Entry{wrote, queued, sent, unanswered}, "lost: the push from c1 did not reach b3"},
		{"a push that failed and arrived later", "push", false, []sim.Entry{wrote, queued, sent, unanswered, received(90, firstPush)},
			"lag only: the push from c1 had not reached b3 yet"},
		{"a push was lost, and the successor's push of a newer epoch is on its way", "push", true, []sim.Entry{
			wrote, queued, sent, unanswered, killed, elected(25, "c2"), otherPartition,
			queue(49, "c2", pushOfC2, 3), note(49, "c2", node.Trace{What: "push-sent", Peer: "b3", ID: pushOfC2}), received(51, pushOfC2),
		}, "lost: the push from c1 did not reach b3 before c1 was killed"},
		{"a push whose fate is not traced", "push", false, []sim.Entry{wrote, queued, sent}, ""},
		{"a later change overtook the push", "push", true, []sim.Entry{wrote, queued, sent, otherPartition, received(90, firstPush)},
			"overtaken: a later change reached b3 before the push from c1"},
		{"the broker that merely lags in a fork", "push", true, []sim.Entry{wrote, queued, sent, received(90, firstPush)}, ""},
		{"a successor read the state before the change", "push", false, []sim.Entry{elected(8, "c2"), readByC2, wrote},
			CauseSnapshot + ": c2 had read the state before the write of its predecessor c1 was committed, and no controller had pushed that change to b3"},
		{"an older push was applied after a newer one", "push", false, []sim.Entry{wrote, applied(15, "c1", firstPush, 2), applied(30, "c1", earlierPush, 1)},
			"applied out of order: b3 applied epoch 1 from c1 after epoch 2, because the push arrived late"},
		{"an earlier controller's push was applied after a newer one", "push", false, []sim.Entry{wrote, applied(15, "c2", pushOfC2, 2), applied(30, "c1", earlierPush, 1)},
			CauseSuperseded + ": b3 applied epoch 1 from c1 after epoch 2, because the push arrived late"},
		{"a later controller pushed an older epoch", "push", false, []sim.Entry{
			elected(8, "c2"), readByC2, wrote, applied(15, "c1", firstPush, 2), applied(30, "c2", pushOfC2, 1),
		}, CauseSnapshot + ": c2 had read the state before the write of its predecessor c1 was committed, and pushed epoch 1 to b3, which had had epoch 2"},
		{"a push was rejected by a fence", "push", false, []sim.Entry{
			wrote, queued, sent, received(14, firstPush), note(14, "b3", node.Trace{What: "push-refused", ID: firstPush, Why: um + ": " + push.WhyStaleControllerEpoch}),
		}, "rejected by a fence: b3 refused the push from c1 for its stale controller epoch"},
		{"a log lags", "kraft", false, nil, "lag only: b3 had not applied the record yet"},
		{"lag does not explain a fork in a log", "kraft", true, nil, ""},
		{"a record that had been applied", "kraft", false, []sim.Entry{note(20, "b3", node.Trace{What: "applied", Key: "t-0", Epoch: 2})}, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			result := verdicts.PathResult{Anomalies: []verdicts.Anomaly{{Kind: verdicts.KindStale, Witness: []verdicts.Witness{
				{F: "write", Key: "t-0", Version: new(int64(2))},
				{F: "read", Key: "t-0", Node: "b3", CallMS: new(50.0), ReturnMS: new(52.0), Version: new(int64(1))},
			}}}}
			if tt.isFork {
				result.Class = verdicts.ClassDivergent
				result.Anomalies[0].Kind = verdicts.KindFork
			}
			v := verdicttest.OfReads(result)
			p := protocol.Partition{Topic: "t"}
			Explain(tt.system, v, append([]sim.Entry{elected(1, "c1")}, tt.trace...), []protocol.Change{
				{Partition: p, Leader: 1, Epoch: 1, Order: 1, At: time.Millisecond},
				{Partition: p, Leader: 2, Epoch: 2, Order: 2, At: 10 * time.Millisecond},
				{Partition: protocol.Partition{Topic: "t", Index: 1}, Leader: 2, Epoch: 5, Order: 3, At: 28 * time.Millisecond},
				{Partition: p, Leader: 3, Epoch: 3, Order: 4, At: 48 * time.Millisecond},
			})
			if got := v.Anomalies[0].Cause; got != tt.want {
				t.Errorf("cause is %q, want %q", got, tt.want)
			}
		})
	}
}

// In TestExplainTopics, broker b3 lists a topic at 50 ms that was deleted at 10 ms.
func TestExplainTopics(t *testing.T) {
	note := func(ms int, what string, peer node.ID, why string) sim.Entry {
		return sim.Entry{At: time.Duration(ms) * time.Millisecond, Kind: sim.Noted, Node: "c1",
			Trace: node.Trace{What: what, Key: "u-0", Leader: protocol.Deleted, Peer: peer, ID: firstPush, Why: why}}
	}
	const um = "UpdateMetadata"
	deleted, queued, sent := note(10, "store-delete", "", ""), note(9, "push-queued", "b3", um), note(9, "push-sent", "b3", um)
	for _, tt := range []struct {
		name, system string
		trace        []sim.Entry
		want         string
	}{
		{"a broker that is not live is never told", "push", []sim.Entry{note(9, "push-queued", "b2", um), deleted},
			CauseNeverSent + ": no controller told b3 that the topic was deleted, and what it is told later only adds partitions"},
		{"a push in a dropped queue was never sent", "push", []sim.Entry{queued, deleted, note(20, "push-dropped", "b3", um+": b3 is gone")},
			CauseNeverSent + ": c1 queued the push for b3, and dropped it unsent: b3 is gone"},
		{"a push was lost", "push", []sim.Entry{queued, sent, deleted, note(20, "push-dropped", "b3", um+": timeout")},
			CauseLost + ": the push from c1 did not reach b3"},
		{"lag does not explain a broker that is stuck", "push", []sim.Entry{queued, sent, deleted, note(60, "push-received", "c1", um)}, ""},
		{"a deletion after the read explains nothing", "push", []sim.Entry{note(60, "store-delete", "", "")}, ""},
		{"a log has no pushes", "kraft", nil, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			call := 50.0
			v := verdicttest.OfReads(verdicts.PathResult{
				Class:     verdicts.ClassDivergent,
				Anomalies: []verdicts.Anomaly{{Kind: "stuck", Witness: []verdicts.Witness{{F: "read", Key: "u", Node: "b3", CallMS: &call}}}},
			})
			ExplainTopics(tt.system, v, tt.trace)
			if got := v.Anomalies[0].Cause; got != tt.want {
				t.Errorf("cause is %q, want %q", got, tt.want)
			}
		})
	}
}

// Broker b3 returns epoch 1 of t-0, although epochs 2 and 3 were committed.
func TestExplainFollowsWhatTheStoryIsAbout(t *testing.T) {
	const um = "UpdateMetadata"
	note := func(ms int, at node.ID, tr node.Trace) sim.Entry {
		return sim.Entry{At: time.Duration(ms) * time.Millisecond, Kind: sim.Noted, Node: at, Trace: tr}
	}
	p := protocol.Partition{Topic: "t"}
	truth := []protocol.Change{
		{Partition: p, Leader: 1, Epoch: 1, At: time.Millisecond},
		{Partition: p, Leader: 2, Epoch: 2, At: 10 * time.Millisecond},
		{Partition: p, Leader: 3, Epoch: 3, At: 40 * time.Millisecond},
	}

	t.Run("the broker had caught up unseen", func(t *testing.T) {
		h := script.History(t, `1ms write t-0 b1/1 version=1; 40ms write t-0 b3/3 version=3; 48ms final-reads
			50ms b3 read t-0 b1/1 version=1 path=broker; 60ms b2 read t-0 b3/3 version=3 path=broker`)
		v, err := checker.Check(t.Context(), h, checker.Options{Model: checker.Leadership})
		if err != nil {
			t.Fatal(err)
		}
		Explain("push", v, []sim.Entry{
			note(42, "b3", node.Trace{What: "push-applied", Key: "t-0", Leader: 3, Epoch: 3, Peer: "c1", Why: um}),
			note(45, "b3", node.Trace{What: "push-applied", Key: "t-0", Leader: 1, Epoch: 1, Peer: "c1", Why: um}),
		}, truth)
		if e := v.Episodes[0]; !strings.Contains(e.Text, "At 45 ms b3 applied a late push of epoch 1") || !strings.Contains(e.Divergence.Summary, "b3 went back") {
			t.Errorf("the story is %q, want that b3 went back", e.Text)
		}
	})

	t.Run("the broker went back in two stages", func(t *testing.T) {
		h := script.History(t, `1ms write t-0 b1/1 version=1; 10ms write t-0 b2/2 version=2; 40ms write t-0 b3/3 version=3
			43ms b3 read t-0 b3/3 version=3 path=broker; 50ms b3 read t-0 b1/1 version=1 path=broker`)
		v, err := checker.Check(t.Context(), h, checker.Options{Model: checker.Leadership})
		if err != nil {
			t.Fatal(err)
		}
		applied := func(ms int, epoch int32) sim.Entry {
			return note(ms, "b3", node.Trace{What: "push-applied", Key: "t-0", Epoch: epoch, Peer: "c1", Why: um})
		}
		Explain("push", v, []sim.Entry{applied(42, 3), applied(45, 2), applied(46, 1)}, truth)
		if e := v.Incident; !strings.Contains(e.Proof.Cause, "epoch 1 from c1 after epoch 3") || !strings.Contains(e.Text, "although it had had epoch 3") {
			t.Errorf("the story is %q, and the cause %q; want both to go back from epoch 3", e.Text, e.Proof.Cause)
		}
	})
}
