package coordination

import "testing"

// These histories break no rule, so only the replay tells which of them have an order.
func TestTheReplayFindsOnlyOrdersThatCanBe(t *testing.T) {
	const (
		elected   = "elect e {:name :l :session :s} -> {:zxid 1 :epoch 1}"
		candidate = "elect e {:name :l :session :t} info"
		ofLeader  = "create j {:name :b :ephemeral true :session :s} -> {:zxid 2}"
		inEpoch2  = "create k {:name :a :epoch 2} -> {:zxid 5}"
		maybeIn1  = "create k {:name :a :epoch 1} info"
		maybeIn2  = "create k {:name :a :epoch 2} info"
		inEpoch7  = "create i {:name :c :epoch 7} -> {:zxid 9}"
		watcher   = " :session :w"

		current, lagging, none = "an order with current reads", "only an order with stale reads", "no order"
	)
	// The candidate is the only one who can have made the node of the election, so it has ended by 3.
	cameAndWent := func(reader string, more ...string) []string {
		return append([]string{candidate, "create j {:name :b :ephemeral true :session :t} -> {:zxid 1}", read("e", 2, ":l"), read("e", 3, "", reader)}, more...)
	}
	for _, c := range []struct {
		rule, want string
		lines      []string
	}{
		{"without elections an epoch may begin at any time", current, []string{maybeIn2, read("k", 5, ":a")}},
		{"also one that no answer tells", current, []string{maybeIn1, inEpoch7, read("k", 10, ":a")}},
		{"with them it must be won", none, []string{elected, maybeIn2, read("k", 5, ":a")}},
		{"perhaps by a candidate", current, []string{elected, candidate, maybeIn2, read("k", 5, ":a")}},
		{"which ends the epoch before", none, []string{elected, candidate, maybeIn2, read("k", 5, ":a"), "create i {:name :c :epoch 1} -> {:zxid 9}"}},
		{"nobody wins while the leader makes changes", none, []string{elected, candidate, inEpoch2, "create i {:name :c :session :s} -> {:zxid 6}"}},
		{"or has a node", none, []string{elected, "create k {:name :b :ephemeral true :session :s} -> {:zxid 2}", candidate, inEpoch2, read("k", 5, ":a :b")}},
		{"an unknown election uses up an epoch", none, []string{candidate, read("e", 1, ":l"), "elect e {:name :l :session :s} -> {:zxid 5 :epoch 1}"}},
		{"which may be any higher one", current, []string{candidate, read("e", 1, ":l"), "create k {:name :a} info", read("k", 2, ":a"), inEpoch7}},
		{"but only one", none, []string{candidate, read("e", 1, ":l"), maybeIn1, read("k", 2, ":a"), inEpoch7}},

		{"a read may list a node until its session must have ended", current, []string{elected, ofLeader, candidate, read("j", 2, ":b"), inEpoch2}},
		{"later it is stale", lagging, []string{elected, ofLeader, candidate, inEpoch2, read("j", 2, ":b")}},
		{"also if only the node of the election shows the end", lagging, cameAndWent("", read("j", 1, ":b"))},
		{"and also if an earlier read of that zxid was not", lagging, []string{elected, ofLeader, candidate, read("k", 3, ""), read("j", 2, ":b"), inEpoch2, read("j", 2, ":b")}},
		{"the session that saw the end may not go back", none, cameAndWent(watcher, read("j", 1, ":b", watcher))},
		{"whatever a session that saw less reads later", none, []string{
			elected, ofLeader, candidate, read("k", 3, "", " :session :v"), inEpoch2, read("k", 5, ":a", watcher),
			read("j", 2, ":b", watcher), read("j", 2, ":b", " :session :v"),
		}},
		{"nor may a final read", none, cameAndWent("", "final-reads", read("j", 1, ":b"))},
		{"a node that a current read lacks is created later", lagging, []string{elected, maybeIn1, "elect e {:name :l :session :t} -> {:zxid 5 :epoch 2}", read("k", 0, ""), read("k", 6, ":a")}},
		{"a node that a current read lists is deleted later", lagging, []string{
			elected, "create k {:name :a} -> {:zxid 2}", "delete k {:name :a :epoch 1} info", "elect e {:name :l :session :t} -> {:zxid 5 :epoch 2}", read("k", 2, ":a"), read("k", 6, ""),
		}},
		{"a current read finds the leader whose change was accepted", lagging, []string{candidate, "create k {:name :a :epoch 1 :session :t} -> {:zxid 5}", read("e", 0, ""), "create k {:name :b :session :t} -> {:zxid 6}"}},
	} {
		r, err := checkLines(t, c.lines...)
		if err != nil || len(r.Anomalies) > 0 {
			t.Fatalf("%s: found %+v, %v", c.rule, r, err)
		}
		got := current
		if r.Unexplained >= 0 {
			got = none
		} else if r.MaybeStale >= 0 {
			got = lagging
		}
		if got != c.want {
			t.Errorf("%s: found %s, want %s", c.rule, got, c.want)
		}
	}
}
