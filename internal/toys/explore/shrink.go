package explore

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/ddmin"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// maxTries limits how many runs Shrink simulates.
const maxTries = 700

// Shrink returns the smallest plan that it finds with the failure f, which p must show.
// When ctx is done, it returns the smallest one so far. It returns an error only if p
// itself cannot be run or does not show f.
func Shrink(ctx context.Context, p *Plan, f Failure) (*Plan, error) {
	s := &shrinker{ctx: ctx, failure: f}
	whole, err := p.Run(context.WithoutCancel(ctx), true)
	if err != nil {
		return nil, err
	}
	if !slices.Contains(whole.Failures, f) {
		return nil, fmt.Errorf("the run does not show what it should: %s", f)
	}
	s.best = p.clone()
	// Begin with what makes all further runs shorter.
	s.witnessed(whole)
	s.ending()
	s.beginning()
	for before := -1; before != s.best.size() && s.more(); {
		before = s.best.size()
		s.faults()
		s.operations()
		s.nodes()
		s.times()
	}
	return s.best, nil
}

type shrinker struct {
	ctx     context.Context
	failure Failure
	best    *Plan
	tries   int
}

func (p *Plan) clone() *Plan {
	q := *p
	q.Faults = slices.Clone(p.Faults)
	q.Ops = slices.Clone(p.Ops)
	return &q
}

// size is what Shrink reduces.
func (p *Plan) size() int {
	return len(p.Ops) + len(p.Faults) + p.Controllers + p.Brokers + p.Partitions + int(p.End/time.Millisecond)
}

func (s *shrinker) more() bool { return s.ctx.Err() == nil && s.tries < maxTries }

// try makes p the best plan if it shows the failure. It first runs p without a trace, which
// is faster, and then repeats the run with a trace if the cause matters.
func (s *shrinker) try(p *Plan) bool {
	if !s.more() || p.Final > 0 && p.Final-p.Heal < settle {
		return false
	}
	s.tries++
	o, err := p.Run(context.WithoutCancel(s.ctx), false)
	if err != nil || !slices.ContainsFunc(o.Failures, func(f Failure) bool { return f.uncaused() == s.failure.uncaused() }) {
		return false
	}
	if s.failure.Cause != "" && s.failure.Path != Inside {
		if o, err = p.Run(context.WithoutCancel(s.ctx), true); err != nil {
			return false
		}
	}
	if !slices.Contains(o.Failures, s.failure) {
		return false
	}
	s.best = p
	return true
}

// change tries the best plan with a change.
func (s *shrinker) change(f func(*Plan)) bool {
	p := s.best.clone()
	f(p)
	return s.try(p)
}

// keep tries the best plan with only the operations for which f returns true.
func (s *shrinker) keep(f func(leadership.Op) bool) bool {
	return s.change(func(p *Plan) {
		p.Ops = slices.DeleteFunc(p.Ops, func(op leadership.Op) bool { return !f(op) })
	})
}

// witnessed tries to keep only the operations that probably matter: those in the witness of
// the anomaly, and those that change something. All other operations only ask, so most of
// them can be removed at once.
func (s *shrinker) witnessed(o *Outcome) {
	keys := map[string]bool{}
	var proof []verdicts.Witness
	for _, a := range anomalies(o.Verdict) {
		if string(a.Kind) != s.failure.Kind || causeOf(&a) != s.failure.Cause {
			continue
		}
		proof = append(proof, a.Witness...)
		for _, w := range a.Witness {
			keys[w.Key] = true
		}
	}
	same := func(op leadership.Op) bool { return keys[op.Partition.String()] }
	proves := func(op leadership.Op) bool {
		return slices.ContainsFunc(proof, func(w verdicts.Witness) bool { return begins(op, &w) })
	}
	for _, f := range []func(leadership.Op) bool{
		proves,
		func(op leadership.Op) bool { return proves(op) || op.Do.Changes() && same(op) },
		same,
		func(op leadership.Op) bool { return proves(op) || op.Do.Changes() },
		func(op leadership.Op) bool { return op.Do.Changes() },
		func(op leadership.Op) bool { return op.Do.Changes() || same(op) },
	} {
		if s.keep(f) {
			return
		}
	}
}

// begins reports whether an operation of the plan is probably the one in a witness.
// Operations on data are recorded a moment later than planned, since their client first
// asks who leads.
func begins(op leadership.Op, w *verdicts.Witness) bool {
	if w.CallMS == nil || w.Key != op.Partition.String() {
		return false
	}
	late := time.Duration(*w.CallMS*float64(time.Millisecond)) - op.At
	switch op.Do {
	case leadership.Ask:
		return w.Node == string(op.Node) && late.Abs() < time.Microsecond
	case leadership.Produce, leadership.Fetch:
		return late >= 0 && late < 5*time.Millisecond
	}
	return false
}

// anomalies lists the anomalies of all read paths.
func anomalies(v *verdicts.Verdict) []verdicts.Anomaly {
	if v == nil {
		return nil
	}
	out := slices.Clone(v.Anomalies)
	for _, p := range v.Paths {
		out = append(out, p.Anomalies...)
	}
	return out
}

func (s *shrinker) faults() {
	ddmin.Reduce(s.best.Faults, func(some []sim.Fault) bool {
		return s.change(func(p *Plan) { p.Faults = some })
	})
	s.simpler()
}

func (s *shrinker) operations() {
	ddmin.Reduce(s.best.Ops, func(some []leadership.Op) bool {
		return s.change(func(p *Plan) { p.Ops = some })
	})
}

// simpler simplifies each fault: without its trigger, and with fewer nodes and peers.
func (s *shrinker) simpler() {
	for i := range s.best.Faults {
		fault := func(f func(*sim.Fault)) bool {
			return s.change(func(p *Plan) { f(&p.Faults[i]) })
		}
		if f := s.best.Faults[i]; f.Effect > 0 || f.On != nil {
			fault(func(f *sim.Fault) { f.Effect, f.On = 0, nil })
		}
		if f := s.best.Faults[i]; len(f.Nodes) > 1 {
			ddmin.Reduce(f.Nodes, func(some []node.ID) bool {
				return len(some) > 0 && fault(func(f *sim.Fault) { f.Nodes = some })
			})
		}
		if f := s.best.Faults[i]; len(f.Peers) > 1 {
			ddmin.Reduce(f.Peers, func(some []node.ID) bool {
				return len(some) > 0 && fault(func(f *sim.Fault) { f.Peers = some })
			})
		}
	}
}

// nodes tries smaller clusters.
func (s *shrinker) nodes() {
	for s.best.Partitions > 1 && s.change(func(p *Plan) { p.Partitions-- }) {
	}
	for s.best.Brokers > 1 && s.change(func(p *Plan) { p.Brokers-- }) {
	}
	for s.best.Controllers > 1 && s.change(func(p *Plan) { p.Controllers-- }) {
	}
}

// times makes the run shorter. From the end to the beginning, it tries to shorten each gap
// between two events, and moves everything after it forward. Then it tries shorter faults
// and rounder times.
func (s *shrinker) times() {
	s.ending()
	moments := s.best.moments()
	for i, at := range slices.Backward(moments) {
		var before time.Duration
		if i > 0 {
			before = moments[i-1]
		}
		gap := at - before
		for _, by := range []time.Duration{gap - time.Millisecond, gap * 3 / 4, gap / 2, gap / 4} {
			if by > 50*time.Millisecond && s.change(func(p *Plan) { p.advance(at, by) }) {
				break
			}
		}
	}
	for i := range s.best.Faults {
		for s.best.Faults[i].For > 20*time.Millisecond && s.change(func(p *Plan) {
			p.Faults[i].For = (p.Faults[i].For / 2).Round(time.Millisecond)
		}) {
		}
	}
	for _, to := range []time.Duration{100 * time.Millisecond, 10 * time.Millisecond, time.Millisecond} {
		s.change(func(p *Plan) { p.round(to) })
		for i, op := range s.best.Ops {
			if op.At != op.At.Round(to) {
				s.change(func(p *Plan) { p.Ops[i].At = op.At.Round(to) })
			}
		}
		for i, f := range s.best.Faults {
			if f.At != f.At.Round(to) || f.For != f.For.Round(to) {
				s.change(func(p *Plan) { p.Faults[i].At, p.Faults[i].For = f.At.Round(to), f.For.Round(to) })
			}
		}
	}
	s.ending()
}

// beginning shortens the time before the first event.
func (s *shrinker) beginning() {
	if moments := s.best.moments(); len(moments) > 0 {
		first := moments[0]
		for _, by := range []time.Duration{first * 9 / 10, first * 3 / 4, first / 2} {
			if s.change(func(p *Plan) { p.advance(first, by) }) {
				return
			}
		}
	}
}

// ending tries to omit the final reads and the healing, and to end the run earlier.
func (s *shrinker) ending() {
	if s.best.Final > 0 {
		s.change(func(p *Plan) {
			p.Final = 0
			for i := range p.Ops {
				p.Ops[i].Final = false
			}
		})
	}
	if s.best.Final == 0 && s.best.Heal > 0 {
		s.change(func(p *Plan) { p.Heal = 0 })
	}
	last := max(s.best.Final, s.best.Heal)
	for _, op := range s.best.Ops {
		last = max(last, op.At)
	}
	if s.failure.Path == Inside {
		for s.best.End > time.Second && s.change(func(p *Plan) { p.End = p.End * 4 / 5 }) {
		}
		return
	}
	for _, rest := range []time.Duration{10 * time.Millisecond, 100 * time.Millisecond, time.Second, 4 * time.Second} {
		if last+rest >= s.best.End || s.change(func(p *Plan) { p.End = last + rest }) {
			return
		}
	}
}

// moments lists the times of all events, in order.
func (p *Plan) moments() []time.Duration {
	out := xslices.ConvertAll(p.Ops, func(op leadership.Op) time.Duration { return op.At })
	for _, f := range p.Faults {
		out = append(out, f.At)
	}
	if p.Heal > 0 {
		out = append(out, p.Heal)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// advance makes everything from a moment on happen earlier.
func (p *Plan) advance(from, by time.Duration) {
	sooner := func(t *time.Duration) {
		if *t >= from {
			*t -= by
		}
	}
	for i := range p.Ops {
		sooner(&p.Ops[i].At)
	}
	for i := range p.Faults {
		sooner(&p.Faults[i].At)
	}
	for _, t := range []*time.Duration{&p.Heal, &p.Final, &p.End} {
		sooner(t)
	}
}

// round rounds all times, so that the text of the case is short.
func (p *Plan) round(to time.Duration) {
	for _, t := range []*time.Duration{&p.Heal, &p.Final, &p.End} {
		*t = (*t + to - 1).Truncate(to)
	}
	for i := range p.Ops {
		p.Ops[i].At = p.Ops[i].At.Round(to)
	}
	for i := range p.Faults {
		p.Faults[i].At, p.Faults[i].For = p.Faults[i].At.Round(to), p.Faults[i].For.Round(to)
	}
}
