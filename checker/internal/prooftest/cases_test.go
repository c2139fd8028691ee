package prooftest

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// hardCases are histories for which a false or incomplete proof is easy to give. Each must have an anomaly of the
// kind, with the words in its text.
var hardCases = []struct {
	name    string
	model   checker.Model
	promise checker.Level
	kind    checker.Kind
	words   string
	story   string
}{
	{"a short list agrees with both", checker.ListAppend, "", "incompatible-order", "element 2 is 4 in one and 6", `
		txn [[:append x 1]]; txn [[:r x [1]]]; txn [[:append x 4]]; txn [[:r x [1 4]]]; txn [[:append x 6]]; txn [[:r x [1 6]]]`},
	{"one reader has both lists", checker.ListAppend, "", "incompatible-order", "T1 read two lists", `
		txn [[:append x 1]]; txn [[:append x 2]]; txn [[:r x [1]] [:r x [2]]]`},
	{"only a reader orders appends", checker.ListAppend, "", "G0", "as the read of event 4 shows", `
		txn [[:append x 1] [:append y 2]]; txn [[:append x 3] [:append y 4]]; txn [[:r x [1 3]] [:r y [4 2]]]`},
	{"garbage stands between two appends", checker.ListAppend, "", "G0", "T2 wrote key y before T1 appended 2", `
		txn [[:append x 1] [:append y 2]]; txn [[:append x 3] [:append y 4]]; txn [[:r x [1 3]] [:r y [4 9 2]]]`},
	{"an append follows a failed one", checker.ListAppend, "", "dirty-update", "T3 read both", `
		txn [[:append x 1]] fail; txn [[:append x 2]]; txn [[:r x [1 2]]]`},
	{"a read has both writes", checker.ListAppend, "", "G1b", "intermediate write", `
		txn [[:append x 1] [:append x 2]]; txn [[:r x [2 1]]]`},
	{"a lost transaction did not fail", checker.ListAppend, "", "G1a", "acknowledged and lost", `
		txn [[:append x 1]]; txn [[:r x [1]]]; final-reads; txn [[:r x []]]`},
	{"a transaction does not miss its own append", checker.ListAppend, "", "G1c-realtime", "", `
		n1 txn [[:r x [1]]]; n1 txn [[:append x 1] [:r x [1]]]`},
	{"only a reader shows a commit", checker.RWRegister, "", "lost-commit", "", `
		txn [[:w x 1]] info; txn [[:r x 1]]; final-reads; txn [[:r x nil]]`},
	{"a value that was read too early is not lost", checker.RWRegister, "", "future-read", "", `
		txn [[:r x 1] [:w x 1]]; final-reads; txn [[:r x 1]]`},
	{"only the second write has a version", checker.RWRegister, "", "G0-realtime", "T1 wrote 2", `
		txn [[:w x 1] [:w x 2 5]]; txn [[:w x 3 4]]`},
	{"only time puts a write after what was read", checker.RWRegister, "", "G-single-realtime", "what it read is from event 0", `
		txn [[:w x 1]]; txn [[:w x 2]]; txn [[:r x 1]]`},
	{"equal versions give no order", checker.RWRegister, "", "conflicting-versions", "", `
		txn [[:w x 1 5] [:w y 2 7]]; txn [[:w x 3 5] [:w y 4 6]]`},
	{"readers disagree on a version", checker.RWRegister, "", "conflicting-versions", "that T2 read", `
		txn [[:w x 1]]; txn [[:r x 1 2]]; txn [[:r x 1 3]]`},
	{"one write contradicts its read", checker.RWRegister, "", "conflicting-versions", "that T1 tells", `
		txn [[:w x 1 2] [:r x 1 3]]`},

	{"either node may be wrong", checker.Register, "", "regress", "n1 or n2 went back", `
		0s..1s write 1; 0s..1s write 2; n1 read 1; n2 read 2; n1 read 2; n2 read 1`},
	{"versions order the reads of two nodes", checker.Register, "", "conflict", "", `
		write 1; write 2; n1 read 2 version=1; n2 read 1 version=2; write 3`},
	{"only a read orders two writes", checker.Register, "", "read-your-writes", "", `
		0s..1s write 1; n1 read 1; 7: write 2; 7: n2 read 1`},
	{"only a read orders the writes of a fork", checker.Register, "", "fork", "", `
		0s..1s write x 1; n1 read x 1; write x 2; write y 3; n2 read y 3; n2 read x 1`},
	{"either final read may be stale", checker.Register, "", "stuck", "this or another final read", `
		0s..1s write 1; 0s..1s write 2; 2s final-reads; n1 read 1; n2 read 2`},
	{"two writers failed", checker.Register, "", "phantom", "writers all failed", `write 1 fail; write 1 fail; write 2; read 1`},
	{"a write that shares its version was made", checker.Register, "", "conflict", "", `write 1 version=1; write 2 version=1; read 2`},
	{"a read cannot have seen a later write", checker.Register, "", "stale", "", `
		write 1 version=1; write 2 version=2; read 1; write 3 version=3; write 1 version=3`},
	{"an early read has another value", checker.Register, "", "conflict", "this version before", `
		write 1 version=1; read 1 version=2; write 2 version=2`},
	{"nobody wrote the initial value", checker.Register, "", "conflict", "the initial value", `read version=0; read version=4; write 1`},
	{"a register never changed", checker.Register, checker.Eventual, "unconverged", "", `write 1; final-reads; read`},
	{"only a read shows a compare-and-set", checker.CASRegister, "", "conflict", "", `cas [nil 1]; cas [nil 2] info; read 2`},
	{"the expected value is older", checker.CASRegister, "", "conflict", "", `write 1 version=1; write 2 version=2; cas [1 3] version=5`},
	{"falling epochs are not two leaders", checker.Leadership, "", "conflict", "", `write t a version=2; write t b version=1; read t a version=2`},

	{"one of several elements is gone", checker.Set, "", "lost", "the element 2", `add 1; add 2 info; a read [1 2]; a read [1]`},
	{"a set never got an element", checker.Set, checker.Eventual, "unconverged", "", `add 1; add 2; final-reads; read [1]`},
	{"an equal element had left", checker.Queue, "", "not-linearizable", "", `enqueue 1; dequeue 1; dequeue 1; enqueue 1`},
	{"a sum needs all additions", checker.Counter, "", "read-your-writes", "", `0: add 4; 0: add 5; 0: read 5`},

	{"two sends have one offset", checker.Log, "", "int-nonmonotonic-send", "the same offset", `
		send [[:send 0 1] [:send 0 2]] -> [[:send 0 [0 1]] [:send 0 [0 2]]]; poll [[:poll {0 [[0 1]]}]]`},
	{"only polls have offsets", checker.Log, "", "nonmonotonic-send", "stands before", `
		0: send [[:send 0 1]]; 0: send [[:send 0 2]]; 1: poll [[:poll {0 [[0 2] [1 1]]}]]`},
	{"an older message comes for the first time", checker.Log, "", "int-nonmonotonic-poll", "", `
		send [[:send 0 1] [:send 0 2]]; poll [[:poll {0 [[1 2] [0 1]]}]]`},
	{"a skipped message comes later", checker.Log, "", "int-poll-skip", "without what stands between", `
		send [[:send 0 1] [:send 0 2] [:send 0 3]]; poll [[:poll {0 [[0 1] [2 3] [1 2]]}]]`},
	{"only time shows a loss", checker.Log, "", "lost-write", "", `send [[:send 0 1]]; send [[:send 0 2]]; poll [[:poll {0 [[1 2]]}]]`},
	{"half a transaction", checker.Log, "", "partial-write", "", `
		txn [[:send 0 1] [:send 1 2]] info; poll [[:poll {1 [[0 2]]}]]; send [[:send 0 3]]; poll [[:poll {0 [[1 3]]}]]`},
	{"a transaction polls itself", checker.Log, "", "precommitted-read", "", `txn [[:send 0 1] [:poll {0 [[0 1]]}]]`},
	{"an equal message was taken", checker.MessageQueue, "", "lost-write", "no delivery", `enqueue 1; enqueue 1; dequeue 1; dequeue`},
	{"overtaking needs the enqueues", checker.MessageQueue, "", "overtaken", "", `enqueue 1; enqueue 2; dequeue 2; dequeue 1`},

	{"only the create names the session", checker.Coordination, "", "lost", "", `
		create k {:name :a :session :s :ephemeral true} info; read k {:zxid 1 :children [a]}; read k {:zxid 2 :children []}
		create k {:name :b :session :s} -> {:zxid 3}`},
	{"a node came, went and came", checker.Coordination, "", "undeleted", "", `
		create k {:name :a} -> {:zxid 1}; delete k {:name :a} info; read k {:zxid 2 :children []}; read k {:zxid 3 :children [a]}`},
	{"only a read shows a new epoch", checker.Coordination, "", "unfenced", "", `
		elect k {:name :l :session :s} -> {:zxid 1 :epoch 1}; read k {:zxid 2 :children []}; elect k {:name :l :session :t} info
		read k {:zxid 3 :children [l]}; create k {:name :a :epoch 1} -> {:zxid 4}`},
}

func TestHardCasesHaveTrueProofs(t *testing.T) {
	for _, c := range hardCases {
		t.Run(c.name, func(t *testing.T) {
			proofs := proofsOf(t, input{history: script.History(t, c.story), options: checker.Options{Model: c.model, Promise: c.promise}})
			for _, p := range proofs {
				if _, err := p.confirm(); err != nil {
					t.Errorf("%v\n%v", err, p)
				}
			}
			if !some(proofs, func(p *proof) bool { return p.Kind == c.kind && strings.Contains(p.Text, c.words) }) {
				t.Errorf("want %s with %q among %v", c.kind, c.words, proofs)
			}
		})
	}
}
