package checker_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestAHistoryThatCouldNotHaveFailedDoesNotPass(t *testing.T) {
	checktest.CheckScripts(t, []checktest.Case{
		{"write 1 info; read nil fail", checker.Options{}, "nothing"},
		{"write 1; write 2", checker.Options{}, "nothing"},
		{"write 1 version=1", checker.Options{}, "nothing"},
		{"write 1 version=1; write 2 version=2", checker.Options{}, "holds"},
		{"write 1 version=1 key=1; write 2 version=2 key=2", checker.Options{}, "nothing"},
		// Reads alone may be of any model, unless it is named or some change was tried.
		{"read 1", checker.Options{}, "nothing"},
		{"read 1; read nil fail", checker.Options{}, "nothing"},
		{"read 1", checker.Options{Model: checker.Register}, "violated"},
		{"write 1 fail; read 1", checker.Options{}, "violated"},
		{"read nil", checker.Options{}, "holds"},
		{"generate 1", checker.Options{}, "nothing"},
		{"generate 1; generate 2", checker.Options{}, "holds, model unique-ids"},
		{"acquire 1", checker.Options{Model: checker.FencedLock}, "nothing"},
		{"acquire 1; release nil", checker.Options{Model: checker.FencedLock}, "nothing"},
		{"acquire 1; release 1", checker.Options{Model: checker.FencedLock}, "holds"},
		{"acquire 2", checker.Options{Model: checker.FencedLock, Default: histories.Int(1)}, "holds"},
		{"transfer {:from 0 :to 1 :amount 1}; read {0 1 1 1}", checker.Options{}, "nothing"},
		{"read {0 2 1 0}; transfer {:from 0 :to 1 :amount 1}; read {0 1 1 1}", checker.Options{}, "holds, model bank"},
		{"txn [[:append 1 1]]; txn [[:append 1 2]]", checker.Options{}, "nothing"},
		{"send [[:send 1 5]] -> [[:send 1 [0 5]]]", checker.Options{}, "nothing"},
		{"poll [[:poll]] -> [[:poll {1 [[0 5]]}]]", checker.Options{}, "nothing"},
		{"send nil fail; poll [[:poll]]", checker.Options{}, "nothing"},
		{"drain [1]", checker.Options{}, "nothing"},
		{`create {:name "a"} -> {:zxid 1}`, checker.Options{}, "nothing"},
		{"read {:zxid 0}", checker.Options{Model: checker.Coordination}, "nothing"},
	})
}

func TestWhatIsGivenTakesEffectOrIsRefused(t *testing.T) {
	free := checker.NewModel(checker.Definition[int]{
		Name: "free", Reads: []string{"read"}, Updates: []string{"write"},
		Step: func(int, checker.Op) (int, bool) { return 0, true },
		Refuse: func(op checker.Op) error {
			if op.Input == histories.Int(13) {
				return errors.New("unlucky")
			}
			return nil
		},
	})
	one := histories.Int(1)
	checktest.CheckScripts(t, []checktest.Case{
		{"add 1; read 1", checker.Options{Default: histories.String("a")}, "refused: initial value"},
		{"enqueue 1; dequeue 1", checker.Options{MaxStaleness: time.Second}, "refused: limit on staleness"},
		{"add 1; read 1.5", checker.Options{}, "refused: to return an integer"},
		{"add 1; read 1", checker.Options{Model: checker.Set}, "refused: to return a list"},
		{"enqueue 1; dequeue 1", checker.Options{Promise: checker.Eventual}, "refused: is about registers"},
		{"write 1; read 1", checker.Options{Promise: checker.Serializable}, "refused: is about transactions"},
		{`write 1; "frobnicate" 1`, checker.Options{}, `refused: no model has operations called "frobnicate"`},
		{"write 1; generate 1", checker.Options{}, "refused: no model has all"},
		{"enqueue 1; write 1; drain [1]", checker.Options{}, `refused: no operation "write"`},
		{"write 1; read 1 path=a", checker.Options{Paths: []string{"a", "b"}}, "nothing"},
		{"write 1; enqueue 1 fail; read 1", checker.Options{Model: checker.Register}, "holds"},
		{"write 13; read 1", checker.Options{Model: free}, "refused: unlucky"},
		{"write 1; read 1", checker.Options{Model: free}, "holds"},
		{"write 1; read 1", checker.Options{Model: free, Default: one}, "refused: has no Start"},
		{"write 1 key=1; read 1 key=1", checker.Options{Model: free, Initial: map[histories.Value]histories.Value{one: one}}, "refused: has no Start"},
		{"generate 2", checker.Options{Default: histories.List(one)}, "holds"},

		// With an initial value, nil means that the key has vanished.
		{"write 2; read nil; read 2", checker.Options{Default: one}, "violated"},
		{"read nil; write 2; read 2", checker.Options{Default: one}, "violated"},
		{"delete nil; write 2; read nil; read 2", checker.Options{Default: one}, "violated, model key-value"},
		{"read nil fail; read 5 info; add 1; read [1]", checker.Options{}, "holds, model set"},
		{"drain []; enqueue 1; drain [1]", checker.Options{}, "holds, model message-queue"},

		// Versions that a model cannot check may be ignored only if they show nothing.
		{"add 1; read 1", checker.Options{}, "holds, no versions unused"},
		{"add 1 version=1; read 1 version=1; add 1 version=2; read 2", checker.Options{}, "holds, versions unused"},
		{"add 1 version=1; read 1 version=3; add 1 version=2", checker.Options{}, "holds, versions unused"},
		{"add 1 version=2; add 1 version=1; read 2", checker.Options{}, "refused: expected no field version"},
		{"add 1 version=1; add 1 version=1; read 2", checker.Options{}, "refused: expected no field version"},
		{"add 1 version=1; add 1 version=3; read 2 version=2", checker.Options{}, "refused: expected no field version"},
		{"add 1 version=2; add 1 version=1; read 3", checker.Options{}, "violated"},
		{"txn [[:append 1 1]]; txn [[:r 1 [1]]]", checker.Options{}, "holds, no versions unused, no may hide"},

		// A mutex whose acquires return numbers that do not rise may be a broken fenced lock.
		{"acquire 1; release nil; acquire 2", checker.Options{}, "holds, model mutex"},
		{"acquire 1; release nil; acquire 1", checker.Options{}, "holds, model mutex"},
		{"acquire 2; release nil; acquire 1", checker.Options{}, "refused: set --model fenced-lock"},
		{"acquire 1; release nil; acquire 2; release nil; acquire 2", checker.Options{}, "refused: set --model fenced-lock"},
		{"acquire 2 -> 2; release nil; acquire 1 -> 1", checker.Options{}, "holds"},
		{"1s acquire 5; 2s release nil; 3s..9s 1: acquire 6; 4s acquire 4; 5s release nil", checker.Options{}, "refused: --model fenced-lock"},
		{"acquire 2; release nil; acquire 1", checker.Options{Model: checker.Mutex}, "holds"},
		{"acquire 2; acquire 1", checker.Options{}, "violated"},

		{"txn [[:append 1 1]] key=1; txn [[:r 1 [1]]] key=2", checker.Options{}, "refused: the same field key"},
		{"txn [[:append 1 1]] key=1; txn [[:r 1 [1]]] key=1; txn [[:r 2 []]] key=2", checker.Options{}, "holds"},
		{"send [[:send 1 5]] -> [[:send 1 [0 5]]]; poll 7", checker.Options{}, "refused: expected a list of steps"},
	})
}

func TestReadPathsAreJudgedAloneAndTogether(t *testing.T) {
	const (
		staleOnB = "write 1; write 2; 1: read 2 path=a; 2: read 1 path=b"
		lists    = "txn [[:append 1 1]]; 1: txn [[:r 1 [1]]] path=a; 2: txn [[:r 1 []]] path=b"
		sent     = "send [[:send 1 5]] -> [[:send 1 [0 5]]]; send [[:send 1 6]] -> [[:send 1 [1 6]]]; "
		halves   = sent + "1: poll [[:poll]] -> [[:poll {1 [[0 5]]}]] path=a; 2: poll [[:poll]] -> [[:poll {1 [[1 6]]}]] path=b"
	)
	lagOnB := map[string]checker.Level{"b": checker.OrderedLag}
	checktest.CheckScripts(t, []checktest.Case{
		{staleOnB, checker.Options{}, "violated, path a holds, path b violated"},
		{staleOnB, checker.Options{Promises: lagOnB}, "holds"},
		{staleOnB, checker.Options{Paths: []string{"a"}}, "holds, paths a, 1 reads"},
		{staleOnB, checker.Options{Paths: []string{"b"}}, "violated, paths b, 1 reads"},
		{"write 1; write 2; 1: read 2; 2: read 1 path=b", checker.Options{}, "violated, path unnamed holds"},
		{"write 1; write 2; 2: read 1 path=b", checker.Options{Promises: lagOnB}, "holds, paths b"},
		{"write 1; write 2; 2: read 1 path=b", checker.Options{Promises: map[string]checker.Level{"a": checker.None, "b": checker.Linearizable}}, "violated"},
		{"write 1 path=w; read 1", checker.Options{}, "holds, paths "},
		{"enqueue 1 path=w; dequeue 1 path=a; dequeue nil path=a; dequeue nil fail path=b", checker.Options{}, "undecided, paths a, doubt promise-untested"},
		// Each path alone is linearizable, as the write may take effect at any time.
		{"write 1 info; 1: read 1 path=a; 2: read nil path=b", checker.Options{}, "violated, path a holds, path b holds, path together violated"},
		{"write 1 info; 1: read 1 path=a; 2: read nil path=b", checker.Options{Promises: lagOnB}, "holds"},
		{"write 1 info; 1: read 1 path=a; 2: read nil path=b; 3: read 1 path=c", checker.Options{Promises: lagOnB}, "holds"},
		{
			"write 1 info; 1: read 1 path=a; 2: read nil path=b; 3: read 7 path=c",
			checker.Options{Promises: map[string]checker.Level{"c": checker.None}}, "violated, path together violated",
		},
		{lists, checker.Options{}, "violated, path a holds, path b violated"},
		{lists, checker.Options{Promises: lagOnB}, "holds"},
		{lists, checker.Options{Paths: []string{"a"}}, "holds, 1 reads"},
		{lists, checker.Options{Paths: []string{"b"}}, "violated, may hide"},
		{"txn [[:append 1 1]]; 1: txn [[:r 1 [1]]] path=a; 2: txn [[:r 1 []] [:append 2 1]] path=b", checker.Options{}, "violated, path a holds, path b violated"},
		{"txn [[:append 1 1]]; 1: txn [[:r 1 [1]]] path=a; 2: txn [[:r 1 []] [:append 2 1]]", checker.Options{Paths: []string{"a"}}, "violated"},
		{halves, checker.Options{}, "holds, no path a"}, // each message came over some path
	})
}

func TestABoundOnStaleness(t *testing.T) {
	const stale = "write 1 version=1; write 2 version=2; 1: read 1 version=1" // by 9 ms
	checktest.CheckScripts(t, []checktest.Case{
		{stale, checker.Options{Promise: checker.OrderedLag, MaxStaleness: 9 * time.Millisecond}, "holds, no bound undecided"},
		{stale, checker.Options{Promise: checker.OrderedLag, MaxStaleness: 9*time.Millisecond - 1}, "violated, too-stale, no bound undecided"},
		{stale, checker.Options{MaxStaleness: time.Second}, "violated, no too-stale"},
		{stale + " path=a", checker.Options{Promise: checker.OrderedLag, MaxStaleness: time.Millisecond, Paths: []string{"a"}}, "violated, too-stale"},
		{stale, checker.Options{Promise: checker.OrderedLag, MaxStaleness: time.Millisecond, Allowed: []checker.Kind{verdicts.KindStale}}, "violated, too-stale"},
		{stale, checker.Options{Promise: checker.OrderedLag, MaxStaleness: time.Millisecond, Allowed: []checker.Kind{verdicts.KindTooStale}}, "holds"},
	})
}

func TestAllowedAnomaliesHideNoOthers(t *testing.T) {
	const (
		stale   = "write 1; write 2; 1: read 1"
		phantom = "write 1; read 7; 1: read 1"
		regress = "write 1; write 2; 1: read 2; 1: read 1"
		lost    = "add 1; add 2; 1: read [1 2]; final-reads; 2: read [2]"
	)
	allow := func(promise checker.Level, kinds ...checker.Kind) checker.Options {
		return checker.Options{Promise: promise, Allowed: kinds}
	}
	old := []checker.Kind{verdicts.KindStale, verdicts.KindNotLinearizable}
	gone := []checker.Kind{verdicts.KindLost, verdicts.KindStuck, verdicts.KindNotLinearizable}
	checktest.CheckScripts(t, []checktest.Case{
		{stale, checker.Options{}, "violated, no may hide"},
		{phantom, checker.Options{}, "violated, may hide"},
		{"write 1; read 1", checker.Options{}, "holds, no may hide"},
		{"enqueue 1; dequeue 2", checker.Options{}, "violated, no may hide"},
		{"read {0 1}; transfer {:from 0 :to 0 :amount 1}; read {0 2}", checker.Options{}, "violated, may hide"},

		{stale, allow(checker.Linearizable, old...), "holds"},
		{stale, allow(checker.Linearizable, verdicts.KindPhantom), "violated"},
		{phantom, allow(checker.OrderedLag, verdicts.KindPhantom), "holds"},
		{phantom, allow(checker.OrderedLag, verdicts.KindRegress), "violated"},
		{regress, allow(checker.OrderedLag, verdicts.KindRegress, verdicts.KindFork), "holds"},
		{regress + "; 2: read 7", allow(checker.OrderedLag, verdicts.KindRegress, verdicts.KindFork), "violated, phantom"},
		{regress + "; 2: read 7", allow(checker.OrderedLag, verdicts.KindPhantom), "violated"},
		{regress + "; 2: read 7", allow(checker.OrderedLag, verdicts.KindPhantom, verdicts.KindRegress, verdicts.KindFork), "holds"},
		{stale + "; 2: read 7", allow(checker.Linearizable, verdicts.KindPhantom), "violated, stale"},
		{"write 1 version=1; write 2 version=1; read 2 version=1", allow(checker.OrderedLag, verdicts.KindConflict), "holds"},

		{lost, allow(checker.OrderedLag, gone...), "holds"},
		{lost, allow(checker.OrderedLag, verdicts.KindPhantom), "violated"},
		{lost, allow(checker.Linearizable, verdicts.KindLost), "holds"},
		{lost + "; 3: read [2 9]", allow(checker.Linearizable, verdicts.KindLost), "violated"},
		{"add 1; add 1; 1: read 1", allow(checker.Linearizable, old...), "holds"},
		{"add 1; add 1; 1: read 2; 1: read 1", allow(checker.Linearizable, old...), "violated"},
		{"add 1 key=1; add 1 key=2; 1: read 0 key=1; 1: read 1 key=2", allow(checker.OrderedLag, old...), "holds"},
	})
}

func TestSessionsOfObjectsThatGrow(t *testing.T) {
	const (
		both    = "violated, monotonic-reads holds, read-your-writes holds"
		neither = "violated, no monotonic-reads violated, no read-your-writes violated"
	)
	checktest.CheckScripts(t, []checktest.Case{
		{"add 1; add 2; 1: read [1]; 1: read [1]; 1: read [1 2]; read [1 2]", checker.Options{}, both},
		{"add 1; add 2; 1: read [1]; 1: read [2]", checker.Options{}, "violated, monotonic-reads violated"},
		{"add 1; add 2; 1: read [1 2]; 1: read [1]; read [1 2]", checker.Options{}, "violated, monotonic-reads violated, read-your-writes holds"},
		{"add 1; read []; read [1]", checker.Options{}, "violated, monotonic-reads holds, read-your-writes violated"},
		{"0: add 1 fail; 1: add 2; read []; read [2]", checker.Options{}, both},
		{"add 1; add 1; 1: read 2; 1: read 1", checker.Options{}, "violated, monotonic-reads violated, no read-your-writes violated"},
		{"add 1; 1: add 1; read 1; read 1", checker.Options{}, neither + ", ordered-lag holds"},
		{"read 0; add 1; add 1; read 1", checker.Options{}, "violated, read-your-writes violated, no monotonic-reads violated"},
		{"add 0; 1: add 1; read 0", checker.Options{}, neither + ", ordered-lag holds"},
		{"add 2; 1: read 2; add -1; 1: read 1; 2: read 2", checker.Options{}, neither},
		{"add 1; read [1 1]", checker.Options{}, "violated, duplicate-elements"},
	})
}

func TestLevelsOfMessages(t *testing.T) {
	const (
		sent = "send [[:send 1 5]] -> [[:send 1 [0 5]]]; "
		poll = "1: poll [[:poll]] -> [[:poll {1 [[0 5]]}]]"
	)
	checktest.CheckScripts(t, []checktest.Case{
		{sent + poll, checker.Options{}, "holds, no may hide, 2 operations, 1 reads"},
		{sent + "assign [1]; poll nil fail; " + poll, checker.Options{}, "holds, 2 operations, 1 reads"},
		{"batch [[:send 1 5]] -> [[:send 1 [0 5]]]; " + poll, checker.Options{}, "holds"},
		{"txn [[:send 1 5]] -> [[:send 1 [0 5]]]; " + poll, checker.Options{}, "holds"},
		{sent + poll + "; " + poll, checker.Options{}, "violated, at-least-once holds, no may hide"},
		{sent + poll + "; send [[:send 1 6]] -> [[:send 1 [1 6]]]", checker.Options{}, "undecided, at-most-once holds, no may hide"},
		{sent + poll + "; " + poll + "; send [[:send 1 6]] -> [[:send 1 [1 6]]]", checker.Options{}, "violated, at-least-once undecided, may hide"},
		{"txn [[:send 1 5] [:send 2 6]] info; " + poll, checker.Options{}, "undecided, at-least-once holds"},
		{
			sent + "send [[:send 1 6]] -> [[:send 1 [1 6]]]; " + poll + "; 2: assign [1] seek-to-beginning?=true; 2: poll [[:poll]] -> [[:poll {1 [[1 6]]}]]",
			checker.Options{}, "violated, " + string(verdicts.KindPollSkip),
		},
		// The second and the third message stand behind one that another client sent later.
		{
			"send [[:send 1 7]] -> [[:send 1 [2 7]]]; 2: send [[:send 1 6]] -> [[:send 1 [1 6]]]; " + sent + "1: poll [[:poll]] -> [[:poll {1 [[0 5] [1 6] [2 7]]}]]",
			checker.Options{}, "violated, 2 " + string(verdicts.KindReorderedSend),
		},
		{sent + sent + poll, checker.Options{}, "refused: "},
		{"enqueue 1; enqueue 2 fail; enqueue 3 info; dequeue 1; ack 1; drain []", checker.Options{}, "holds, 5 operations, 2 reads, 1 unknown"},
		{"enqueue 1; enqueue 2; dequeue 1; drain []", checker.Options{}, "violated, at-most-once holds, 1 lost-write"},
	})
}

func TestLevelsOfCoordination(t *testing.T) {
	const (
		created = `create {:name "a"} -> {:zxid 1}; `
		fresh   = `read {:zxid 1 :children ["a"]}`
		stale   = "read {:zxid 0}"
		// Only t can have led, so it had ended before another client still found its node.
		afterTheEnd = `elect e {:name "l" :session "t"} info; create k {:name "a" :session "t" :ephemeral true} -> {:zxid 1}; ` +
			`read e {:zxid 2 :children ["l"]}; read e {:zxid 3}; 1: read k {:zxid 1 :children ["a"]}`
	)
	checktest.CheckScripts(t, []checktest.Case{
		{created + fresh, checker.Options{}, "holds, model coordination, wants final reads"},
		{created + "final-reads; " + fresh, checker.Options{}, "holds, no wants final reads"},
		{created + fresh + "; final-reads; read nil fail", checker.Options{}, "undecided, ordered-lag undecided"},
		{created + stale, checker.Options{}, "violated, ordered-lag holds, 1 stale"},
		{created + strings.Repeat(stale+"; ", 4) + fresh, checker.Options{}, "violated, 4 stale, 3 shown"},
		{created + stale, checker.Options{Allowed: []checker.Kind{verdicts.KindStale}}, "holds"},
		{created + "final-reads; " + stale, checker.Options{Promise: checker.OrderedLag}, "violated, stuck"},
		// The leader's change began after its successor had been elected, and took effect.
		{
			`elect {:name "l" :session "s"} -> {:zxid 1 :epoch 1}; ` + `create {:name "a"} -> {:zxid 2}; elect {:name "l" :session "t"} -> {:zxid 4 :epoch 2}; ` +
				`delete {:name "a" :session "u" :epoch 1} info; read {:zxid 5 :children ["l"]}`,
			checker.Options{}, "violated, unfenced, no lost",
		},
		// A session created a node after another of its nodes had gone with it.
		{
			`create {:name "a" :session "s" :ephemeral true} -> {:zxid 1}; read {:zxid 2}; create {:name "b" :session "s"} info; read {:zxid 3 :children ["b"]}`,
			checker.Options{}, "violated",
		},
		{fresh, checker.Options{Model: checker.Coordination}, "violated, phantom"},
		// Nobody won the epoch in which a was created.
		{`elect {:name "l" :session "s"} -> {:zxid 1 :epoch 1}; create {:name "a" :epoch 2} info; read {:zxid 2 :children ["a" "l"]}`, checker.Options{}, "undecided, ordered-lag undecided"},
		{afterTheEnd, checker.Options{}, "undecided, ordered-lag holds"},
		{afterTheEnd, checker.Options{Allowed: []checker.Kind{verdicts.KindStale}}, "holds"},
		{afterTheEnd + `; create j {:name "b"} -> {:zxid 4}; final-reads; 2: read j {:zxid 0}`, checker.Options{Allowed: []checker.Kind{verdicts.KindStuck}}, "undecided"},
		{created + created + fresh, checker.Options{}, "refused: created once"},
		{created + fresh + " path=a; " + fresh + " path=b", checker.Options{Paths: []string{"a", "b"}}, "refused: one read path"},
	})
}
