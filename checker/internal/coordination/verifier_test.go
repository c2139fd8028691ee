package coordination

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func checkedHistory(t *testing.T, lines []string) (*histories.History, *Result) {
	t.Helper()
	h := script.History(t, script.Untimed, strings.Join(lines, "\n"))
	r, err := Check(h, recorded.FinalReads(h))
	if err != nil {
		t.Fatal(err)
	}
	return h, r
}

// forgeSteps returns the check's certificate with a few steps removed, moved or made up.
func forgeSteps(random *rand.Rand, r *Result) []verify.HiddenStep {
	steps := slices.DeleteFunc(slices.Clone(r.HiddenSteps), func(verify.HiddenStep) bool { return random.IntN(5) == 0 })
	for range random.IntN(5) {
		o := r.ops[random.IntN(len(r.ops))]
		step := verify.HiddenStep{Zxid: r.ops[random.IntN(len(r.ops))].zxid, Op: o.index, Epoch: 1 + r.ops[random.IntN(len(r.ops))].epoch}
		if o.Outcome != histories.Unknown || random.IntN(3) == 0 {
			step.EndsSession = o.session
		}
		steps = slices.Insert(steps, random.IntN(len(steps)+1), step)
	}
	return steps
}

// confirm fails unless the verifier confirms all that the check would let hold. It does nothing if the check has found
// no order.
func confirm(t *testing.T, h *histories.History, r *Result, lines []string) {
	t.Helper()
	breaksOrderedLag := func(a Anomaly) bool { return a.Kind.Breaks(verdicts.OrderedLag) }
	if r.Unexplained >= 0 || slices.ContainsFunc(r.Anomalies, breaksOrderedLag) {
		return
	}
	replay, refusal := verify.ReplayCoordination(h, r.HiddenSteps)
	if refusal != nil {
		t.Fatalf("%v, with the steps %+v, in\n%s", refusal, r.HiddenSteps, strings.Join(lines, "\n"))
	}
	if isFresh := len(r.Stale) == 0 && r.MaybeStale < 0; isFresh != (replay.NoStaleRead() == nil) {
		t.Fatalf("the verifier finds %v stale, and the check %+v, in\n%s", replay.StaleReads, r, strings.Join(lines, "\n"))
	}
	if shared := slices.Collect(replay.ReplayOfFolders().StaleReads); !slices.Equal(shared, replay.StaleReads) {
		t.Fatalf("the replay of the folders has the stale reads %v, want %v, in\n%s", shared, replay.StaleReads, strings.Join(lines, "\n"))
	}
}

func TestTheVerifierAcceptsSomeStepsExactlyIfThereIsAnOrder(t *testing.T) {
	for seed := range uint64(scale.Count(t, 5000)) {
		random := rand.New(rand.NewPCG(seed, 1))
		deeds := randomDeeds(random)
		lines := []string{read("k", 0, "")}
		for n, d := range deeds {
			lines = append(lines, d.line("k", 100*(n+1)))
		}
		h, r := checkedHistory(t, lines)
		if explained(deeds) {
			confirm(t, h, r, lines)
			continue
		}
		for range 10 {
			steps := forgeSteps(random, r)
			if _, refusal := verify.ReplayCoordination(h, steps); refusal == nil {
				t.Fatalf("seed %d: the steps %+v are accepted for\n%s", seed, steps, strings.Join(lines, "\n"))
			}
		}
	}
}

func TestTheVerifierConfirmsAServiceThatLags(t *testing.T) {
	for seed := range uint64(scale.Count(t, 10000)) {
		_, lines, _ := laggingDeeds(rand.New(rand.NewPCG(seed, 2)))
		h, r := checkedHistory(t, lines)
		confirm(t, h, r, lines)
	}
}

func TestTheVerifierNamesItsReason(t *testing.T) {
	const (
		create    = "create k {:name :a} -> {:zxid 1}"
		ephemeral = "create k {:name :a :ephemeral true :session :s} -> {:zxid 1}"
		elected   = "elect e {:name :l :session :s} -> {:zxid 1 :epoch 1}"
		unknown   = "create k {:name :a} info"
	)
	for _, c := range []struct {
		want  error
		steps []verify.HiddenStep
		lines []string
	}{
		{verify.ErrNoHiddenStep, []verify.HiddenStep{{Zxid: 1, Op: 0}}, []string{"create k {:name :a} fail", read("k", 1, ":a")}},
		{verify.ErrNoHiddenStep, []verify.HiddenStep{{Zxid: 1, Op: 0}, {Zxid: 1, Op: 0}}, []string{unknown, read("k", 1, ":a")}},
		{verify.ErrZxidNotNew, []verify.HiddenStep{{Zxid: 1, Op: 1}}, []string{read("j", 1, ""), unknown, read("k", 1, ":a")}},
		{verify.ErrZxidNotNew, nil, []string{read("j", 2, ""), create}},
		{verify.ErrSessionOver, []verify.HiddenStep{{Zxid: 2, EndsSession: "s"}}, []string{ephemeral, "create j {:name :b :session :s} -> {:zxid 2}", read("k", 2, "")}},
		{verify.ErrWrongEpoch, nil, []string{elected, "create k {:name :a :epoch 2} -> {:zxid 2}"}},
		{verify.ErrWrongEpoch, nil, []string{"create k {:name :a :epoch 2} -> {:zxid 1}", "create k {:name :b :epoch 1} -> {:zxid 2}"}},
		{verify.ErrZnodeExists, nil, []string{elected, "elect e {:name :l :session :t} -> {:zxid 5 :epoch 2}"}},
		{verify.ErrZnodeAbsent, nil, []string{"delete k {:name :a} -> {:zxid 2}"}},
		{verify.ErrWrongChildren, nil, []string{create, read("k", 2, "")}},
		{verify.ErrWrongChildren, nil, []string{create, "create k {:name :b} -> {:zxid 2}", read("k", 2, ":a :a")}},
		{verify.ErrStatsDiffer, nil, []string{stats("{:a 1}"), read("k", 0, ""), stats("{:a 2}")}},
		{verify.ErrOrphanAtEnd, nil, []string{ephemeral, "close s {:session :s} -> {}", "final-reads", read("k", 1, ":a")}},
		{nil, nil, []string{ephemeral, "close s {:session :s} -> {}", "final-reads expired=false", read("k", 1, ":a")}},
		{verify.ErrFolderGoesBack, nil, []string{create, "read j {:zxid 2 :session :w}", "read k {:zxid 0 :session :w}"}},
		{verify.ErrFolderStaleAtEnd, nil, []string{create, "final-reads", read("k", 0, "")}},
		{verify.ErrWatchMissed, nil, []string{"read k {:zxid 0 :session :w}", "read k {:zxid 2 :session :w :notified false}"}},
	} {
		h, _ := checkedHistory(t, c.lines)
		if _, refusal := verify.ReplayCoordination(h, c.steps); !errors.Is(refusal, c.want) {
			t.Errorf("got %v, want %v, for\n%s", refusal, c.want, strings.Join(c.lines, "\n"))
		}
	}
}
