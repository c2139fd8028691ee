package divergencetest

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

func TestStoriesOfSplitBrains(t *testing.T) {
	const (
		cut   = `b1 leads; b1 write t-0 b1/1 version=1; b1 write t-1 b1/1 version=1; start-partition b1; b2 leads;`
		moved = cut + `b1 write t-0 b3/2 version=2;`
		ended = `stop-partition b1; b1 resigns; final-reads;`
	)
	for _, c := range []struct {
		name, story, blamed, want string
		model                     checker.Model
	}{{
		name:   "the successor did not skip the change",
		story:  moved + `b2 write t-1 b2/2 version=2; b2 read t-1 b2/2 version=2; b2 read t-0 b1/1 version=1; b3 read t-0 b1/1 version=1`,
		model:  checker.Leadership,
		blamed: "b1",
		want:   "b1 acknowledged the move of partition t-0 to broker b3 while it was cut off",
	}, {
		name:   "all nodes agree in the end",
		story:  moved + ended + `b1 read t-0 b1/1 version=1; b2 read t-0 b1/1 version=1; b3 read t-0 b1/1 version=1`,
		model:  checker.Leadership,
		blamed: "b1",
		want:   "which no final read had",
	}, {
		name: "both sides use one epoch",
		story: moved + `b1 read t-0 b3/2 version=2; b2 write t-0 b2/2 version=2; b2 read t-0 b2/2 version=2; b3 read t-0 b2/2 version=2;` +
			ended + `b1 read t-0 b2/2 version=2; b2 read t-0 b2/2 version=2; b3 read t-0 b2/2 version=2`,
		model:  checker.Leadership,
		blamed: "b1",
		want:   "epoch 2 of partition t-0 had two leaders",
	}, {
		name: "a pause of the node that read the other value is not the cause",
		story: `n1 write x 1 version=1; start-partition n1; n3 read x 1 version=1; start-pause n3; n1 write x 2 version=2
			n1 read x 2 version=2; stop-pause n3; n2 write x 3 version=2; n3 read x 3 version=2; stop-partition n1; n1 read x 3 version=2`,
		blamed: "n1",
		want:   "n1 was cut off from the other nodes",
	}, {
		name:   "the write timed out, but the node showed it",
		story:  `n1 write x 1; start-partition n1; 7: n1 invoke write x 2; 7: n1 info write x 2; n1 read x 2; n2 write y 3; n2 read y 3; n2 read x 1`,
		blamed: "n1",
		want:   "n1 held the change of x to 2 while it was cut off",
	}, {
		name: "a paused leader wakes up",
		story: `b1 leads; b1 write t-0 b1/1 version=1; start-pause b1; b2 leads; stop-pause b1; b1 write t-0 b3/2 version=2
			b2 write t-1 b2/1 version=1; b2 read t-1 b2/1 version=1; b2 read t-0 b1/1 version=1`,
		model:  checker.Leadership,
		blamed: "b1",
		want:   "after broker b2 had taken over",
	}, {
		name:   "a set",
		story:  `n1 add x 1; start-partition n1; n1 add x 2; n2 add x 3; n2 read x #{1 3}`,
		blamed: "n1",
		want:   "n1 acknowledged the addition of 2 to x while it was cut off",
	}, {
		name:   "a list",
		story:  `start-partition n1; n1 txn [[:append x 1]]; n2 txn [[:append x 2]]; n1 txn [[:r x [1]]]; n2 txn [[:r x [2]]]`,
		blamed: "n1",
		want:   "n1 acknowledged the append of 1 to x while it was cut off",
	}, {
		name: "a change that reached another node is no split brain",
		story: moved + `b2 read t-0 b3/2 version=2; b2 write t-1 b2/2 version=2
			b3 read t-1 b2/2 version=2; b3 read t-0 b1/1 version=1`,
		model:  checker.Leadership,
		blamed: "b3",
		want:   "broker b3 skipped the move of partition t-0 to b3",
	}, {
		name: "a node that also lacks the successor's change is stuck",
		story: moved + `b2 write t-0 b2/3 version=3;` + ended +
			`b1 read t-0 b2/3 version=3; b2 read t-0 b2/3 version=3; b3 read t-0 b1/1 version=1`,
		model:  checker.Leadership,
		blamed: "b3",
		want:   "b3 never caught up with the move of partition t-0 to broker b2",
	}} {
		t.Run(c.name, func(t *testing.T) {
			v, err := checker.Check(t.Context(), script.History(t, c.story), checker.Options{Model: c.model, Promise: checker.OrderedLag})
			if err != nil {
				t.Fatal(err)
			}
			if got := statementsOf(v); !strings.Contains(got, c.want) {
				t.Errorf("want %q in:\n%s", c.want, got)
			}
			if wrong := wrongBlame(v, c.blamed); wrong != "" {
				t.Error(wrong)
			}
		})
	}
}

// wrongBlame describes an episode that accuses another node than the given one of more than lag, or that has no story.
func wrongBlame(v *checker.Verdict, node string) string {
	for _, e := range slices.Concat(v.Episodes, v.OtherDivergences) {
		switch {
		case e.Divergence == nil:
		case e.Node != node, e.Divergence.IsTold() && e.Divergence.Blamed != node:
			return fmt.Sprintf("an episode of %q blames %q, want %s: %s", e.Node, e.Divergence.Blamed, node, e.Text)
		case e.Fault != nil && e.Fault.Name == "pause" && !strings.Contains(e.Text, "had taken over"):
			return "a harmless pause is named: " + e.Text
		}
	}
	return ""
}

// drawSplitBrain returns the script of a store whose only defect is that n1 takes writes while it is cut off.
func drawSplitBrain(seed int) (string, checker.Model) {
	type state struct {
		value   string
		version int
	}
	random := rand.New(rand.NewPCG(uint64(seed), 125))
	isOfLeaders := random.IntN(3) == 0
	hasVersions := isOfLeaders || random.IntN(2) == 0
	namesLeaders := random.IntN(2) == 0
	keys := []string{"x", "y", "z"}[:1+random.IntN(3)]
	var lines []string
	count := 0
	record := func(node, function, key string, s state) {
		line := fmt.Sprint(node, " ", function, " ", key, " ", s.value)
		if hasVersions {
			line += fmt.Sprint(" version=", s.version)
		}
		lines = append(lines, line)
	}
	write := func(node, key string, side map[string]state) {
		count++
		next := state{fmt.Sprint(count), side[key].version + 1}
		if isOfLeaders {
			next.value = fmt.Sprintf("b%d/%d", count, next.version)
		}
		side[key] = next
		record(node, "write", key, next)
	}
	sayLeads := func(node string) {
		if namesLeaders {
			lines = append(lines, node+" leads")
		}
	}
	kept := map[string]state{}
	work := func(leader string, ofN1 map[string]state) {
		for range 4 + random.IntN(12) {
			key := keys[random.IntN(len(keys))]
			switch random.IntN(5) {
			case 0:
				write(leader, key, kept)
			case 1:
				write("n1", key, ofN1)
			case 2:
				record("n1", "read", key, ofN1[key])
			default:
				record(fmt.Sprint("n", 2+random.IntN(2)), "read", key, kept[key])
			}
		}
	}
	sayLeads("n1")
	for _, key := range keys {
		write("n1", key, kept)
	}
	lines = append(lines, "start-partition n1")
	sayLeads("n2")
	work("n2", maps.Clone(kept))
	lines = append(lines, "stop-partition n1")
	work("n2", kept)
	if random.IntN(2) == 0 {
		lines = append(lines, "final-reads")
		for _, key := range keys {
			for _, node := range []string{"n1", "n2", "n3"} {
				record(node, "read", key, kept[key])
			}
		}
	}
	if isOfLeaders {
		return strings.Join(lines, "\n"), checker.Leadership
	}
	return strings.Join(lines, "\n"), checker.Register
}

func TestNoHealthyNodeIsBlamedForASplitBrain(t *testing.T) {
	failures := 0
	for seed := range scale.Count(t, 2000) {
		story, model := drawSplitBrain(seed)
		v, err := checker.Check(t.Context(), script.History(t, story), checker.Options{Model: model, Promise: checker.OrderedLag})
		if err != nil {
			continue // it has no reads
		}
		if wrong := wrongBlame(v, "n1"); wrong != "" {
			t.Errorf("seed %d: %s\n%s", seed, wrong, story)
			failures++
		}
		if failures == 5 {
			return
		}
	}
}
