package logs

import (
	"maps"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// The cases by which Jepsen tests its own checks, each with all that is found here. Where Jepsen
// finds something else, a comment says why.
func TestCasesOfJepsen(t *testing.T) {
	const (
		abcd = "0: send [[:send :x :a] [:send :x :b] [:send :x :c] [:send :x :d]]\n"
		// Six messages, and a client that polled the first.
		six = "0: invoke send [[:send :x 0] [:send :x 1] [:send :x 2] [:send :x 3] [:send :x 4] [:send :x 5]]\n" +
			"0: ok send [[:send :x [0 0]] [:send :x [1 1]] [:send :x [2 2]] [:send :x [3 3]] [:send :x [4 4]] [:send :x [5 5]]]\n" +
			"1: txn [[:poll]] -> [[:poll {:x [[0 0]]}]]\n"
		rewound = "1: txn [[:poll]] -> [[:poll {:x [[1 1] [2 2]]}]] fail\n"
	)
	skips := func(between1, between2 string) string {
		return `0: poll [[:poll]] -> [[:poll {:x [[1 :a] [2 :b]]}]]
1: poll [[:poll]] -> [[:poll {:x [[3 :c]]}]]
` + between1 + `0: poll [[:poll]] -> [[:poll {:x [[4 :d]]}]]
` + between2 + `2: send [[:send :x :f]] -> [[:send :x [6 :f]]]
0: poll [[:poll]] -> [[:poll {:x [[7 :g]]}]]
`
	}
	change := func(f, logs string) string { return "0: " + f + " " + logs + "\n" }
	back := func(between string) string {
		return abcd + "0: poll [[:poll]] -> [[:poll {:x [[1 :a] [2 :b] [3 :c]]}]]\n" + between +
			"0: poll [[:poll]] -> [[:poll {:x [[2 :b] [3 :c] [4 :d]]}]]\n"
	}
	for _, c := range []struct {
		name, history string
		want          map[verdicts.Kind]int
	}{
		{"two acknowledgements of one offset", `379: send [[:send 11 641]] -> [[:send 11 [537 641]]]
363: send [[:send 11 645]] -> [[:send 11 [537 645]]]`, map[verdicts.Kind]int{verdicts.KindOffsetReused: 1, verdicts.KindUnseen: 2}},
		{"an unknown send says nothing of offsets", `0: send [[:send :x 1] [:send :y 1]] -> [[:send :x [0 1]] [:send :y 1]] info
1: send [[:send :x 2]] -> [[:send :x [0 2]]]`, map[verdicts.Kind]int{verdicts.KindUnseen: 1}},
		{"unless one of its messages was polled", `0: send [[:send :x 1] [:send :y 1]] -> [[:send :x [0 1]] [:send :y 1]] info
1: send [[:send :x 2]] -> [[:send :x [0 2]]]
2: poll [[:poll]] -> [[:poll {:y [[5 1]]}]]`, map[verdicts.Kind]int{verdicts.KindPartialWrite: 1, verdicts.KindUnseen: 1}},
		{"aborted read", `0: send [[:send :x 2] [:send :y 3]] fail
1: poll [[:poll]] -> [[:poll {:x [[0 2]]}]]`, map[verdicts.Kind]int{verdicts.KindAbortedMessage: 1}},
		{"lost writes", `0: send [[:send :x :a]] -> [[:send :x [0 :a]]]
1: invoke send [[:send :x :c]]
0: send [[:send :x :b] [:send :x :d]] -> [[:send :x [1 :b]] [:send :x [3 :d]]]
1: info send [[:send :x :c]]
0: poll [[:poll]] -> [[:poll {:x [[2 :c]]}]]`, map[verdicts.Kind]int{verdicts.KindLostWrite: 2, verdicts.KindUnseen: 1}},
		{"a lost write whose offset was used again", `0: send [[:send :x :a]] -> [[:send :x [0 :a]]]
0: send [[:send :x :b] [:send :x :c]] -> [[:send :x [0 :b]] [:send :x [2 :c]]]
0: poll [[:poll]] -> [[:poll {:x [[0 :b] [2 :c]]}]]`, map[verdicts.Kind]int{verdicts.KindLostWrite: 1, verdicts.KindOffsetReused: 1, verdicts.KindNonmonotonicSend: 1}},
		{"half of an unknown transaction, of which nothing was polled", `0: send [[:send :x :a] [:send :y :b]] -> [[:send :x :a] [:send :y [0 :b]]] info
1: send [[:send :y :c]] info
3: poll [[:poll]] -> [[:poll {:y [[1 :c]]}]]`, map[verdicts.Kind]int{}},
		{"half of an unknown transaction without offsets was lost", `0: send [[:send :x :a] [:send :y :b]] -> nil info
2: poll [[:poll]] -> [[:poll {:x [[0 :a]]}]]
1: send [[:send :y :c]] -> [[:send :y [1 :c]]]
2: poll [[:poll]] -> [[:poll {:y [[1 :c]]}]]`, map[verdicts.Kind]int{verdicts.KindPartialWrite: 1}},
		{"the end of a log was lost, and its offsets used again", `0: send [[:send :x :a]] -> [[:send :x [7 :a]]]
0: send [[:send :x :b]] -> [[:send :x [5 :b]]]
1: poll [[:poll]] -> [[:poll {:x [[5 :b]]}]]`, map[verdicts.Kind]int{verdicts.KindLostWrite: 1, verdicts.KindNonmonotonicSend: 1}},
		{"an aborted message was polled before it was sent again", `0: txn [[:send :x :a]] -> nil fail
1: poll [[:poll]] -> [[:poll {:x [[0 :a]]}]]
0: txn [[:send :x :a]] -> [[:send :x [0 :a]]]`, map[verdicts.Kind]int{verdicts.KindAbortedMessage: 1}},
		{"the first attempt to send a message gives its place", `0: txn [[:send :x :a]] -> nil fail
0: send [[:send :x :b]]
0: invoke txn [[:send :x :a]]
1: poll [[:poll]] -> [[:poll {:x [[0 :a]]}]]
0: ok txn [[:send :x :a]]`, map[verdicts.Kind]int{verdicts.KindUnseen: 1}},
		{"half of an unknown transaction was lost", `0: send [[:send :x :a] [:send :y :b]] -> [[:send :x :a] [:send :y [0 :b]]] info
1: send [[:send :y :c]] info
2: poll [[:poll]] -> [[:poll {:x [[0 :a]]}]]
3: poll [[:poll]] -> [[:poll {:y [[1 :c]]}]]`, map[verdicts.Kind]int{verdicts.KindPartialWrite: 1}},

		{"skips", skips("", ""), map[verdicts.Kind]int{verdicts.KindPollSkip: 2, verdicts.KindLostWrite: 1}},
		{"skips behind another assignment", skips(change("assign", "[:y]"), change("assign", "[:y]")), map[verdicts.Kind]int{verdicts.KindLostWrite: 1}},
		{"skips in a log that stays assigned", skips(change("assign", "[:x :y]"), change("assign", "[:x :y]")), map[verdicts.Kind]int{verdicts.KindPollSkip: 2, verdicts.KindLostWrite: 1}},
		// Jepsen finds these, and lets them pass in a test whose clients subscribe.
		{"skips of a subscriber", skips(change("subscribe", "[:x :y]"), ""), map[verdicts.Kind]int{verdicts.KindLostWrite: 1}},
		{"a failed transaction begins again", six + rewound + "1: txn [[:poll]] -> [[:poll {:x [[1 1] [2 2]]}]] info\n1: txn [[:poll]] -> [[:poll {:x [[1 1] [2 2] [3 3] [4 4] [5 5]]}]]",
			map[verdicts.Kind]int{}},
		{"a failed transaction does not begin again", six + rewound + "1: txn [[:poll]] -> [[:poll {:x [[3 3] [4 4]]}]] fail\n1: txn [[:poll]] -> [[:poll {:x [[5 5]]}]]",
			// The four were polled by operations that failed alone.
			map[verdicts.Kind]int{verdicts.KindPollSkip: 2, verdicts.KindUnseen: 4}},
		{"a transaction of unknown outcome skips", six + rewound + "1: txn [[:poll]] -> [[:poll {:x [[3 3] [4 4]]}]] info", map[verdicts.Kind]int{verdicts.KindPollSkip: 1, verdicts.KindUnseen: 5}},

		{"back", back(""), map[verdicts.Kind]int{verdicts.KindNonmonotonicPoll: 1}},
		{"back behind another assignment", back(change("assign", "[:y]")), map[verdicts.Kind]int{}},
		{"back in a log that stays assigned", back(change("assign", "[:x :y]")), map[verdicts.Kind]int{verdicts.KindNonmonotonicPoll: 1}},
		{"back after a subscription", back(change("subscribe", "[:y]")), map[verdicts.Kind]int{}},

		{"sent in the wrong order", `0: send [[:send :x :c] [:send :x :d]] -> [[:send :x [3 :c]] [:send :x [4 :d]]]
0: send [[:send :x :a] [:send :x :b]] -> [[:send :x [1 :a]] [:send :x [2 :b]]]`, map[verdicts.Kind]int{verdicts.KindNonmonotonicSend: 1, verdicts.KindUnseen: 4}},
		// Jepsen forgets what a client sent where it goes on to read other logs. That
		// changes nothing of the order in which a log got its messages.
		{"sent in the wrong order, reading other logs", `0: send [[:send :x :c] [:send :x :d]] -> [[:send :x [3 :c]] [:send :x [4 :d]]]
0: assign [:y]
0: send [[:send :x :a] [:send :x :b]] -> [[:send :x [1 :a]] [:send :x [2 :b]]]`, map[verdicts.Kind]int{verdicts.KindNonmonotonicSend: 1, verdicts.KindUnseen: 4}},

		{"skips inside", `1: send [[:send :x :a] [:send :x :b] [:send :x :d]] info
0: poll [[:poll]] -> [[:poll {:x [[1 :a] [4 :d]]}]]
2: poll [[:poll] [:poll]] -> [[:poll {:x [[1 :a]]}] [:poll {:x [[4 :d]]}]]
3: poll [[:poll]] -> [[:poll {:x [[2 :b]]}]]`, map[verdicts.Kind]int{verdicts.KindIntPollSkip: 2}},
		// Jepsen names the gap between the two sends and lets it pass: writers interleave.
		{"gaps between sends", `0: send [[:send :x :a] [:send :x :c]] -> [[:send :x [1 :a]] [:send :x :c]]
1: send [[:send :x :b]] info
2: poll [[:poll]] -> [[:poll {:x [[2 :b] [3 :c]]}]]`, map[verdicts.Kind]int{verdicts.KindLostWrite: 1, verdicts.KindReorderedSend: 1}},
		{"back inside", `0: send [[:send :x :a] [:send :x :b] [:send :x :c]] info
1: poll [[:poll]] -> [[:poll {:x [[3 :c] [1 :a]]}]]
2: poll [[:poll]] -> [[:poll {:x [[2 :b] [3 :c]]}] [:poll {:x [[3 :c]]}]]`, map[verdicts.Kind]int{verdicts.KindIntNonmonotonicPoll: 2}},
		{"sent in the wrong order inside", `0: send [[:send :x :c] [:send :x :a]] -> [[:send :x [3 :c]] [:send :x [1 :a]]]
2: send [[:send :y :d] [:send :y :b]] info
1: send [[:send :y :c]] info
3: poll [[:poll]] -> [[:poll {:y [[2 :b] [3 :c] [4 :d]]}]]`, map[verdicts.Kind]int{verdicts.KindIntNonmonotonicSend: 2, verdicts.KindUnseen: 2}},

		{"duplicate", `0: send [[:send :x :a]] -> [[:send :x [1 :a]]]
1: send [[:send :x :b]] info
2: poll [[:poll]] -> [[:poll {:x [[2 :b] [3 :a]]}]]`, map[verdicts.Kind]int{verdicts.KindDuplicate: 1}},
		{"duplicate that a failed transaction polled", `0: send [[:send :x 0]] -> [[:send :x [1 0]]]
0: send [[:send :x 1]] -> [[:send :x [2 1]]] fail
1: poll [[:poll]] -> [[:poll {:x [[11 0] [12 1]]}]] fail`, map[verdicts.Kind]int{verdicts.KindDuplicate: 1, verdicts.KindUnseen: 1, verdicts.KindAbortedMessage: 1}}, // for Jepsen only successful polls read

		{"polled from each other", `0: invoke txn [[:send :x :a] [:poll]]
1: invoke txn [[:send :y :b] [:poll]]
0: ok txn [[:send :x [0 :a]] [:poll {:y [[0 :b]]}]]
1: ok txn [[:send :y [0 :b]] [:poll {:x [[0 :a]]}]]`, map[verdicts.Kind]int{verdicts.KindPollCycle: 1}},
		// Writes are not isolated: Jepsen lets the next two pass.
		{"written in opposite orders", `0: invoke send [[:send :x :a] [:send :y :a]]
1: invoke send [[:send :x :b] [:send :y :b]]
0: ok send [[:send :x [0 :a]] [:send :y [1 :a]]]
1: ok send [[:send :x [1 :b]] [:send :y [0 :b]]]`, map[verdicts.Kind]int{verdicts.KindUnseen: 4}},
		{"written before and polled from", `0: invoke txn [[:send :x :a] [:send :y :c]]
1: invoke txn [[:poll] [:send :y :b]]
0: ok txn [[:send :x [0 :a]] [:send :y [2 :c]]]
1: ok txn [[:poll {:x [[0 :a]]}] [:send :y [1 :b]]]`, map[verdicts.Kind]int{verdicts.KindUnseen: 2}},
		{"precommitted read", "0: txn [[:send :x :a] [:poll]] -> [[:send :x [0 :a]] [:poll {:x [[0 :a]]}]]", map[verdicts.Kind]int{verdicts.KindPrecommittedRead: 1}},
		{"unseen", `0: send [[:send :x :a] [:send :x :b]] -> [[:send :x [0 :a]] [:send :x [1 :b]]]
0: poll [[:poll]] -> [[:poll {:x [[0 :a]]}]]`, map[verdicts.Kind]int{verdicts.KindUnseen: 1}},
	} {
		t.Run(c.name, func(t *testing.T) {
			found, err := Check(script.History(t, script.Untimed, c.history))
			if err != nil {
				t.Fatal(err)
			}
			delete(found.Counts, verdicts.KindUnsent) // some cases leave out the sends
			if !maps.Equal(found.Counts, c.want) {
				t.Errorf("found %v, want %v", found.Counts, c.want)
			}
		})
	}
}
