package coordination

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// checkLines checks the steps of a story.
func checkLines(t *testing.T, lines ...string) (*Result, error) {
	t.Helper()
	h := script.History(t, script.Untimed, strings.Join(lines, "\n"))
	final := histories.Open
	for _, e := range h.Faults {
		if e.F == "final-reads" {
			final = int32(e.Index)
		}
	}
	r, err := Check(h, final)
	if err == nil {
		confirm(t, h, r, lines)
	}
	return r, err
}

func read(key string, zxid int, children string, more ...string) string {
	return fmt.Sprintf("read %s {:zxid %d :children [%s]%s}", key, zxid, children, strings.Join(more, ""))
}

func stats(of string) string { return "read k {:zxid 0 :stats " + of + "}" }

func TestRules(t *testing.T) {
	const (
		create    = "create k {:name :a} -> {:zxid 1}"
		ephemeral = "create k {:name :a :ephemeral true :session :s} -> {:zxid 1}"
		sibling   = "create j {:name :b :ephemeral true :session :s} -> {:zxid 2}"
		closed    = "close s {:session :s} -> {}"
		elected   = "elect e {:name :l :session :s} -> {:zxid 1 :epoch 1}"
		successor = "elect e {:name :l :session :t} -> {:zxid 5 :epoch 2}"
		candidate = "elect e {:name :l :session :t} info"
		watch     = "read k {:zxid 0 :session :w}"
	)
	for _, c := range []struct {
		rule  string
		want  []verdicts.Kind
		lines []string
	}{
		{"an unknown create may take effect late", nil, []string{"create k {:name :a} info", read("k", 0, ""), read("k", 1, ":a")}},
		{"but not before it was requested", []verdicts.Kind{verdicts.KindPhantom}, []string{read("j", 1, ""), "create k {:name :a} info", read("k", 1, ":a")}},
		{"nor may a node come from nowhere", []verdicts.Kind{verdicts.KindPhantom}, []string{read("k", 1, ":a")}},
		{"or exist before its zxid", []verdicts.Kind{verdicts.KindPhantom}, []string{read("k", 0, ":a"), create}},
		{"a failed create may be repeated", nil, []string{"create k {:name :a} fail", create, read("k", 1, ":a")}},
		{"an unknown delete explains an absence", nil, []string{create, "delete k {:name :a} info", read("k", 1, ":a"), read("k", 2, "")}},
		{"unless it was requested later", []verdicts.Kind{verdicts.KindLost}, []string{create, read("k", 2, ""), "delete k {:name :a} info"}},
		{"or failed", []verdicts.Kind{verdicts.KindLost}, []string{create, "delete k {:name :a} fail", read("k", 2, "")}},
		{"a node does not return", []verdicts.Kind{verdicts.KindUndeleted}, []string{create, "delete k {:name :a} info", read("k", 2, ""), read("k", 3, ":a")}},
		{"is deleted only once", []verdicts.Kind{verdicts.KindUndeleted}, []string{create, "delete k {:name :a} -> {:zxid 2}", "delete k {:name :a} -> {:zxid 3}"}},
		{"and exists until then", []verdicts.Kind{verdicts.KindLost}, []string{create, read("k", 2, ""), "delete k {:name :a} -> {:zxid 3}"}},
		{"zxids follow real time", []verdicts.Kind{verdicts.KindConflict}, []string{read("j", 2, ""), create}},
		{"a session may end at any time", nil, []string{ephemeral, read("k", 2, "")}},
		{"but makes no change afterwards", []verdicts.Kind{verdicts.KindLost}, []string{ephemeral, sibling, read("k", 2, "")}},
		{"a server that lags may still show its nodes", []verdicts.Kind{verdicts.KindStale}, []string{ephemeral, sibling, read("k", 3, ""), read("j", 2, ":b")}},
		{"one that has seen its end may not", []verdicts.Kind{verdicts.KindOrphan}, []string{ephemeral, sibling, read("k", 3, ""), read("j", 3, ":b")}},
		{"a closed session needs time to expire", nil, []string{ephemeral, closed, read("k", 1, ":a")}},
		{"until the final reads", []verdicts.Kind{verdicts.KindOrphan}, []string{ephemeral, closed, "final-reads", read("k", 1, ":a")}},
		{"unless they come too early for that", nil, []string{ephemeral, closed, "final-reads expired=false", read("k", 1, ":a")}},
		{"its earliest end counts", []verdicts.Kind{verdicts.KindOrphan}, []string{ephemeral, sibling, read("k", 3, ""), read("j", 3, ":b"), read("j", 4, "")}},
		{"an open one keeps its nodes", nil, []string{ephemeral, "final-reads", read("k", 1, ":a")}},
		{"a leader may believe that it still leads", nil, []string{elected, successor, "create k {:name :a :session :u :epoch 1} fail"}},
		{"but its session is over", []verdicts.Kind{verdicts.KindTwoLeaders}, []string{elected, successor, "create k {:name :a :session :s} -> {:zxid 6}"}},
		{"with its nodes", []verdicts.Kind{verdicts.KindOrphan}, []string{elected, sibling, successor, read("j", 5, ":b")}},
		{"and so is its epoch", []verdicts.Kind{verdicts.KindUnfenced}, []string{elected, successor, "create k {:name :a :session :u :epoch 1} -> {:zxid 6}"}},
		{"a living leader keeps its node", []verdicts.Kind{verdicts.KindLost}, []string{elected, read("e", 1, "")}},
		{"an unknown election may have been won", nil, []string{elected, closed, "elect e {:name :l :session :t} info", "final-reads", read("e", 3, ":l")}},
		{"a watch need not fire without a change", nil, []string{watch, "read k {:zxid 0 :session :w :notified false}"}},
		{"it fires before a change is seen", []verdicts.Kind{verdicts.KindMissedWatch}, []string{watch, "read k {:zxid 2 :session :w :notified false}"}},
		{"a session sees all folders move forward", []verdicts.Kind{verdicts.KindRegress, verdicts.KindStale}, []string{create, "read j {:zxid 2 :session :w}", watch}},
		{"it remembers its highest zxid", []verdicts.Kind{verdicts.KindRegress, verdicts.KindStale}, []string{"read i {:zxid 0 :session :w}", create, "read j {:zxid 1 :session :w}", watch}},
		{"also that of its own change", []verdicts.Kind{verdicts.KindRegress, verdicts.KindStale}, []string{"create k {:name :a :session :w} -> {:zxid 1}", watch}},
		{"a read that failed shows nothing", nil, []string{create, "read k {} fail"}},
		{"a change ends no watch", []verdicts.Kind{verdicts.KindMissedWatch}, []string{watch, "create k {:name :a :session :w} -> {:zxid 1}", "read k {:zxid 1 :children [:a] :session :w :notified false}"}},
		{"a final read may not lag", []verdicts.Kind{verdicts.KindStuck}, []string{create, "final-reads", read("k", 0, "")}},
		{"two reads of one zxid have the same nodes", []verdicts.Kind{verdicts.KindConflict, verdicts.KindLost}, []string{create, read("k", 1, ":a"), read("k", 1, ""), read("k", 1, "")}},
		{"and the same stats", []verdicts.Kind{verdicts.KindConflict}, []string{read("k", 0, ""), stats("{:a 1}"), stats("{:a 1}"), stats("{:a 2}")}},
		{"of the same nodes", []verdicts.Kind{verdicts.KindConflict}, []string{stats("{:a 1}"), stats("{:a 1 :b 1}")}},
		{"if they have any", nil, []string{stats("{:a 1}"), read("k", 0, ""), stats("{:a 1}")}},
		{"an epoch has one leader", []verdicts.Kind{verdicts.KindDualLeader}, []string{elected, "elect e {:name :l :session :t} -> {:zxid 5 :epoch 1}"}},
		{"whose changes are accepted", nil, []string{elected, "create k {:name :a :session :s :epoch 1} -> {:zxid 2}"}},
		{"nobody leads after all have left", []verdicts.Kind{verdicts.KindOrphan}, []string{elected, "elect e {:name :l :session :t} fail", closed, "final-reads", read("e", 1, ":l")}},
		{"but before the final reads somebody may", nil, []string{elected, closed, read("e", 1, ":l"), "final-reads", read("e", 2, "")}},
		{"the node of the election needs a winner", []verdicts.Kind{verdicts.KindPhantom}, []string{"elect e {:name :l :session :s} fail", read("e", 2, ":l")}},
		{"who was a candidate by then", []verdicts.Kind{verdicts.KindPhantom}, []string{read("e", 2, ":l"), candidate}},
		{"it goes with its session", []verdicts.Kind{verdicts.KindOrphan}, []string{elected, sibling, read("j", 3, ""), read("e", 3, ":l")}},
		{"and does not come back", []verdicts.Kind{verdicts.KindOrphan}, []string{elected, read("e", 2, ""), read("e", 3, ":l")}},
		{"unless somebody may have won", nil, []string{elected, read("e", 2, ""), candidate, read("e", 3, ":l")}},
		{"which explains it once", []verdicts.Kind{verdicts.KindOrphan}, []string{candidate, read("e", 1, ":l"), read("e", 2, ""), read("e", 3, ":l")}},
		{"and ends that session", []verdicts.Kind{verdicts.KindLost}, []string{candidate, read("e", 1, ":l"), read("e", 2, ""), "create k {:name :a :session :t} -> {:zxid 3}"}},
		{"and the epoch before", []verdicts.Kind{verdicts.KindUnfenced}, []string{elected, read("e", 2, ""), candidate, read("e", 3, ":l"), "create k {:name :a :epoch 1} -> {:zxid 4}"}},
		{"a final read knows that a leader has gone", []verdicts.Kind{verdicts.KindStuck}, []string{elected, sibling, read("j", 3, ""), "final-reads", read("e", 1, ":l")}},
		{"or any other session", []verdicts.Kind{verdicts.KindStuck}, []string{ephemeral, sibling, read("k", 3, ""), "final-reads", read("j", 2, ":b")}},
		{"so does a session that saw it", []verdicts.Kind{verdicts.KindRegress, verdicts.KindStale}, []string{ephemeral, sibling, read("k", 3, "", " :session :w"), read("j", 2, ":b", " :session :w")}},
		{"an epoch must have been won", []verdicts.Kind{verdicts.KindUnfenced}, []string{elected, "create k {:name :a :epoch 2} -> {:zxid 2}"}},
		{"changes show epochs too", []verdicts.Kind{verdicts.KindUnfenced}, []string{"create k {:name :a :epoch 2} -> {:zxid 1}", "create k {:name :b :epoch 1} -> {:zxid 2}"}},
		{"a timeout does not pass the fence", []verdicts.Kind{verdicts.KindUnfenced}, []string{elected, successor, "create k {:name :a :epoch 1} info", read("k", 6, ":a")}},
		{"unless it may have come first", nil, []string{elected, "create k {:name :a :epoch 1} info", successor, read("k", 6, ":a")}},
		{"nor does it revive a session", []verdicts.Kind{verdicts.KindPhantom}, []string{ephemeral, "create k {:name :b :session :s} info", read("k", 2, ""), read("k", 3, ":b")}},
		{"a name is listed once", []verdicts.Kind{verdicts.KindPhantom}, []string{create, read("k", 1, ":a :a")}},
		{"the request may name the session", []verdicts.Kind{verdicts.KindRegress, verdicts.KindStale}, []string{create, "read j {:session :w} -> {:zxid 2}", "read k {:session :w} -> {:zxid 0}"}},
		{"a read is stale once any folder is past the change that it lacks", []verdicts.Kind{verdicts.KindStale}, []string{"create k {:name :a} info", read("j", 2, ""), read("k", 0, ""), read("k", 1, ":a")}},
		{"a closed leader is gone at the final reads, not only when its end is seen", []verdicts.Kind{verdicts.KindOrphan}, []string{elected, closed, "final-reads", read("e", 1, ":l"), read("e", 2, "")}},
		{"so is a closed candidate", []verdicts.Kind{verdicts.KindOrphan}, []string{candidate, "close t {:session :t} -> {}", "final-reads", read("e", 1, ":l")}},
		{"but not before", nil, []string{candidate, "close t {:session :t} -> {}", read("e", 1, ":l"), "final-reads", read("e", 2, "")}},
		{"the node of the election may be that of a successor", nil, []string{elected, sibling, candidate, read("j", 5, ""), read("e", 4, ":l")}},
		{"unless it has the zxid of the leader's own election", []verdicts.Kind{verdicts.KindStale}, []string{candidate, elected, sibling, read("j", 5, ""), read("e", 1, ":l")}},
		{"a successor that shows at the zxid of a change came before it", []verdicts.Kind{verdicts.KindUnfenced}, []string{elected, read("e", 2, ""), candidate, "create e {:name :a :epoch 1} -> {:zxid 4}", read("e", 4, ":a :l")}},
		{"an unknown election may have begun an epoch", nil, []string{elected, candidate, "create k {:name :a :epoch 2} -> {:zxid 5}"}},
		{"but not before it was requested", []verdicts.Kind{verdicts.KindUnfenced}, []string{elected, "create k {:name :a :epoch 2} -> {:zxid 5}", candidate}},
		{"an unknown create that took effect shows that its session lived", []verdicts.Kind{verdicts.KindLost}, []string{candidate, read("e", 1, ":l"), read("e", 2, ""), "create k {:name :a :session :t} info", read("k", 3, ":a")}},
		{"so does a node at the very zxid of its supposed end", []verdicts.Kind{verdicts.KindLost}, []string{candidate, "create j {:name :b :ephemeral true :session :t} -> {:zxid 1}", read("e", 2, ":l"), read("j", 3, ":b"), read("e", 3, "")}},
		{"of two sessions in a read, the first to end counts", []verdicts.Kind{verdicts.KindStale}, []string{
			ephemeral, sibling, "create k {:name :c :ephemeral true :session :t} -> {:zxid 3}", "create i {:name :d :ephemeral true :session :t} -> {:zxid 4}",
			read("j", 5, ""), read("k", 3, ":a :c"), read("i", 6, ""),
		}},
		{"another may lag", []verdicts.Kind{verdicts.KindStale}, []string{create, "read j {:zxid 2 :session :v}", watch}},
	} {
		r, err := checkLines(t, c.lines...)
		if err != nil {
			t.Fatalf("%s: %v", c.rule, err)
		}
		var found []verdicts.Kind
		for _, a := range r.Anomalies {
			found = append(found, a.Kind)
		}
		if !slices.Equal(found, c.want) {
			t.Errorf("%s: found %+v, want %v", c.rule, r.Anomalies, c.want)
		}
		if c.want == nil && (r.Unexplained >= 0 || r.MaybeStale >= 0) {
			t.Errorf("%s: the replay failed: %+v", c.rule, r)
		}
	}
}

func TestWhatAResultCountsAndProves(t *testing.T) {
	r, err := checkLines(t, "create k {:name :a :ephemeral true :session :s} -> {:zxid 1}", "create j {:name :b :ephemeral true :session :s} -> {:zxid 2}",
		"create i {:name :c :session :t} -> {:zxid 3}", "create i {:name :d :session :u} -> {:zxid 4}", read("k", 5, ""), read("j", 5, ":b"))
	if err != nil || r.Ended != 1 || r.Changes != 4 || len(r.Anomalies) != 1 || !slices.Equal(r.Anomalies[0].Ops, []int32{1, 0, 4, 5}) {
		t.Errorf("found %+v, %v", r, err)
	}
}

func TestProofsSayWhatIsWrong(t *testing.T) {
	const (
		elected   = "elect e {:name :l :session :s} -> {:zxid 1 :epoch 1}"
		candidate = "elect e {:name :l :session :s} info"
		sibling   = "create j {:name :b :ephemeral true :session :s} -> {:zxid 2}"
		ended     = "l exists after the leader's session had ended, as the absence of b shows"
	)
	for _, c := range []struct {
		why   string // its beginning
		ops   []int32
		lines []string
	}{
		{ended, []int32{0, 1, 2, 3}, []string{elected, sibling, read("j", 3, ""), read("e", 3, ":l")}},
		{ended, []int32{0, 1, 2, 3}, []string{candidate, sibling, read("j", 3, ""), read("e", 3, ":l")}},
		{"l exists again", []int32{0, 1, 2, 3}, []string{candidate, read("e", 1, ":l"), read("e", 2, ""), read("e", 3, ":l")}},
		{"l exists after all candidates had closed", []int32{0, 1, 2}, []string{elected, "close s {:session :s} -> {}", "final-reads", read("e", 1, ":l")}},
		{"an election did not begin a new epoch", []int32{0, 2}, []string{elected, "create k {:name :a :epoch 1} -> {:zxid 2}", "elect e {:name :l :session :t} -> {:zxid 5 :epoch 1}"}},
		{"a read lacks a change, although its session", []int32{0, 1}, []string{"create k {:name :a :session :w} -> {:zxid 1}", "read k {:session :w} -> {:zxid 0}"}},
		{"a read lacks the end of a session", []int32{2, 3}, []string{elected, sibling, read("j", 3, ""), read("e", 1, ":l")}},
		{"a read lacks a change that was known", []int32{3, 1, 2}, []string{"create k {:name :a} info", read("j", 2, ""), read("k", 0, ""), read("k", 1, ":a")}},
	} {
		r, err := checkLines(t, c.lines...)
		if err != nil || len(r.Anomalies) == 0 || !strings.HasPrefix(r.Anomalies[0].Why, c.why) || !slices.Equal(r.Anomalies[0].Ops, c.ops) {
			t.Errorf("%q: found %+v, %v; want %q by %v", c.lines, r, err, c.why, c.ops)
		}
	}
}

func TestOperationsAreDescribed(t *testing.T) {
	for _, c := range []struct{ line, key, want string }{
		{"create k {:name :a} -> {:zxid 31}", "k", "create of k/a at zxid 0x1f"},
		{"create k {:name :a :ephemeral true :session :s} info", "", "create of ephemeral a in session s"},
		{"delete k {:name :a :epoch 2} fail", "k", "delete of k/a as leader of epoch 2"},
		{"elect e {:name :l :session :s} -> {:zxid 1 :epoch 3}", "e", "election for epoch 3 at zxid 0x1 in session s"},
		{"elect e {:name :l :session :s} info", "e", "election in session s"},
		{"close s {:session :s} -> {}", "s", "close of session s"},
		{read("k", 0, ""), "k", "read of k at zxid 0x0"},
		{read("k", 0, ""), "", "read at zxid 0x0"},
	} {
		r, err := checkLines(t, c.line)
		if err != nil {
			t.Fatal(err)
		}
		if got := r.Describe(0, c.key); got != c.want {
			t.Errorf("%s is described as %q, want %q", c.line, got, c.want)
		}
	}
}

func TestReadsWithoutASessionMoveForward(t *testing.T) {
	for observers, want := range map[[2]string]verdicts.Kind{
		{":process 1", ":process 1"}:                   verdicts.KindRegress,
		{":process 1", ":process 2"}:                   verdicts.KindStale,
		{":process 1 :node :n", ":process 2 :node :n"}: verdicts.KindRegress,
		{":process 1 :node :n", ":process 1 :node :m"}: verdicts.KindStale,
	} {
		const op = "{%[1]s :type :invoke :f :read} {%[1]s :type :ok :f :read :value {:zxid %d}}\n"
		h, err := histories.ReadHistory(strings.NewReader(fmt.Sprintf(op, observers[0], 2)+fmt.Sprintf(op, observers[1], 1)), histories.ReadOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if r, err := Check(h, histories.Open); err != nil || len(r.Anomalies) == 0 || r.Anomalies[0].Kind != want {
			t.Errorf("%q: found %+v, %v; want %s", observers, r, err, want)
		} else if why := r.Anomalies[0].Why; want == verdicts.KindRegress && !strings.Contains(why, "its node or client had seen") {
			t.Errorf("%q: %s", observers, why)
		}
	}
}

func TestTwoChangesWithOneZxidAreNamed(t *testing.T) {
	r, err := checkLines(t, "create k {:name :a} -> {:zxid 1}", "create j {:name :b} -> {:zxid 1}")
	if err != nil || len(r.Anomalies) != 1 || r.Anomalies[0].Why != "two changes have one zxid" {
		t.Errorf("found %+v, %v", r, err)
	}
}

func TestFinalReadsThatFailed(t *testing.T) {
	r, err := checkLines(t, "read i {} fail", "final-reads", "read j {} fail", "read k {} fail", read("j", 0, ""))
	if err != nil || !slices.Equal(r.Unread, []int32{2}) {
		t.Errorf("found %+v, %v; want only the read of k", r, err)
	}
}

func TestHistoriesThatAreRefused(t *testing.T) {
	for want, lines := range map[string][]string{
		"created once":     {"create k {:name :a} info", "create k {:name :a} -> {:zxid 1}"},
		"one election":     {"elect e {:name :l :session :s} fail", "elect f {:name :l :session :s} fail"},
		"only elections":   {"elect e {:name :l :session :s} fail", "delete e {:name :l} info"},
		"field session":    {"create k {:name :a :ephemeral true} -> {:zxid 1}"},
		"field zxid":       {"read k {:children []}"},
		"an epoch from 1":  {"elect e {:name :l :session :s} -> {:zxid 1}"},
		"only the fields":  {"create k {:name :a :ephemral true} -> {:zxid 1}"},
		"zxid cannot be -": {read("k", -1, "")},
	} {
		if _, err := checkLines(t, lines...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", lines, err, want)
		}
	}
}
