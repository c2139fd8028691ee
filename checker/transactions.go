package checker

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/isolation"
	"github.com/stalemate-io/stalemate/histories"
)

// Package isolation judges transactions as a whole. This file turns its findings into a
// verdict with the same classes, levels and anomalies as for single objects.

// transactional is what differs between the objects that transactions change.
type transactional struct {
	check func(*histories.History, isolation.Stop) (*isolation.Result, error)
	// unsettled finds the old final reads if staleness was not measured. It may be nil.
	unsettled func() []oldFinalRead
	addLost   func(*explainer, *Verdict)
}

func (c *check) judgeLists(ctx context.Context, promise Level) (*Verdict, error) {
	v, err := c.judgeTransactions(ctx, promise, transactional{check: c.allowedForTransactions(promise).Check, addLost: c.addLostAppends})
	if err == nil && c.h.Data.HasStepVersions() {
		v.Warn(CodeVersionsUnused, "the versions in steps are not checked: lists show the order of their appends themselves")
	}
	return v, err
}

func (c *check) judgeRegisters(ctx context.Context, promise Level) (*Verdict, error) {
	return c.judgeTransactions(ctx, promise, transactional{c.allowedForTransactions(promise).CheckRegisters, c.findOldFinalReads, c.addLostCommits})
}

// judgeTransactions is judgeWhole for transactions.
func (c *check) judgeTransactions(ctx context.Context, promise Level, of transactional) (*Verdict, error) {
	v := newEvidence(c.model.name, promise, EngineFast)
	v.warnOfHistory(c.h)
	if err := c.countTransactions(v); err != nil {
		return nil, err
	}
	var limited atomic.Bool
	found, err := of.check(c.h, func(held int64) string {
		why := c.searchOptions().Exceeded(ctx, held)
		if why != "" {
			limited.Store(true)
		}
		return why
	})
	if err != nil {
		return nil, err
	}
	for l, a := range found.Levels {
		v.Levels[Level(l)] = Answer(a)
	}
	v.Levels[Linearizable], v.Levels[OrderedLag] = v.Levels[StrictSerializable], Answer(found.Lag)
	x := &explainer{h: c.h, faults: c.faults, gone: c.state.lostInvocations}
	var contradictory []int32
	for _, a := range found.Anomalies {
		if Kind(a.Kind).Divergent() {
			contradictory = append(contradictory, incident.LastRead(c.h, a.Ops)...)
		}
		told := Anomaly{Kind: Kind(a.Kind), Text: a.Text + x.whyFailed(a.Ops), Witness: x.witness(a.Ops...)}
		for _, l := range a.Cycle {
			told.Cycle = append(told.Cycle, Link(l))
		}
		v.Anomalies = append(v.Anomalies, told)
	}
	for kind, n := range found.Counts {
		v.AnomalyCounts[Kind(kind)] = n
	}
	var stale []order.StaleRead
	if found.Measured {
		stale = c.measureTransactions(x, v, found.Stale)
	} else if of.unsettled != nil && v.Levels[OrderedLag] != Violated {
		for _, s := range of.unsettled() {
			c.addStuck(x, v, s.Stale)
			contradictory = append(contradictory, s.Op)
		}
	}
	if !found.Measured || !v.hasAllStaleReads(c.model) {
		stale = c.withStaleAtOldLeaders(stale, order.EveryPath, false)
	}
	// A lost write breaks linearizability too, but perhaps by a cycle that is allowed.
	if !c.partial && !c.allows(KindLostCommit) && (v.Levels[Linearizable] != Holds || len(c.options.Allowed) > 0) {
		of.addLost(x, v)
	}
	if v.AnomalyCounts[KindStuck] > 0 && v.Levels[promise] == Holds {
		v.Warn(CodeMaybeLost, "a final read missed a write; that counts as lost only if every node returned the key at the end, and none had the write")
	}
	v.MayHide = len(v.Anomalies) > 0
	x.wrong = sync.OnceValue(func() []incident.WrongRead { return c.cluster().WrongReads(stale, contradictory) })
	c.setEpisodes(v, x)
	slices.SortStableFunc(v.Anomalies, func(a, b Anomaly) int { return a.Kind.Graver(b.Kind) })
	reason, isCausalLimited := c.addCausalLevelsOfTransactions(ctx, v)
	if v.Reads == 0 && !v.breaksAnyLevel() {
		return nil, errNothingRead
	}
	describe := func(v *Verdict) string { return cmp.Or(reason, isolationSentence(v, found.Reason)) }
	return conclude(findings{evidence: v, describe: describe, hitSearchLimit: limited.Load() || isCausalLimited, hasNoClients: !c.clients.IsShown}), nil
}

// whyFailed explains, in clauses, the transactions of a proof that count as failed although no client heard so.
func (x *explainer) whyFailed(ops []int32) (clauses string) {
	for n, i := range ops {
		switch op := &x.h.Operations[i]; {
		case x.isLost(i):
			clauses += fmt.Sprintf("; T%d counts as failed, since it was acknowledged and lost later", n+1)
		case op.Outcome == histories.Failed && op.Completed == histories.Open:
			clauses += fmt.Sprintf("; T%d counts as failed, since none of its writes remained", n+1)
		}
	}
	return clauses
}

// measureTransactions adds how stale the reads were, and returns the stale ones.
func (c *check) measureTransactions(x *explainer, v *Verdict, found []isolation.Stale) (stale []order.StaleRead) {
	for _, s := range found {
		stale = append(stale, order.StaleRead{Op: s.Op, Missed: s.Missed, Lag: order.Lag(c.h, s.Missed, s.Op), Behind: s.Behind})
		if c.h.Operations[s.Op].Invoked > recorded.FinalReads(c.h) {
			c.addStuck(x, v, s)
		}
	}
	all := order.NewView(c.h, order.EveryPath)
	v.Measured, v.StaleReads, v.Nodes = true, len(stale), byNode(&all, stale)
	v.measure(stale)
	v.Convergence = convergence(c.h, c.faults, stale)
	return stale
}

// isolationSentence explains the verdict in one sentence. The broken level comes first.
func isolationSentence(v *Verdict, undecided string) string {
	if v.Verdict == ClassLinearizable {
		return "one order of all transactions agrees with real time and with what each read"
	}
	if len(v.Anomalies) == 0 || len(v.WeakestBroken) == 0 {
		return undecided
	}
	broken := slices.Clone(v.WeakestBroken)
	slices.SortStableFunc(broken, func(a, b Level) int { return cmp.Compare(strength(a), strength(b)) })
	if v.Verdict == ClassOrderedLag && strength(broken[0]) > 1 {
		return lagSentence(v) // isolation levels are broken only by real time
	}
	n := slices.IndexFunc(v.Anomalies, func(a Anomaly) bool { return a.Kind.Breaks(broken[0]) })
	kind := v.Anomalies[max(n, 0)].Kind
	level, title := broken[0], kind.Title()
	if level == RepeatableRead {
		level = Serializable // both are broken, and what databases call repeatable read is weaker
	}
	return fmt.Sprintf("%s is broken: %s%s (%s)", level, strings.ToLower(title[:1]), title[1:], kind)
}

// strength ranks first the isolation levels that are most informative: any cycle breaks
// repeatable read, and the strong forms also keep the order of clients or real time.
func strength(l Level) int {
	switch {
	case !slices.Contains(isolation.Levels(), isolation.Level(l)):
		return 3
	case l != StrictSerializable && isolation.Level(l).Implies(isolation.StrongSessionReadUncommitted):
		return 2
	case l == RepeatableRead:
		return 1
	}
	return 0
}

// countTransactions fills in how much was checked.
func (c *check) countTransactions(v *Verdict) error {
	for i := range c.h.Operations {
		op := &c.h.Operations[i]
		switch {
		case op.Outcome == histories.Failed:
			continue
		case op.Outcome == histories.Unknown:
			v.Unknown++
		case model.ReturnedRead(c.h, op):
			v.Reads++
		}
		v.Operations++
	}
	if v.Reads == 0 && !c.versions && !c.h.Data.HasStepVersions() { // versions may contradict each other
		return errNothingRead
	}
	return nil
}

var errNothingRead = fmt.Errorf("%w: no transaction returned anything that it read", ErrNothingChecked)
