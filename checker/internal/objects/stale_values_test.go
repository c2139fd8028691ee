package objects_test

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// overlappingHistory returns a history of one register with overlapping writes and nodes that lag, and
// for each client the time from which its answer was known to be outdated.
func overlappingHistory(t *testing.T, rng *rand.Rand, values int64) (*histories.History, map[int32]int64) {
	t.Helper()
	type sight struct {
		state int
		ended int64
	}
	var events []histories.Event
	var sights []sight
	states, applied := []histories.Value{histories.Nil}, [3]int{}
	for client := range 12 {
		at, node := int64(1000+100*client), rng.IntN(3)
		e := histories.Event{Process: histories.Process{Client: client}, Type: histories.Invoke, Time: at - rng.Int64N(300), F: "read", Node: string(rune('a' + node))}
		end := e
		end.Type, end.Time = histories.OK, at+1+rng.Int64N(300)
		if rng.IntN(2) == 0 {
			value := histories.Int(cmp.Or(rng.Int64N(values), int64(100+client)))
			e.F, e.Value = "write", value
			if rng.IntN(3) == 0 {
				e.F, e.Value = "cas", histories.List(states[len(states)-1], value)
			}
			states, end.F = append(states, value), e.F
			sights = append(sights, sight{len(states) - 1, end.Time})
			if rng.IntN(5) == 0 {
				end.Type, sights[client].ended = histories.Info, histories.OpenTime
			}
		} else {
			// The reads of a node do not overlap, and it never goes back.
			applied[node] += rng.IntN(len(states) - applied[node])
			e.Time, end.Time, end.Value = at, at+1, states[applied[node]]
			sights = append(sights, sight{applied[node], end.Time})
		}
		events = append(events, e, end)
	}
	slices.SortStableFunc(events, func(a, b histories.Event) int { return cmp.Compare(a.Time, b.Time) })
	h, err := histories.FromEvents(events)
	if err != nil {
		t.Fatal(err)
	}
	outdated := map[int32]int64{}
	for client, read := range sights {
		outdated[int32(client)] = histories.OpenTime
		for _, s := range sights {
			if s.state > read.state {
				outdated[int32(client)] = min(outdated[int32(client)], s.ended)
			}
		}
	}
	return h, outdated
}

func TestReadsThatAreStaleByValueWereAtLeastThatStale(t *testing.T) {
	found := map[int64]int{}
	for seed := range uint64(scale.Count(t, 4000)) {
		values := int64(1 + 3*(seed%2)) // with 1, each is written once
		h, outdated := overlappingHistory(t, rand.New(rand.NewPCG(seed, 0)), values)
		_, s, err := prepare.NewSpec(h, &prepare.Options{Model: catalog.CASRegister.AsModel()})
		if err != nil {
			t.Fatal(err)
		}
		v := order.NewView(h, order.EveryPath)
		res := order.Find(&v, &s, histories.Open)
		res.MeasureByValue(prepare.State{}.IndexOf(h, catalog.CASRegister, &prepare.Options{}), 0)
		for _, r := range order.MeasureStaleness(res).Stale {
			found[values]++
			if op := &h.Operations[r.Op]; op.Call-outdated[op.Process] < r.Lag {
				t.Fatalf("seed %d: the read of client %d at %d is called %d old, but was outdated from %d", seed, op.Process, op.Call, r.Lag, outdated[op.Process])
			}
		}
	}
	if found[1] < scale.Floor(t, 10) || found[4] < scale.Floor(t, 100) {
		t.Errorf("too few reads were stale: %v", found)
	}
}

func TestAValueThatWasWrittenTwiceCanBeStale(t *testing.T) {
	v, err := checker.Check(t.Context(), script.History(t, script.Instant, "1s a write x; 2s a write y; 3s a write x; 4s a write z; 5s a read z; 6s b read x"), checker.Options{})
	if err != nil {
		t.Fatal(err)
	}
	const episode = "At 6.0 s b was behind: 1 stale read, at least 2000 ms old."
	if !v.LowerBounds || len(v.Episodes) != 1 || v.Episodes[0].Text != episode || !strings.Contains(v.Reason, "at least 2000 ms") {
		t.Errorf("%s: %+v", v.Reason, v.Episodes)
	}
}
