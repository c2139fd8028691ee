package divergencetest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// statementsOf returns the stories of a verdict, and a line for each cell, such as "n1 x: 2 (wrong)".
func statementsOf(v *checker.Verdict) string {
	var lines []string
	for _, e := range slices.Concat(v.Episodes, v.OtherDivergences) {
		lines = append(lines, e.Summary(), e.Text)
		if e.Copies == nil {
			continue
		}
		for _, lane := range e.Copies.Lanes {
			for _, cell := range lane.Cells {
				lines = append(lines, fmt.Sprintf("%s %s: %s (%s)", lane.Name, lane.Key, cell.Text, cell.Mark))
			}
		}
	}
	return strings.Join(lines, "\n")
}

func TestStatementsThatAreEasyToGetWrong(t *testing.T) {
	const restarted = `n1 write colour red; n1 write size small; n1 write colour blue; n1 write size large; n2 read colour blue
		start-kill n2; stop-kill n2; n2 read colour red; n1 read colour blue; n2 read size small;`
	const undurable = `n1 write x 1; 7: n1 invoke write x 2; n1 read x 2; 7: n1 info write x 2; start-power-loss n1 n2; stop-power-loss n1 n2;`
	for _, c := range []struct{ name, story, want, never string }{{
		name:  "clients are in the order of their values",
		story: `1s..2s write x 1; 1s..2s write x 2; 3s final-reads; 9: read x 1; 8: read x 2`,
		want:  "clients 9 and 8 ended with different values of x, 1 and 2",
	}, {
		name:  "of two clients, only the blamed one is marked",
		story: `txn [[:append x 1]]; txn [[:append x 2]]; 8: txn [[:r x [1 2]]]; 9: txn [[:r x [2 1]]]`,
		want:  "client 8 x: [1 2] (evidence)",
	}, {
		name: "a peer that lacks a change in the end may have had it",
		story: `write x 1 version=1; write x 2 version=2; n2 read x 2 version=2
			final-reads; n1 read x 1 version=1; n2 read x 1 version=1; n3 read x 2 version=2`,
		want: "n1 lacked that change, like n2",
	}, {
		name:  "a counter that had an addition did catch up with it",
		story: `add x 10; add x -1; n1 read x 9; final-reads; n1 read x 10; n2 read x 9`,
		never: "never caught up",
	}, {
		name:  "a sum of too many additions to try does not heal",
		story: `add x 2; n1 read x 5;` + strings.Repeat(`add x 2;`, 12) + `n1 read x 5`,
		never: "was right about",
	}, {
		name: "a lower version does not heal",
		story: `write x 1 version=1; write x 3 version=3; n1 read x 3 version=3; n1 read x 1 version=1
			write x 2 version=2; n1 read x 2 version=2`,
		never: "was right about",
	}, {
		name:  "a read is not from a write of another version",
		story: `write x 1 version=1; write x 2 version=2; n1 read x 2 version=2; n1 read x 1 version=3`,
		never: "had gone back:",
	}, {
		name: "a read that overlaps the conflict does not heal",
		story: `write x 1 version=1; write x 2 version=1; 1s n1 read x 1 version=1; 2s..5s n2 read x 2 version=1
			3s n2 read x 1 version=1; 6s n1 read x 1 version=1`,
		never: "agreed with",
	}, {
		name:  "the last answer may be to an earlier question",
		story: `write x 1; 1s write x 2; 2s n1 read x 2; 3s..5s n2 read x 2; 4s n2 read x 1; 6s n1 read x 1`,
		want:  "n2 x: 2 ()",
	}, {
		name: "a table is about the key of its story",
		story: `txn [[:w x 1] [:w y 2]]; txn [[:w x 3]]
			final-reads; n1 txn [[:r x nil] [:r y nil]]; n2 txn [[:r x 3] [:r y 2]]`,
		want:  "written y: 2 (evidence)",
		never: "written x",
	}, {
		name:  "a long set is no list",
		story: `add x 1; add x 1000000000; add x 2000000000; n1 read x #{1000000000 2000000000}`,
		want:  "x = #{… 2000000000} without 1",
	}, {
		name:  "a proof without reads has a story nearby",
		story: `txn [[:append x 1]]; txn [[:append x 2]]; n2 txn [[:r x [2]]]`,
		want:  "n2 skipped the append of 1 to x",
	}, {
		name:  "an untold episode hides no story",
		story: `txn [[:w x 1] [:w x 2]]; n1 txn [[:r x 1]]; txn [[:w y 3]]; n2 txn [[:r y 3]]; n2 txn [[:r y nil]]`,
		want:  "n2 went back from y = 3 to nil",
	}, {
		name:  "a counter with a subtraction stays short",
		story: `add x 3; add x 1; add x -1; add x 3; final-reads; n1 read x 3; n2 read x 6`,
		want:  "n1 never caught up with the sum 6 of x",
	}, {
		name:  "a sum that fits no story has a table",
		story: `add x 2; add x 3; add x 1; n1 read x 3`,
		want:  "n1 x: 3 (evidence)",
	}, {
		name: "a write of unknown outcome is known from its first read, however late that comes",
		story: `write x 1; write y 1; 7: invoke write x 2; 7: info write x 2;` + strings.Repeat(`c read x 1;`, 200) + `a read x 2
			write y 2; b read y 2; b read x 1`,
		want: "b skipped the change of x to 2",
	}, {
		name: "and so is an addition to a set",
		story: `add x 1; 7: invoke add x 2; 7: info add x 2;` + strings.Repeat(`c read x #{1};`, 200) + `a read x #{1 2}
			add x 3; b read x #{1 3}`,
		want: "b skipped the addition of 2 to x",
	}, {
		name: "and an append, although it is never the last element",
		story: `txn [[:append x 1]]; 7: invoke txn [[:append x 2]]; 7: info txn [[:append x 2]]; txn [[:append x 3]];` + strings.Repeat(`c txn [[:r x [1]]];`, 200) +
			`a txn [[:r x [1 2 3]]]; final-reads; b txn [[:r x [1]]]; a txn [[:r x [1 2 3]]]`,
		want: "b never caught up",
	}, {
		name:  "a delete is called one",
		story: `write x 1; delete key=x; write y 2; n2 read y 2; n2 read x 1`,
		want:  "the system acknowledged the deletion of x",
	}, {
		name:  "a deleted key comes back",
		story: `write x 1; n2 read x 1; delete key=x; n2 read x nil; final-reads; n2 read x 1; n1 read x nil`,
		want:  "n2 went back from x = nil to 1",
	}, {
		name:  "a node that stays wrong about another key has not healed",
		story: restarted + `write colour green; n2 read colour green; final-reads; n2 read size small; n1 read size large`,
		want:  "n2 was still wrong about size: it had size = small, after the system had settled",
		never: "was right about",
	}, {
		name:  "nor if it is not asked for that key again",
		story: restarted + `n2 read colour blue`,
		want:  "n2 was still wrong about size",
	}, {
		name:  "it has healed once the last key is right",
		story: restarted + `n2 read colour blue; n2 read size small; 20s n2 read size large`,
		want:  "n2 was right about colour again",
	}, {
		name:  "although a newer change is on its way",
		story: restarted + `n2 read size large; n2 read colour blue; write size huge; n2 read size large`,
		want:  "n2 was right about colour again",
	}, {
		name: "final reads that overlap show that two copies agree",
		story: `n1 write x 2 version=2; n1 read x 2 version=2; n2 write x 3 version=2; 10s final-reads
			13s..15s n2 read x 3 version=2; 14s..16s n1 read x 3 version=2`,
		want: "At 16.0 s n1 agreed with n2 again",
	}, {
		name: "every read of a version with two values has a story",
		story: `n1 write x 2 version=2; n2 write x 3 version=2
			n2 read x 3 version=2; n3 read x 3 version=2; n4 read x 3 version=2; n5 read x 3 version=2; n6 read x 3 version=2`,
		never: "no single order",
	}, {
		name:  "a write that was never acknowledged vanishes in a power loss",
		story: undurable + `n1 read x 1; n2 read x 1`,
		want:  "n1 showed that write before it was durable: it had x = 2",
	}, {
		name:  "which hit all nodes",
		story: undurable + `n1 read x 1; n2 read x 1`,
		want:  "all nodes (n1 and n2) lost power",
	}, {
		name:  "a write that another node still has was durable",
		story: undurable + `n1 read x 1; n2 read x 2`,
		want:  "n1 went back",
		never: "durable",
	}, {
		name:  "two conditional writes replace the same value",
		story: `n1 write x 1 version=1; n2 cas x [1 2] version=2; n3 cas x [1 3] version=3; n1 read x 3 version=3`,
		want:  "a compare-and-set of x from 1 to 3 succeeded, although the change of x to 2 also replaced 1",
	}, {
		name:  "a conditional write overlooks a plain one",
		story: `n1 write x 1 version=1; n2 write x 2 version=2; n3 cas x [1 3] version=3; n1 read x 3 version=3`,
		want:  "n3 acknowledged the change of x to 3, on the condition that it was still 1",
	}} {
		t.Run(c.name, func(t *testing.T) {
			v, err := checker.Check(t.Context(), script.History(t, c.story), checker.Options{})
			if err != nil {
				t.Fatal(err)
			}
			got := statementsOf(v)
			if got == "" || !strings.Contains(got, c.want) || (c.never != "" && strings.Contains(got, c.never)) {
				t.Errorf("want %q and never %q in:\n%s", c.want, c.never, got)
			}
		})
	}
}
