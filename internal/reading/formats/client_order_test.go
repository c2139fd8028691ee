package formats

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A blurredHistory is one history, as it happened and as a bad clock shows it.
type blurredHistory struct {
	*testing.T
	exact, blurred *histories.History
	about          string
}

// blur reads events with a clock error, or with times so coarse that many are equal.
func blur(t *testing.T, random *rand.Rand, events []histories.Event) blurredHistory {
	t.Helper()
	exact, err := histories.FromEvents(events)
	if err != nil {
		t.Fatal(err)
	}
	o := convert.Options{Settings: plan.Settings{Order: mapping.ByTime, ClockError: time.Duration(random.IntN(8)) * time.Millisecond}}
	perTick := 1 + random.IntN(4)
	for i := range events {
		events[i].Time = int64(i/perTick) * 1e6
	}
	var text strings.Builder
	if err := histories.WriteEvents(&text, events); err != nil {
		t.Fatal(err)
	}
	got, err := read(o, text.String())
	if err != nil {
		t.Fatal(err)
	}
	return blurredHistory{t, exact, got.History, fmt.Sprintf("clock error %v\n%s", o.ClockError, &text)}
}

// check returns the verdicts on both histories, or nil. What holds for the exact one is never violated.
func (b blurredHistory) check(m checker.Model, promise verdicts.Level) (exact, blurred *verdicts.Verdict) {
	b.Helper()
	o := checker.Options{Model: m, Promise: promise}
	exact, exactErr := checker.Check(context.Background(), b.exact, o)
	blurred, err := checker.Check(context.Background(), b.blurred, o)
	if err = errors.Join(exactErr, err); errors.Is(err, checker.ErrNothingChecked) {
		return nil, nil
	} else if err != nil {
		b.Fatalf("%v; %s", err, b.about)
	}
	if (exact.Kept == verdicts.Holds && blurred.Kept == verdicts.Violated) || blurred.Warns(verdicts.CodeInternalError) {
		b.Fatalf("%s holds, but is %s: %s %q; %s", promise, blurred.Kept, blurred.Reason, blurred.Warnings(), b.about)
	}
	return exact, blurred
}

// ignoresClock requires that a violation of a level is found with any clock. It returns 1 if that took the order of a client.
func (b blurredHistory) ignoresClock(m checker.Model, promise verdicts.Level) (found int) {
	b.Helper()
	exact, blurred := b.check(m, promise)
	if exact == nil || exact.Kept != verdicts.Violated || !b.blurred.ClientsOverlap {
		return 0
	}
	if blurred.Kept != verdicts.Violated {
		b.Fatalf("%s is violated, but is %s: %s; %s", promise, blurred.Kept, blurred.Reason, b.about)
	}
	return 1
}

// writesOnlyNil reports whether the reader would take the values of writes for missing.
func writesOnlyNil(events []histories.Event) bool {
	isWrite := func(e histories.Event) bool { return e.F == "write" }
	writesValue := func(e histories.Event) bool { return isWrite(e) && !e.Value.IsNil() }
	return slices.ContainsFunc(events, isWrite) && !slices.ContainsFunc(events, writesValue)
}

func TestAClientOfRegistersKeepsItsOrderWithAnyClock(t *testing.T) {
	t.Parallel()
	var found, broken int
	for seed := range uint64(scale.Count(t, 5000)) {
		random := rand.New(rand.NewPCG(seed, 87))
		m := reference.LaggingMixture(random)
		events, _ := m.Events(random)
		if writesOnlyNil(events) {
			continue
		}
		b := blur(t, random, events)
		if m.Values == 0 {
			found += b.ignoresClock(checker.CASRegister, verdicts.Causal)
			found += b.ignoresClock(checker.CASRegister, verdicts.Sequential)
		}
		b.check(checker.CASRegister, verdicts.ReadYourWrites)
		for _, level := range []verdicts.Level{verdicts.Linearizable, verdicts.OrderedLag} {
			_, v := b.check(checker.CASRegister, level)
			holds := reference.Holds(b.blurred, reference.Question{Lag: level == verdicts.OrderedLag, Path: -1})
			switch {
			case v == nil:
			case v.Kept == verdicts.Violated && holds, v.Kept == verdicts.Holds && !holds:
				t.Fatalf("%s is %s (%s), and trying every order says %v; %s", level, v.Kept, v.Reason, holds, b.about)
			case v.Kept == verdicts.Undecided && b.blurred.ClientsOverlap:
				t.Fatalf("%s is undecided (%s); %s", level, v.Reason, b.about)
			case !holds:
				broken++
			}
		}
	}
	t.Logf("%d violations of client levels; %d of levels with real time", found, broken)
	if found < scale.Floor(t, 500) {
		t.Errorf("only %d violations", found)
	}
}

func TestAnErrorOfTheClocksHidesNothingFromASingleClient(t *testing.T) {
	t.Parallel()
	found := 0
	for seed := range uint64(scale.Count(t, 5000)) {
		random := rand.New(rand.NewPCG(seed, 89))
		m := reference.LaggingMixture(random)
		m.Clients = 1
		m.Unknown = 0 // after an unknown outcome, a client counts as a new one
		events, _ := m.Events(random)
		if writesOnlyNil(events) {
			continue
		}
		b := blur(t, random, events)
		found += b.ignoresClock(checker.CASRegister, verdicts.OrderedLag)
		found += b.ignoresClock(checker.CASRegister, verdicts.Linearizable)
	}
	if found < scale.Floor(t, 1000) {
		t.Errorf("only %d violations", found)
	}
}

func TestALimitOnStalenessUsesTheOrderOfEachClient(t *testing.T) {
	t.Parallel()
	for seed := range uint64(scale.Count(t, 5000)) {
		random := rand.New(rand.NewPCG(seed, 90))
		m := reference.LaggingMixture(random)
		m.Keys = 1 // a limit needs no order across keys
		events, _ := m.Events(random)
		if writesOnlyNil(events) {
			continue
		}
		b := blur(t, random, events)
		limit := time.Millisecond / 2
		v, err := checker.Check(t.Context(), b.blurred, checker.Options{Model: checker.CASRegister, Promise: verdicts.OrderedLag, MaxStaleness: limit})
		if err != nil {
			continue // nothing was read
		}
		holds := reference.Holds(b.blurred, reference.Question{Lag: true, MaxLag: limit.Nanoseconds(), Path: -1})
		if (v.Kept == verdicts.Violated && holds) || (v.Kept == verdicts.Holds && !holds) {
			t.Fatalf("the limit is %s (%s), and trying every order says %v; %s", v.Kept, v.Reason, holds, b.about)
		}
	}
}

func TestAClientOfTransactionsKeepsItsOrderWithAnyClock(t *testing.T) {
	t.Parallel()
	found := 0
	for seed := range uint64(scale.Count(t, 3000)) {
		random := rand.New(rand.NewPCG(seed, 88))
		transactions := reference.RandomTransactions(random)
		m := checker.RWRegister
		if transactions.OnLists {
			m = checker.ListAppend
		}
		b := blur(t, random, transactions.Events())
		for _, level := range []verdicts.Level{verdicts.StrongSessionReadAtomic, verdicts.Causal, verdicts.Sequential} {
			found += b.ignoresClock(m, level)
		}
		exact, blurred := b.check(m, verdicts.StrictSerializable)
		if exact != nil && (blurred.Kept == verdicts.Undecided || (blurred.Kept == verdicts.Holds && !transactions.IsCausal())) {
			t.Fatalf("strict-serializable is %s; %s", blurred.Kept, b.about)
		}
	}
	if found < scale.Floor(t, 1000) {
		t.Errorf("only %d violations", found)
	}
}

// Client 1 writes x before y, client 2 sees y, and client 3 then misses x. Each key alone is linearizable, and the history
// is sequential. Only real time and the order of client 1 together show the violation.
func TestRealTimeAndTheOrderOfAClientConnectKeys(t *testing.T) {
	const log = "client,op,key,value,call_ms,return_ms\n1,write,x,1,0,10\n1,write,y,1,10,11\n2,read,y,1,4,6\n3,read,x,,%d,13\n"
	for lastCall, want := range map[int]verdicts.Answer{11: verdicts.Holds, 12: verdicts.Violated} {
		v := verdict(t, spelling{convert.Options{Settings: plan.Settings{ClockError: 5 * time.Millisecond}}, []string{fmt.Sprintf(log, lastCall)}})
		if v.Kept != want || (want == verdicts.Holds && v.Warns(verdicts.CodeClientsOverlap)) {
			t.Errorf("a last read from %d ms on is %s (%s) with the warnings %q, want %s", lastCall, v.Kept, v.Reason, v.Warnings(), want)
		}
	}
}

func TestAClientOfOtherObjectsKeepsItsOrderWithinTheClockError(t *testing.T) {
	for rows, want := range map[string]verdicts.Answer{
		"1,enqueue,1,0,1\n1,enqueue,2,2,3\n1,dequeue,2,50,51\n1,dequeue,1,70,71\n": verdicts.Violated,
		"1,enqueue,1,0,1\n2,enqueue,2,2,3\n1,dequeue,2,50,51\n1,dequeue,1,70,71\n": verdicts.Holds,
		"1,add,1,0,1\n1,read,0,2,3\n2,read,0,3,4\n2,read,1,50,51\n":                verdicts.Violated,
		"1,read,1,2,3\n1,write,1,2,2\n":                                            verdicts.Holds,
	} {
		v := verdict(t, spelling{convert.Options{Settings: plan.Settings{ClockError: 5 * time.Millisecond}}, []string{"client,op,value,call_ms,return_ms\n" + rows}})
		if v.Kept != want {
			t.Errorf("got %s (%s), want %s for\n%s", v.Kept, v.Reason, want, rows)
		}
	}
}
