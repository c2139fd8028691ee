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

// pushed is a message with the only method that Explain uses.
type pushed struct{}

func (pushed) Kind() string { return "UpdateMetadata" }

// In TestExplain, broker b3 returns epoch 1 of t-0 at 50 ms, although epoch 2 was committed
// at 10 ms.
func TestExplain(t *testing.T) {
	note := func(ms int, at node.ID, tr node.Trace) sim.Entry {
		return sim.Entry{At: time.Duration(ms) * time.Millisecond, Kind: sim.Noted, Node: at, Trace: tr}
	}
	const um = "UpdateMetadata"
	elected := func(ms int, c node.ID) sim.Entry { return note(ms, c, node.Trace{What: "elected"}) }
	wrote := note(11, "c1", node.Trace{What: "store-write", Key: "t-0", Leader: 2, Epoch: 2})
	queued := note(12, "c1", node.Trace{What: "push-queued", Key: "t-0", Leader: 2, Epoch: 2, Peer: "b3", ID: 7, Why: um})
	sent := note(13, "c1", node.Trace{What: "push-sent", Peer: "b3", ID: 7, Why: um})
	applied := func(ms int, leader, epoch int32) sim.Entry {
		return note(ms, "b3", node.Trace{What: "push-applied", Key: "t-0", Leader: leader, Epoch: epoch, Peer: "c1", Why: um})
	}
	refused := func(why string) sim.Entry {
		return note(14, "b3", node.Trace{What: "push-refused", Peer: "c1", ID: 7, Why: um + ": " + why})
	}
	for _, tt := range []struct {
		name, system string
		trace        []sim.Entry
		want         string
	}{
		{"a change that was written but not queued was never sent", "push", []sim.Entry{elected(1, "c1"), wrote}, CauseNeverSent},
		{"a push in the queue was never sent", "push", []sim.Entry{elected(1, "c1"), wrote, queued}, CauseNeverSent + ": the push waits"},
		{"a push does not wait at a controller that was replaced", "push", []sim.Entry{elected(1, "c1"), wrote, queued, elected(20, "c2")},
			CauseNeverSent + ": c1 queued the push for b3, and was replaced"},
		{"a push in a dropped queue was never sent", "push", []sim.Entry{elected(1, "c1"), wrote, queued,
			note(20, "c1", node.Trace{What: "push-dropped", Peer: "b3", ID: 7, Why: "broker gone"})}, CauseNeverSent + ": the push to b3 was queued and dropped: broker gone"},
		{"a dead controller has no queue", "push", []sim.Entry{wrote, queued, {At: 20 * time.Millisecond, Kind: sim.Crashed, Node: "c1"}},
			CauseNeverSent + ": c1 queued the push for b3, and was killed"},
		{"a push that failed and never arrived is lost", "push", []sim.Entry{wrote, queued, sent,
			note(20, "c1", node.Trace{What: "push-unanswered", Peer: "b3", ID: 7})}, CauseLost},
		{"a push that failed and arrived later is lag", "push", []sim.Entry{wrote, queued, sent,
			note(20, "c1", node.Trace{What: "push-unanswered", Peer: "b3", ID: 7}), note(90, "b3", node.Trace{What: "push-received", Peer: "c1", ID: 7})}, CauseLag},
		{"a successor read the state before the change", "push", []sim.Entry{elected(1, "c1"), elected(9, "c2"), wrote}, CauseSnapshot},
		{"a push was lost", "push", []sim.Entry{elected(1, "c1"), wrote, queued, sent,
			{At: 14 * time.Millisecond, Kind: sim.Lost, Node: "c1", To: "b3", Message: pushed{}}}, CauseLost},
		{"a lost push to another broker does not matter", "push", []sim.Entry{elected(1, "c1"), wrote, queued, sent,
			{At: 14 * time.Millisecond, Kind: sim.Lost, Node: "c1", To: "b2", Message: pushed{}}}, CauseLag},
		{"a push in transit is lag", "push", []sim.Entry{elected(1, "c1"), wrote, queued, sent}, CauseLag},
		{"an older push was applied after a newer one", "push", []sim.Entry{elected(1, "c1"), wrote, queued, sent,
			applied(15, 2, 2), applied(30, 1, 1)}, CauseOutOfOrder + ":"},
		{"an earlier controller's push was applied after a newer one", "push", []sim.Entry{elected(1, "c1"), wrote, queued, sent,
			applied(15, 2, 2), note(30, "b3", node.Trace{What: "push-applied", Key: "t-0", Leader: 1, Epoch: 1, Peer: "c2", Why: um})}, CauseSuperseded},
		{"a broker went back while the newest change was still queued", "push", []sim.Entry{elected(1, "c1"), wrote, queued,
			applied(15, 2, 2), applied(30, 1, 1)}, CauseOutOfOrder + ": b3 applied epoch 1 from c1 after epoch 2"},
		{"a push that was applied after the read does not count", "push", []sim.Entry{elected(1, "c1"), wrote, queued, sent, applied(60, 2, 2)}, CauseLag},
		{"a push was rejected by a fence", "push", []sim.Entry{elected(1, "c1"), wrote, queued, sent, refused("stale controller epoch")}, CauseRejected},
		{"a push was refused, but answered with NONE", "push", []sim.Entry{elected(1, "c1"), wrote, queued, sent,
			refused(push.WhyLeaderNotAlive)}, CauseIgnored},
		{"with a log, there is only lag", "kraft", nil, CauseLag},
	} {
		t.Run(tt.name, func(t *testing.T) {
			call, version := 50.0, int64(1)
			v := verdicttest.OfReads(verdicts.PathResult{
				Anomalies: []verdicts.Anomaly{{Kind: "stale", Witness: []verdicts.Witness{
					{F: "read", Key: "t-0", Node: "b3", CallMS: &call, Version: &version},
				}}},
			})
			p := protocol.Partition{Topic: "t"}
			Explain(tt.system, v, tt.trace, []protocol.Change{
				{Partition: p, Leader: 1, Epoch: 1, At: time.Millisecond},
				{Partition: p, Leader: 2, Epoch: 2, At: 10 * time.Millisecond},
				{Partition: p, Leader: 3, Epoch: 3, At: 70 * time.Millisecond},
			})
			if got := v.Anomalies[0].Cause; !strings.HasPrefix(got, tt.want) {
				t.Errorf("cause is %q, want %q", got, tt.want)
			}
		})
	}
}

// In TestExplainTopics, broker b3 lists a topic at 50 ms that was deleted at 10 ms.
func TestExplainTopics(t *testing.T) {
	note := func(ms int, what string, peer node.ID, why string) sim.Entry {
		return sim.Entry{At: time.Duration(ms) * time.Millisecond, Kind: sim.Noted, Node: "c1",
			Trace: node.Trace{What: what, Key: "u-0", Leader: protocol.Deleted, Peer: peer, Why: why}}
	}
	deleted, queued := note(10, "store-delete", "", ""), note(9, "push-queued", "b3", "")
	for _, tt := range []struct {
		name, system string
		trace        []sim.Entry
		want         string
	}{
		{"a broker that is not live is never told", "push", []sim.Entry{note(9, "push-queued", "b2", ""), deleted}, CauseNeverSent + ": no controller told b3"},
		{"a push in a dropped queue was never sent", "push", []sim.Entry{queued, deleted, note(20, "push-dropped", "b3", "b3 is gone")},
			CauseNeverSent + ": the push to b3 was queued and dropped: b3 is gone"},
		{"a push in transit is lag", "push", []sim.Entry{queued, deleted}, CauseLag + ": the push from c1"},
		{"a deletion after the read is lag", "push", []sim.Entry{note(60, "store-delete", "", "")}, CauseLag},
		{"with a log, there is only lag", "kraft", []sim.Entry{deleted}, CauseLag},
	} {
		t.Run(tt.name, func(t *testing.T) {
			call := 50.0
			v := verdicttest.OfReads(verdicts.PathResult{
				Anomalies: []verdicts.Anomaly{{Kind: "stuck", Witness: []verdicts.Witness{{F: "read", Key: "u", Node: "b3", CallMS: &call}}}},
			})
			ExplainTopics(tt.system, v, tt.trace)
			if got := v.Anomalies[0].Cause; !strings.HasPrefix(got, tt.want) {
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
	witness := []verdicts.Witness{
		{F: "write", Key: "t-0", Version: new(int64(2))},
		{F: "read", Key: "t-0", Node: "b3", CallMS: new(50.0), Version: new(int64(1))},
	}

	t.Run("the skipped change was lost, and the newest is still queued", func(t *testing.T) {
		v := verdicttest.OfReads(verdicts.PathResult{Anomalies: []verdicts.Anomaly{{Kind: verdicts.KindFork, Witness: witness}}})
		Explain("push", v, []sim.Entry{
			note(12, "c1", node.Trace{What: "push-queued", Key: "t-0", Leader: 2, Epoch: 2, Peer: "b3", ID: 7, Why: um}),
			note(13, "c1", node.Trace{What: "push-sent", Peer: "b3", ID: 7, Why: um}),
			{At: 14 * time.Millisecond, Kind: sim.Lost, Node: "c1", To: "b3", Message: pushed{}},
			note(41, "c1", node.Trace{What: "push-queued", Key: "t-0", Leader: 3, Epoch: 3, Peer: "b3", ID: 8, Why: um}),
		}, truth)
		if got := CauseOf(&v.Anomalies[0]); got != CauseLost {
			t.Errorf("the cause is %q, want %q", got, CauseLost)
		}
	})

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
