package checker

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Engine is a method of deciding linearizability.
type Engine string

// The engines. The zero Engine is EngineAuto. A verdict also names EngineVersions.
const (
	EngineAuto      Engine = "auto"      // the fastest one that applies to each key
	EngineFast      Engine = "fast"      // exact rules; see zone.go and rule.go
	EngineWindowed  Engine = "windowed"  // just-in-time search; see windowed.go
	EnginePorcupine Engine = "porcupine" // Wing-Gong-Lowe search by porcupine
	EngineVersions  Engine = "versions"  // no search: versions give the one possible order
)

// Engines lists the engines that can be requested.
func Engines() []Engine { return []Engine{EngineAuto, EngineFast, EngineWindowed, EnginePorcupine} }

// enginesDisagree is the reason for an undecided key if two engines contradict each
// other, which is a bug in one of them.
const enginesDisagree = "internal error: two linearizability engines disagree; please report this history"

// linearOptions limits the check and selects its engine. The zero value selects
// automatically and uses the default limits.
type linearOptions struct {
	Engine Engine
	// Timeout limits the whole check, Memory the bytes that the search may use in
	// addition to the history, for all keys together. Zero means defaultTimeout and
	// defaultMemory.
	Timeout time.Duration
	Memory  int64
	// Workers is how many keys are checked in parallel; zero means one per processor.
	Workers int
}

const (
	defaultTimeout = 5 * time.Minute
	defaultMemory  = 2 << 30
)

// linearResult is the answer for all keys together: Violated if some key is, else
// Undecided if some key is, else Holds. A violation always wins, since it is a proof,
// which unchecked keys cannot refute.
type linearResult struct {
	Answer Answer
	// Reason explains in one sentence why the answer is Undecided.
	Reason string
	// Engine names the engine that decided; if several did (one per key), their names
	// joined by "+".
	Engine Engine
	// ConfirmedBy is "porcupine" if porcupine also found every witness not linearizable.
	ConfirmedBy Engine
	// Keys, Operations count what was checked. Operations excludes those that constrain
	// nothing: failed operations and unknown reads.
	Keys, Operations int
	// Failures holds one entry for each key that is not linearizable, ordered by key.
	Failures []linearFailure
	// Err is set if the answer must not be used at all.
	Err error
	// outcomes are the answers for each key, summarized by the fields above.
	outcomes []keyOutcome
}

// linearFailure is the proof that one key is not linearizable.
type linearFailure struct {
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
	// Part, if not nil, limits the proof to a part of the history: see rule.go.
	Part *part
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
	// Minimal is false if the budget ran out before the witness was minimal, or if a
	// minimal one would have too many loose operations to follow.
	Minimal bool
}

// linearizable checks whether the operations of each key of v can be put in one order
// that agrees with real time and with spec (Herlihy & Wing 1990). Keys are distributed
// over a fixed number of workers.
func linearizable(ctx context.Context, v view, spec spec, o linearOptions) linearResult {
	o = o.withDefaults()
	if err := o.validate(); err != nil {
		return linearResult{Answer: Undecided, Reason: err.Error(), Err: err}
	}
	ctx, cancel := context.WithTimeout(ctx, o.Timeout)
	defer cancel()
	outcomes := make([]keyOutcome, len(v.keys))
	var keys []int // to check
	for key := range v.keys {
		if len(v.keys[key]) > 0 {
			keys = append(keys, key)
		}
	}
	// All keys first get a small share of the steps and of the memory. Those that need
	// more get more, fewer at a time, unless a violation was found: then there is nothing
	// to gain. The shares are the same on every machine, so that the verdict is too.
	for share := 64; share >= 1 && len(keys) > 0; share /= 4 {
		var next atomic.Int64
		var workers sync.WaitGroup
		for range min(o.Workers, len(keys), share) {
			workers.Go(func() {
				var zones zoneCheck
				for n := next.Add(1) - 1; n < int64(len(keys)); n = next.Add(1) - 1 {
					key := keys[n]
					k := keyCheck{ctx, v.history, v.keys[key], &spec, int32(key), o.Engine, o.Memory, int64(share), &zones}
					outcomes[key] = k.run()
				}
			})
		}
		workers.Wait()
		if ctx.Err() != nil || slices.ContainsFunc(keys, func(key int) bool { return outcomes[key].answer == Violated }) {
			break
		}
		keys = slices.DeleteFunc(keys, func(key int) bool { return !outcomes[key].starved })
	}
	return summarize(outcomes)
}

func (o linearOptions) withDefaults() linearOptions {
	if o.Engine == "" {
		o.Engine = EngineAuto
	}
	if o.Timeout <= 0 {
		o.Timeout = defaultTimeout
	}
	if o.Memory <= 0 {
		o.Memory = defaultMemory
	}
	if o.Workers <= 0 {
		o.Workers = runtime.GOMAXPROCS(0)
	}
	return o
}

// validate returns an error for options that no engine supports.
func (o linearOptions) validate() error {
	if !slices.Contains(Engines(), o.Engine) {
		return fmt.Errorf("unknown engine %q; expected one of %s", o.Engine, names(Engines()))
	}
	return nil
}

// keyOutcome is the answer for one key; its engine is empty for a key that has
// no operations.
type keyOutcome struct {
	keyResult
	failure    linearFailure
	confirmed  bool
	operations int
	err        error
}

// joined returns the names of several engines as one.
func joined(engines map[Engine]bool) Engine {
	var names []string
	for e := range engines {
		names = append(names, strings.Split(string(e), "+")...)
	}
	slices.Sort(names)
	return Engine(strings.Join(slices.Compact(names), "+"))
}

// summarize combines the answers for the keys into one.
func summarize(keys []keyOutcome) linearResult {
	r := linearResult{Answer: Holds, outcomes: keys}
	engines := map[Engine]bool{}
	confirmed := true
	for i := range keys {
		k := &keys[i]
		if k.answer == "" {
			continue
		}
		r.Keys++
		r.Operations += k.operations
		if k.engine != "" {
			engines[k.engine] = true
		}
		if k.err != nil && r.Err == nil {
			r.Err = k.err
		}
		switch k.answer {
		case Violated:
			r.Answer = Violated
			r.Failures = append(r.Failures, k.failure)
			confirmed = confirmed && k.confirmed
		case Undecided:
			if r.Reason == "" {
				r.Reason = k.reason
			}
			if r.Answer == Holds {
				r.Answer = Undecided
			}
		}
	}
	r.Engine = joined(engines)
	if r.Err != nil {
		r.Answer, r.Reason, r.Failures = Undecided, r.Err.Error(), nil
	}
	if r.Answer == Violated {
		r.Reason = ""
		if confirmed {
			r.ConfirmedBy = EnginePorcupine
		}
	}
	return r
}
