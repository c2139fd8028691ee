package linear

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// EnginesDisagree is the reason for an undecided key if two engines contradict each
// other, which is a bug in one of them.
const EnginesDisagree = "internal error: two linearizability engines disagree; please report this history"

// Options limits the check and selects its engine. The zero value selects
// automatically and uses the default limits.
type Options struct {
	Engine verdicts.Engine
	// Timeout limits the whole check, Memory the bytes that the search may use in
	// addition to the history, for all keys together. Zero means DefaultTimeout and
	// DefaultMemory.
	Timeout time.Duration
	Memory  int64
	// Workers is how many keys are checked in parallel; zero means one per processor.
	Workers int
	// KeepsOrders makes Result.Orders available.
	KeepsOrders bool
	// ExplainSteps, if positive, lowers the limit on the steps for the proofs of a user's model. All keys share them.
	ExplainSteps int64
	// Patience, if positive, is for how many steps CheckKey may get no further with a user's model.
	Patience int64
}

const (
	DefaultTimeout = 5 * time.Minute
	DefaultMemory  = 2 << 30
	firstShare     = 64 // see Check
)

// Result is the answer for all keys together: Violated if some key is, else
// Undecided if some key is, else Holds. A violation always wins, since it is a proof,
// which unchecked keys cannot refute.
type Result struct {
	Answer Answer
	// Reason explains in one sentence why the answer is Undecided.
	Reason string
	// Engine names the engine that decided; if several did (one per key), their names
	// joined by "+".
	Engine verdicts.Engine
	// ConfirmedBy is "porcupine" if porcupine also found every witness not linearizable, up to enoughProofs at least.
	ConfirmedBy verdicts.Engine
	// Keys counts the keys that were checked.
	Keys int
	// Failures holds one entry for each key that is not linearizable, ordered by key.
	Failures []Failure
	// Err is set if the answer must not be used at all.
	Err error
	// Outcomes are the answers for each key, summarized by the fields above.
	Outcomes []keyOutcome
}

// Orders returns a linearization of each key, as indexes into History.Operations. It returns nil unless Answer holds and
// Options.KeepsOrders was set, and also if an engine that gives no order has decided a key.
func (r *Result) Orders() [][]int32 {
	orders := make([][]int32, len(r.Outcomes))
	for key := range r.Outcomes {
		outcome := &r.Outcomes[key]
		if hasOperations := outcome.answer != ""; hasOperations && !outcome.hasOrder {
			return nil
		}
		orders[key] = outcome.order
	}
	return orders
}

// Failure is the proof that one key is not linearizable.
type Failure struct {
	Key int32
	// Kind describes the violation in a few words: "stale read", "read of a failed
	// write", "value that was never written", …
	Kind string
	// Witness holds the operations of the proof as indexes into History.Operations, in
	// order of invocation; witness.go explains what it proves and in which sense it is
	// minimal.
	Witness []int32
	// Loose is the part of Witness of which the proof uses only the invocation: the rest
	// contradicts itself whenever these took effect, or if they never did. In order of
	// invocation.
	Loose []int32
	// Part, if not nil, limits the proof to a part of the history: see rule.go in package model.
	Part *model.Part
	// AsWrite lists the compare-and-sets in Witness of which the proof uses the value
	// they left, but not the one they expected.
	AsWrite []int32
	// Anchor, if not -1, is the first operation that the proof needs: a write in Witness.
	// Everything that completed before it is left out, since the write overwrote its
	// effects.
	Anchor int32
	// Versions is set if the operations may fit by their values, but not by their
	// versions as well.
	Versions bool
	// Invented is set if a rule found that the reads in Witness are more than old: no order of
	// the updates passes through what they saw.
	Invented bool
	// Final is set if a rule gave the witness as it is. It is small, but need not be minimal.
	Final bool
	// Omitted counts the operations that such a proof needs besides the operations in Witness.
	Omitted int
	// Minimal is false if the budget ran out before the witness was minimal, or if a
	// minimal one would have too many loose operations to follow.
	Minimal bool
	// Brief, if not nil, explains the violation with fewer operations; see Abridge.
	Brief *Brief

	failedAt int32 // as in keyResult
}

// Check checks whether the operations of each key can be put in one order that
// agrees with real time and with spec (Herlihy & Wing 1990). byKey holds them in order of
// invocation, as indexes into h.Operations. Keys are distributed over a fixed number of workers.
func Check(ctx context.Context, h *histories.History, byKey [][]int32, spec model.Spec, o Options) Result {
	o = o.withDefaults()
	if err := o.validate(); err != nil {
		return Result{Answer: Undecided, Reason: err.Error(), Err: err}
	}
	ctx, cancel := context.WithTimeout(ctx, o.Timeout)
	defer cancel()
	outcomes := make([]keyOutcome, len(byKey))
	isViolated := func(key int) bool { return outcomes[key].answer == Violated }
	var keys []int // to check
	for key := range byKey {
		if len(byKey[key]) > 0 {
			keys = append(keys, key)
		}
	}
	// All keys first get a small share of the steps and of the memory. Keys that need more get a larger
	// share, with fewer keys checked at a time, unless a violation was found: then there is nothing to
	// gain. The shares are the same on every machine, so that the verdict is too.
	template := keyCheck{ctx: ctx, h: h, spec: &spec, engine: o.Engine, memory: o.Memory, keepsOrder: o.KeepsOrders, proofSteps: witnessSteps}
	for share := firstShare; share >= 1 && len(keys) > 0; share /= 4 {
		template.share = int64(share)
		template.maySuspend = len(keys) <= share/2
		violations := 0
		for batch := range slices.Chunk(keys, keysPerBatch) {
			template.skipsProofs = violations >= enoughProofs
			template.decideKeys(batch, byKey, min(o.Workers, share), outcomes)
			violations += xslices.Count(batch, isViolated)
		}
		if ctx.Err() != nil || slices.ContainsFunc(keys, isViolated) {
			break
		}
		keys = slices.DeleteFunc(keys, func(key int) bool { return !outcomes[key].starved })
	}
	template.proveAllAwaited(byKey, outcomes, o)
	return Summarize(outcomes)
}

// A replica that is stuck breaks every key, but reports show only the first few proofs. So once enoughProofs keys are
// violated, the violations that zones find in later batches are neither minimized nor confirmed. Counting between
// batches makes that independent of how the workers are scheduled.
const (
	keysPerBatch = 1024
	enoughProofs = 100
)

// manyFailures is the number of violated keys from which Summarize makes room for all remaining keys at once.
const manyFailures = 1000

// decideKeys checks some keys in parallel, each with a copy of k, and stores their outcomes.
func (k keyCheck) decideKeys(keys []int, byKey [][]int32, maxWorkers int, outcomes []keyOutcome) {
	var next atomic.Int64
	var workers sync.WaitGroup
	for range min(maxWorkers, len(keys)) {
		workers.Go(func() {
			var zones model.Zones
			for n := next.Add(1) - 1; n < int64(len(keys)); n = next.Add(1) - 1 {
				key := keys[n]
				own := k
				own.key = int32(key)
				own.ops = byKey[key]
				own.zones = &zones
				own.suspended = outcomes[key].suspended
				outcomes[key].suspended = nil
				outcomes[key] = own.decideKey()
			}
		})
	}
	workers.Wait()
}

// CheckKey is like Check for the operations of one key. Its cost does not depend on the number of keys.
func CheckKey(ctx context.Context, h *histories.History, key int32, ops []int32, spec model.Spec, o Options) Result {
	o = o.withDefaults()
	ctx, cancel := context.WithTimeout(ctx, o.Timeout)
	defer cancel()
	k := keyCheck{
		ctx: ctx, h: h, ops: ops, spec: &spec, key: key, engine: o.Engine, memory: o.Memory, share: 1, zones: new(model.Zones),
		proofSteps: o.proofSteps(1), patience: o.Patience,
	}
	k.needsRules = spec.Model.HasSums() // the general search takes long for these
	out := k.decideKey()
	if out.awaitsProof {
		k.proveAwaited(&out)
	}
	return Summarize([]keyOutcome{out})
}

func (o Options) withDefaults() Options {
	o.Engine = cmp.Or(o.Engine, verdicts.EngineAuto)
	if o.Timeout <= 0 {
		o.Timeout = DefaultTimeout
	}
	if o.Memory <= 0 {
		o.Memory = DefaultMemory
	}
	if o.Workers <= 0 {
		o.Workers = runtime.GOMAXPROCS(0)
	}
	return o
}

// proofSteps returns the limit on each search for the proof of one of some violated keys.
func (o Options) proofSteps(keys int) int64 {
	if o.ExplainSteps <= 0 {
		return witnessSteps
	}
	return min(witnessSteps, 1+o.ExplainSteps/int64(max(keys, 1)))
}

// Exceeded returns the reason why a check that uses this many bytes has to stop, or "".
func (o Options) Exceeded(ctx context.Context, held int64) string {
	b := searchBudget{memory: cmp.Or(max(o.Memory, 0), DefaultMemory)}
	return b.reasonToStop(ctx, held)
}

// validate returns an error for options that no engine supports.
func (o Options) validate() error {
	if !slices.Contains(verdicts.Engines(), o.Engine) {
		return fmt.Errorf("unknown engine %q; %s", o.Engine, suggest.Among(string(o.Engine), verdicts.Engines()))
	}
	return nil
}

// keyOutcome is the answer for one key; its engine is empty for a key that has
// no operations.
type keyOutcome struct {
	keyResult
	failure   Failure
	confirmed bool
	// proofSkipped is set if the witness was left as the zones found it; see enoughProofs.
	proofSkipped bool
	// order is the linearization if hasOrder is set. See Options.KeepsOrders.
	order    []int32
	hasOrder bool
	// awaitsProof is set if the key is violated, and failure is still empty. See proveAllAwaited.
	awaitsProof bool
	// suspended is the search that the next round continues, or nil.
	suspended model.Search
}

// Answer returns whether the key is linearizable.
func (k *keyOutcome) Answer() Answer { return k.answer }

// HoldsBy records that a check outside this package has shown the key to be linearizable.
func (k *keyOutcome) HoldsBy(e verdicts.Engine) { k.keyResult = keyResult{answer: Holds, engine: e} }

// Joined returns the names of several engines as one.
func Joined(engines map[verdicts.Engine]bool) verdicts.Engine {
	var names []string
	for e := range engines {
		names = append(names, strings.Split(string(e), "+")...)
	}
	slices.Sort(names)
	return verdicts.Engine(strings.Join(slices.Compact(names), "+"))
}

// Summarize combines the answers for the keys into one.
func Summarize(keys []keyOutcome) Result {
	r := Result{Answer: Holds, Outcomes: keys}
	engines := map[verdicts.Engine]bool{}
	confirmed := true
	for i := range keys {
		k := &keys[i]
		if k.answer == "" {
			continue
		}
		r.Keys++
		if k.engine != "" {
			engines[k.engine] = true
		}
		switch k.answer {
		case Holds: // the other keys decide
		case Violated:
			r.Answer = Violated
			if len(r.Failures) == manyFailures {
				r.Failures = slices.Grow(r.Failures, len(keys)-i)
			}
			r.Failures = append(r.Failures, k.failure)
			confirmed = confirmed && (k.confirmed || k.proofSkipped)
		case Undecided:
			r.Reason = cmp.Or(r.Reason, k.reason)
			if r.Answer == Holds {
				r.Answer = Undecided
			}
		}
	}
	r.Engine = Joined(engines)
	if r.Answer == Violated {
		r.Reason = ""
		if confirmed {
			r.ConfirmedBy = verdicts.EnginePorcupine
		}
	}
	return r
}

// Answer is the result of one check.
type Answer string

// The answers. There is no default: a check that did not run has no answer.
const (
	Holds     Answer = "holds"
	Violated  Answer = "violated"
	Undecided Answer = "undecided"
)
