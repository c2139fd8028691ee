package model

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// subjectOf reads the story of one key.
func subjectOf(t *testing.T, m *Model, initial, events string) *keyHistory {
	t.Helper()
	h := script.History(t, script.Untimed, "default process=99", events)
	start, err := histories.ParseEDN(initial)
	if err != nil {
		t.Fatal(err)
	}
	o := &keyHistory{h: h, initial: h.Data.Pack(start)}
	o.spec = &Spec{Model: m, Fallback: o.initial, NilReads: NilAbsent}
	ops := make([]int32, len(h.Operations))
	for i := range ops {
		ops[i] = int32(i)
	}
	if o.calls, err = CompileCalls(h, ops, o.spec); err != nil {
		t.Fatal(err)
	}
	return o
}

func (o *keyHistory) ruling() (Ruling, error) {
	return Rule(context.Background(), o.h, o.calls, o.spec, 0)
}

func transferOf(from, to string, amount int64) string {
	return fmt.Sprintf("transfer {:from :%s :to :%s :amount %d}", from, to, amount)
}

func TestRulesLeaveOpenWhatTheyCannotProve(t *testing.T) {
	for _, c := range []struct {
		model           *Model
		initial, events string
		want            string // a part of the reason
	}{
		{Bank, "{:a -1 :b 1}", transferOf("b", "a", 1) + "; read {:a 0 :b 0}", "none overdrawn at first"},
		{Bank, "{:a 1 :b 1}", transferOf("a", "b", math.MaxInt64) + "; read {:a 1 :b 1}", "63 bits"},
		// The dequeue of unknown outcome began in time to take the first message, so that message
		// alone proves nothing.
		{AckQueue, "nil", "enqueue 1; 1: invoke dequeue nil; enqueue 2; 2: invoke dequeue nil; 1: ok dequeue nil", "cannot tell what the dequeues"},
	} {
		r, err := subjectOf(t, c.model, c.initial, c.events).ruling()
		if why, ok := errors.AsType[BeyondError](err); !ok || !strings.Contains(string(why), c.want) {
			t.Errorf("%s: got %+v, %v; want %q", c.events, r, err, c.want)
		}
	}
}

func TestAWrongInitialValueIsAnError(t *testing.T) {
	const want = "initial value of model fenced-lock: expected the last token"
	o := subjectOf(t, FencedLock, `"x"`, "acquire 1")
	_, ofRule := o.ruling()
	for _, err := range []error{ofRule, Certify(o.h, []int32{0}, o.spec, 0, []int32{0})} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestOperationsThatFitOneAfterAnother(t *testing.T) {
	for _, c := range []struct {
		model           *Model
		initial, events string
	}{
		// A transfer to the same account moves nothing, so it says nothing of the balance.
		{Bank, "nil", transferOf("a", "a", 5) + "; " + transferOf("a", "a", -5) + "; read {:a 1}"},
		// The request of a read is no amount, so the sum still fits.
		{Counter, "nil", fmt.Sprintf("add %[1]d; 1: read 5 -> %[1]d", int64(math.MaxInt64))},
	} {
		o := subjectOf(t, c.model, c.initial, c.events)
		p, err := NewProgram(o.h, o.calls, o.spec, 0)
		if err != nil {
			t.Fatalf("%s: %v", c.events, err)
		}
		state, ok := p.Machine.Start(), false
		for i := range p.Calls {
			if state, ok = p.Machine.Step(state, &p.Calls[i]); !ok {
				t.Errorf("%s: operation %d does not fit", c.events, i)
			}
		}
	}
}

// No read needs the first two transfers, but after the third they would overdraw a.
func TestTransfersThatCancelOutComeWhileThereIsMoney(t *testing.T) {
	there, back := transferOf("a", "b", 1), transferOf("b", "a", 1)
	r, err := subjectOf(t, Bank, "{:a 1 :b 0 :c 0}", strings.Join([]string{
		"1: invoke " + there, "2: invoke " + back, transferOf("a", "c", 1), "read {:a 0 :b 0 :c 1}", "1: ok " + there, "2: ok " + back,
	}, "; ")).ruling()
	if err != nil || !slices.Equal(r.Order, []int32{0, 1, 2, 3}) {
		t.Errorf("got %+v, %v", r, err)
	}
}

// The second transfer may come before or after the read, and the proof must allow both.
func TestAProofOfSumsLeavesOpenWhatOverlapsTheRead(t *testing.T) {
	two := transferOf("a", "b", 2)
	r, err := subjectOf(t, Bank, "{:a 4 :b 0}", two+"; 1: invoke "+two+"; read {:a 1 :b 3}; 1: ok "+two).ruling()
	if err != nil || r.Kind != violationNoChanges {
		t.Fatalf("got %+v, %v", r, err)
	}
	var known []bool
	for _, c := range r.Final.Calls {
		known = append(known, c.Known)
	}
	if want := []bool{true, false, true}; !slices.Equal(known, want) {
		t.Errorf("the outcomes that the proof knows are %v, want %v", known, want)
	}
}

// No set of even amounts makes an odd one, but there are 2^60 sets to try.
func TestAProofOfSumsKeepsToItsSteps(t *testing.T) {
	var events []string
	for n := range 60 {
		events = append(events, fmt.Sprintf("%d: invoke add %d", n, 2*(n+1)))
	}
	s := newSums(subjectOf(t, Counter, "nil", strings.Join(events, "; ")+"; read 1001"))
	s.size, s.start, s.seen[60] = 2, []int64{0, 0}, []int64{1001, -1001}
	for n := range 60 {
		s.changes[n] = newChange(1, 0, int64(2*(n+1)))
	}
	if r := s.refuteByEarlierReads(t.Context(), []int32{60}, 16_000); r.Kind != "" {
		t.Errorf("got %+v from a search that was cut short", r)
	}
}

func TestALongProofShowsItsEndAndTheCallThatItIsAbout(t *testing.T) {
	for _, c := range []struct{ calls, about, shown int }{{MaxProofOpsShown, 0, MaxProofOpsShown}, {MaxProofOpsShown + 1, 0, LastShown}, {MaxProofOpsShown + 1, MaxProofOpsShown, LastShown}} {
		var calls []Call
		for i := range int32(c.calls) {
			calls = append(calls, Call{Op: i, Invoked: i})
		}
		about := calls[c.about]
		r := provenViolation(ViolationOrder, append(calls, about))
		if shown := r.Final.Calls; len(shown) != c.shown || r.Omitted != c.calls-c.shown || !slices.Contains(shown, about) {
			t.Errorf("%+v: %v are shown, and %d omitted", c, shown, r.Omitted)
		}
	}
}

func TestAValueThatNothingMakesIsInvented(t *testing.T) {
	o := subjectOf(t, KeyValue, "nil", `write "a"; read "b"`)
	if _, r, err := AsRegister(o.h, o.calls, o.spec, 0); err != nil || r.Kind != violationPhantom || !r.Invented {
		t.Errorf("got %+v, %v", r, err)
	}
}

func TestBlindChangesOfAKeyAreNoEvidence(t *testing.T) {
	for operation, want := range map[string]Evidence{
		"read 1": FullEvidence, "cas [1 2]": FullEvidence, "write 1": NoEvidence, "append 1": NoEvidence, "delete nil": NoEvidence,
	} {
		h := subjectOf(t, KeyValue, "nil", operation).h
		if got := KeyValue.Evidence(h, &h.Operations[0], true); got != want {
			t.Errorf("%s: evidence %d, want %d", operation, got, want)
		}
	}
}

func TestOnlyAnAnswerToAReadReturnsData(t *testing.T) {
	for _, c := range []struct {
		model  *Model
		events string
		want   bool
	}{
		{KeyValue, "read 1", true},
		{KeyValue, "1: read nil fail", false},
		{KeyValue, "1: invoke read nil", false},
		{KeyValue, "write 1", false},
		{Registers, "txn [[:w :x 1] [:r :y 1]]", true},
		{Registers, "txn [[:w :x 1]]", false},
		{Registers, "1: invoke txn [[:r :y nil]]", false},
	} {
		if h := subjectOf(t, c.model, "nil", c.events).h; ReturnedRead(h, &h.Operations[0]) != c.want {
			t.Errorf("%s: want %v", c.events, c.want)
		}
	}
}

func TestAFunctionThatAHistoryLacksHasANumber(t *testing.T) {
	if got := FunctionName(&histories.History{Functions: []string{"read"}}, 1); got != "function 1" {
		t.Errorf("got %q", got)
	}
}
