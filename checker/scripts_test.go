package checker

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker/logs"
	"github.com/stalemate-io/stalemate/histories"
)

func TestAHistoryThatCouldNotHaveFailedDoesNotPass(t *testing.T) {
	checkScripts(t, []scriptCase{
		{"write 1 info; read nil fail", Options{}, "nothing"},
		{"write 1; write 2", Options{}, "nothing"},
		{"write 1 version=1", Options{}, "nothing"},
		{"write 1 version=1; write 2 version=2", Options{}, "holds"},
		{"write 1 version=1 key=1; write 2 version=2 key=2", Options{}, "nothing"},
		// Reads alone may be of any model, unless it is named or some change was tried.
		{"read 1", Options{}, "nothing"},
		{"read 1; read nil fail", Options{}, "nothing"},
		{"read 1", Options{Model: Register}, "violated"},
		{"write 1 fail; read 1", Options{}, "violated"},
		{"read nil", Options{}, "holds"},
		{"generate 1", Options{}, "nothing"},
		{"generate 1; generate 2", Options{}, "holds, model unique-ids"},
		{"acquire 1", Options{Model: FencedLock}, "nothing"},
		{"acquire 1; release nil", Options{Model: FencedLock}, "nothing"},
		{"acquire 1; release 1", Options{Model: FencedLock}, "holds"},
		{"acquire 2", Options{Model: FencedLock, Default: histories.Int(1)}, "holds"},
		{"transfer {:from 0 :to 1 :amount 1}; read {0 1 1 1}", Options{}, "nothing"},
		{"read {0 2 1 0}; transfer {:from 0 :to 1 :amount 1}; read {0 1 1 1}", Options{}, "holds, model bank"},
		{"txn [[:append 1 1]]; txn [[:append 1 2]]", Options{}, "nothing"},
		{"send [[:send 1 5]] -> [[:send 1 [0 5]]]", Options{}, "nothing"},
		{"poll [[:poll]] -> [[:poll {1 [[0 5]]}]]", Options{}, "nothing"},
		{"send nil fail; poll nil", Options{}, "nothing"},
		{"drain [1]", Options{}, "nothing"},
		{`create {:name "a"} -> {:zxid 1}`, Options{}, "nothing"},
		{"read {:zxid 0}", Options{Model: Coordination}, "nothing"},
	})
}

func TestWhatIsGivenTakesEffectOrIsRefused(t *testing.T) {
	free := NewModel(Definition[int]{
		Name: "free", Reads: []string{"read"}, Updates: []string{"write"},
		Step: func(int, Op) (int, bool) { return 0, true },
		Refuse: func(op Op) error {
			if op.Input == histories.Int(13) {
				return errors.New("unlucky")
			}
			return nil
		},
	})
	one := histories.Int(1)
	checkScripts(t, []scriptCase{
		{"add 1; read 1", Options{Default: histories.String("a")}, "refused: initial value"},
		{"add 1; read 1", Options{MaxStaleness: time.Second}, "refused: bound on staleness"},
		{"add 1; read 1.5", Options{}, "refused: expected an integer"},
		{"add 1; read 1", Options{Model: Set}, "refused: expected a list"},
		{"enqueue 1; dequeue 1", Options{Promise: Eventual}, "refused: is about registers"},
		{"write 1; read 1", Options{Promise: Serializable}, "refused: is about transactions"},
		{`write 1; "frobnicate" 1`, Options{}, `refused: no model has operations called "frobnicate"`},
		{"write 1; generate 1", Options{}, "refused: no model has all"},
		{"enqueue 1; write 1; drain [1]", Options{}, `refused: no operation "write"`},
		{"write 1; read 1 path=a", Options{Paths: []string{"a", "b"}}, "nothing"},
		{"write 1; enqueue 1 fail; read 1", Options{Model: Register}, "holds"},
		{"write 13; read 1", Options{Model: free}, "refused: unlucky"},
		{"write 1; read 1", Options{Model: free}, "holds, no initial unused"},
		{"write 1; read 1", Options{Model: free, Default: one}, "holds, initial unused"},
		{"write 1 key=1; read 1 key=1", Options{Model: free, Initial: map[histories.Value]histories.Value{one: one}}, "holds, initial unused"},
		{"generate 2", Options{Default: histories.List(one)}, "holds, no initial unused"},

		// With an initial value, nil means that nothing was learned, unless the key can be deleted.
		{"write 2; read nil; read 2", Options{Default: one}, "holds"},
		{"delete nil; write 2; read nil; read 2", Options{Default: one}, "violated, model key-value"},
		{"read nil fail; read 5 info; add 1; read [1]", Options{}, "holds, model set"},
		{"drain nil; enqueue 1; drain [1]", Options{}, "holds, model message-queue"},

		// Versions that a model cannot check may be ignored only if they show nothing.
		{"add 1; read 1", Options{}, "holds, no versions unused"},
		{"add 1 version=1; read 1 version=1; add 1 version=2; read 2", Options{}, "holds, versions unused"},
		{"add 1 version=1; read 1 version=3; add 1 version=2", Options{}, "holds, versions unused"},
		{"add 1 version=2; add 1 version=1; read 2", Options{}, "refused: expected no field version"},
		{"add 1 version=1; add 1 version=1; read 2", Options{}, "refused: expected no field version"},
		{"add 1 version=1; add 1 version=3; read 2 version=2", Options{}, "refused: expected no field version"},
		{"add 1 version=2; add 1 version=1; read 3", Options{}, "violated"},
		{"txn [[:append 1 1]]; txn [[:r 1 [1]]]", Options{}, "holds, no versions unused, no may hide"},

		// A mutex whose acquires return numbers that do not rise may be a broken fenced lock.
		{"acquire 1; release nil; acquire 2", Options{}, "holds, model mutex"},
		{"acquire 1; release nil; acquire 1", Options{}, "holds, model mutex"},
		{"acquire 2; release nil; acquire 1", Options{}, "refused: set --model fenced-lock"},
		{"acquire 1; release nil; acquire 2; release nil; acquire 2", Options{}, "refused: set --model fenced-lock"},
		{"acquire 2 -> 2; release nil; acquire 1 -> 1", Options{}, "holds"},
		{"acquire 2; release nil; acquire 1", Options{Model: Mutex}, "holds"},
		{"acquire 2; acquire 1", Options{}, "violated"},

		{"txn [[:append 1 1]] key=1; txn [[:r 1 [1]]] key=2", Options{}, "refused: the same field key"},
		{"txn [[:append 1 1]] key=1; txn [[:r 1 [1]]] key=1; txn [[:r 2 []]] key=2", Options{}, "holds"},
		{"send [[:send 1 5]] -> [[:send 1 [0 5]]]; poll 7", Options{}, "refused: expected a list of steps"},
	})
}

func TestReadPathsAreJudgedAloneAndTogether(t *testing.T) {
	const (
		staleOnB = "write 1; write 2; 1: read 2 path=a; 2: read 1 path=b"
		lists    = "txn [[:append 1 1]]; 1: txn [[:r 1 [1]]] path=a; 2: txn [[:r 1 []]] path=b"
		sent     = "send [[:send 1 5]] -> [[:send 1 [0 5]]]; send [[:send 1 6]] -> [[:send 1 [1 6]]]; "
		halves   = sent + "1: poll [[:poll]] -> [[:poll {1 [[0 5]]}]] path=a; 2: poll [[:poll]] -> [[:poll {1 [[1 6]]}]] path=b"
	)
	lagOnB := map[string]Level{"b": OrderedLag}
	checkScripts(t, []scriptCase{
		{staleOnB, Options{}, "violated, path a holds, path b violated"},
		{staleOnB, Options{Promises: lagOnB}, "holds"},
		{staleOnB, Options{Paths: []string{"a"}}, "holds, paths a, 1 reads"},
		{staleOnB, Options{Paths: []string{"b"}}, "violated, paths b, 1 reads"},
		{"write 1; write 2; 1: read 2; 2: read 1 path=b", Options{}, "violated, path unnamed holds"},
		{"write 1; write 2; 2: read 1 path=b", Options{Promises: lagOnB}, "holds, paths b"},
		{"write 1; write 2; 2: read 1 path=b", Options{Promises: map[string]Level{"a": None, "b": Linearizable}}, "violated"},
		{"write 1 path=w; read 1", Options{}, "holds, paths "},
		{"enqueue 1 path=w; dequeue 1 path=a; dequeue nil path=a; dequeue nil fail path=b", Options{}, "holds, paths a"},
		// Each path alone is linearizable, as the write may take effect at any time.
		{"write 1 info; 1: read 1 path=a; 2: read nil path=b", Options{}, "violated, path a holds, path b holds, path together violated"},
		{"write 1 info; 1: read 1 path=a; 2: read nil path=b", Options{Promises: lagOnB}, "holds"},
		{"write 1 info; 1: read 1 path=a; 2: read nil path=b; 3: read 1 path=c", Options{Promises: lagOnB}, "holds"},
		{
			"write 1 info; 1: read 1 path=a; 2: read nil path=b; 3: read 7 path=c",
			Options{Promises: map[string]Level{"c": None}}, "violated, path together violated",
		},
		{lists, Options{}, "violated, path a holds, path b violated"},
		{lists, Options{Promises: lagOnB}, "holds"},
		{lists, Options{Paths: []string{"a"}}, "holds, 1 reads"},
		{lists, Options{Paths: []string{"b"}}, "violated, may hide"},
		{"txn [[:append 1 1]]; 1: txn [[:r 1 [1]]] path=a; 2: txn [[:r 1 []] [:append 2 1]] path=b", Options{}, "violated, path a holds, path b violated"},
		{"txn [[:append 1 1]]; 1: txn [[:r 1 [1]]] path=a; 2: txn [[:r 1 []] [:append 2 1]]", Options{Paths: []string{"a"}}, "violated"},
		{halves, Options{}, "holds, no path a"}, // each message came over some path
	})
}

func TestABoundOnStaleness(t *testing.T) {
	const stale = "write 1 version=1; write 2 version=2; 1: read 1 version=1" // by 9 ms
	checkScripts(t, []scriptCase{
		{stale, Options{Promise: OrderedLag, MaxStaleness: 9 * time.Millisecond}, "holds, no bound undecided"},
		{stale, Options{Promise: OrderedLag, MaxStaleness: 9*time.Millisecond - 1}, "violated, too-stale, no bound undecided"},
		{stale, Options{MaxStaleness: time.Second}, "violated, no too-stale"},
		{stale + " path=a", Options{Promise: OrderedLag, MaxStaleness: time.Millisecond, Paths: []string{"a"}}, "violated, too-stale"},
		{stale, Options{Promise: OrderedLag, MaxStaleness: time.Millisecond, Allowed: []Kind{KindStale}}, "violated, too-stale"},
		{stale, Options{Promise: OrderedLag, MaxStaleness: time.Millisecond, Allowed: []Kind{KindTooStale}}, "holds"},
	})
}

func TestAllowedAnomaliesHideNoOthers(t *testing.T) {
	const (
		stale   = "write 1; write 2; 1: read 1"
		phantom = "write 1; read 7; 1: read 1"
		regress = "write 1; write 2; 1: read 2; 1: read 1"
		lost    = "add 1; add 2; 1: read [1 2]; final-reads; 2: read [2]"
	)
	allow := func(promise Level, kinds ...Kind) Options { return Options{Promise: promise, Allowed: kinds} }
	old := []Kind{KindStale, KindNotLinearizable}
	gone := []Kind{KindLost, KindStuck, KindNotLinearizable}
	checkScripts(t, []scriptCase{
		{stale, Options{}, "violated, no may hide"},
		{phantom, Options{}, "violated, may hide"},
		{"write 1; read 1", Options{}, "holds, no may hide"},
		{"enqueue 1; dequeue 2", Options{}, "violated, no may hide"},
		{"read {0 1}; transfer {:from 0 :to 0 :amount 1}; read {0 2}", Options{}, "violated, may hide"},

		{stale, allow(Linearizable, old...), "holds"},
		{stale, allow(Linearizable, KindPhantom), "violated"},
		{phantom, allow(OrderedLag, KindPhantom), "holds"},
		{phantom, allow(OrderedLag, KindRegress), "violated"},
		{regress, allow(OrderedLag, KindRegress, KindFork), "holds"},
		{regress + "; 2: read 7", allow(OrderedLag, KindRegress, KindFork), "violated, phantom"},
		{regress + "; 2: read 7", allow(OrderedLag, KindPhantom), "violated"},
		{regress + "; 2: read 7", allow(OrderedLag, KindPhantom, KindRegress, KindFork), "holds"},
		{stale + "; 2: read 7", allow(Linearizable, KindPhantom), "violated, stale"},
		{"write 1 version=1; write 2 version=1; read 2 version=1", allow(OrderedLag, KindConflict), "holds"},

		{lost, allow(OrderedLag, gone...), "holds"},
		{lost, allow(OrderedLag, KindPhantom), "violated"},
		{lost, allow(Linearizable, KindLost), "holds"},
		{lost + "; 3: read [2 9]", allow(Linearizable, KindLost), "violated"},
		{"add 1; add 1; 1: read 1", allow(Linearizable, old...), "holds"},
		{"add 1; add 1; 1: read 2; 1: read 1", allow(Linearizable, old...), "violated"},
		{"add 1 key=1; add 1 key=2; 1: read 0 key=1; 1: read 1 key=2", allow(OrderedLag, old...), "holds"},
	})
}

func TestSessionsOfObjectsThatGrow(t *testing.T) {
	const (
		both    = "violated, monotonic-reads holds, read-your-writes holds"
		neither = "violated, no monotonic-reads violated, no read-your-writes violated"
	)
	checkScripts(t, []scriptCase{
		{"add 1; add 2; 1: read [1]; 1: read [1]; 1: read [1 2]; read [1 2]", Options{}, both},
		{"add 1; add 2; 1: read [1]; 1: read [2]", Options{}, "violated, monotonic-reads violated"},
		{"add 1; add 2; 1: read [1 2]; 1: read [1]; read [1 2]", Options{}, "violated, monotonic-reads violated, read-your-writes holds"},
		{"add 1; read []; read [1]", Options{}, "violated, monotonic-reads holds, read-your-writes violated"},
		{"0: add 1 fail; 1: add 2; read []; read [2]", Options{}, both},
		{"add 1; add 1; 1: read 2; 1: read 1", Options{}, "violated, monotonic-reads violated, no read-your-writes violated"},
		{"add 1; 1: add 1; read 1; read 1", Options{}, neither + ", ordered-lag holds"},
		{"read 0; add 1; add 1; read 1", Options{}, "violated, read-your-writes violated, no monotonic-reads violated"},
		{"add 0; 1: add 1; read 0", Options{}, neither + ", ordered-lag holds"},
		{"add 2; 1: read 2; add -1; 1: read 1; 2: read 2", Options{}, neither},
		{"add 1; read [1 1]", Options{}, "violated, duplicate-elements"},
	})
}

func TestLevelsOfMessages(t *testing.T) {
	const (
		sent = "send [[:send 1 5]] -> [[:send 1 [0 5]]]; "
		poll = "1: poll [[:poll]] -> [[:poll {1 [[0 5]]}]]"
	)
	checkScripts(t, []scriptCase{
		{sent + poll, Options{}, "holds, no may hide, 2 operations, 1 reads"},
		{sent + "assign [1]; poll nil fail; " + poll, Options{}, "holds, 2 operations, 1 reads"},
		{"batch [[:send 1 5]] -> [[:send 1 [0 5]]]; " + poll, Options{}, "holds"},
		{"txn [[:send 1 5]] -> [[:send 1 [0 5]]]; " + poll, Options{}, "holds"},
		{sent + poll + "; " + poll, Options{}, "violated, at-least-once holds, no may hide"},
		{sent + poll + "; send [[:send 1 6]] -> [[:send 1 [1 6]]]", Options{}, "undecided, at-most-once holds, no may hide"},
		{sent + poll + "; " + poll + "; send [[:send 1 6]] -> [[:send 1 [1 6]]]", Options{}, "violated, at-least-once undecided, may hide"},
		{"txn [[:send 1 5] [:send 2 6]] info; " + poll, Options{}, "undecided, at-least-once holds"},
		{
			sent + "send [[:send 1 6]] -> [[:send 1 [1 6]]]; " + poll + "; 2: assign [1] seek-to-beginning?=true; 2: poll [[:poll]] -> [[:poll {1 [[1 6]]}]]",
			Options{}, "violated, " + string(logs.PollSkip),
		},
		// The second and the third message stand behind one that another client sent later.
		{
			"send [[:send 1 7]] -> [[:send 1 [2 7]]]; 2: send [[:send 1 6]] -> [[:send 1 [1 6]]]; " + sent + "1: poll [[:poll]] -> [[:poll {1 [[0 5] [1 6] [2 7]]}]]",
			Options{}, "violated, 2 " + string(logs.ReorderedSend),
		},
		{sent + sent + poll, Options{}, "refused: "},
		{"enqueue 1; enqueue 2 fail; enqueue 3 info; dequeue 1; ack 1; drain []", Options{}, "holds, 5 operations, 2 reads, 1 unknown"},
		{"enqueue 1; enqueue 2; dequeue 1; drain []", Options{}, "violated, at-most-once holds, 1 lost-write"},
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
	checkScripts(t, []scriptCase{
		{created + fresh, Options{}, "holds, model coordination, wants final reads"},
		{created + "final-reads; " + fresh, Options{}, "holds, no wants final reads"},
		{created + fresh + "; final-reads; read nil fail", Options{}, "undecided, ordered-lag undecided"},
		{created + stale, Options{}, "violated, ordered-lag holds, 1 stale"},
		{created + strings.Repeat(stale+"; ", 4) + fresh, Options{}, "violated, 4 stale, 3 shown"},
		{created + stale, Options{Allowed: []Kind{KindStale}}, "holds"},
		{created + "final-reads; " + stale, Options{Promise: OrderedLag}, "violated, stuck"},
		// The leader's change began after its successor had been elected, and took effect.
		{
			`elect {:name "l" :session "s"} -> {:zxid 1 :epoch 1}; ` + `create {:name "a"} -> {:zxid 2}; elect {:name "l" :session "t"} -> {:zxid 4 :epoch 2}; ` +
				`delete {:name "a" :session "u" :epoch 1} info; read {:zxid 5 :children ["l"]}`,
			Options{}, "violated, unfenced, no lost",
		},
		// A session created a node after another of its nodes had gone with it.
		{
			`create {:name "a" :session "s" :ephemeral true} -> {:zxid 1}; read {:zxid 2}; create {:name "b" :session "s"} info; read {:zxid 3 :children ["b"]}`,
			Options{}, "violated",
		},
		{fresh, Options{Model: Coordination}, "violated, phantom"},
		// Nobody won the epoch in which a was created.
		{`elect {:name "l" :session "s"} -> {:zxid 1 :epoch 1}; create {:name "a" :epoch 2} info; read {:zxid 2 :children ["a" "l"]}`, Options{}, "undecided, ordered-lag undecided"},
		{afterTheEnd, Options{}, "undecided, ordered-lag holds"},
		{afterTheEnd, Options{Allowed: []Kind{KindStale}}, "holds"},
		{afterTheEnd + `; create j {:name "b"} -> {:zxid 4}; final-reads; 2: read j {:zxid 0}`, Options{Allowed: []Kind{KindStuck}}, "undecided"},
		{created + created + fresh, Options{}, "refused: created once"},
		{created + fresh + " path=a; " + fresh + " path=b", Options{Paths: []string{"a", "b"}}, "refused: one read path"},
	})
}

func TestParseVerdictRefusesWhatItCannotKnow(t *testing.T) {
	for text, ok := range map[string]bool{
		fmt.Sprintf(`{"format":%d}`, Format): true, fmt.Sprintf(`{"format":%d}`, Format+1): false,
		`{}`: false, fmt.Sprintf(`{"format":%d,"reads":"many"}`, Format): false,
	} {
		if _, err := ParseVerdict([]byte(text), "verdict.json"); (err == nil) != ok {
			t.Errorf("%s: got the error %v, want none: %v", text, err, ok)
		}
	}
}
