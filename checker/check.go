package checker

import (
	"cmp"
	"context"
	"errors"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/narrate"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// "Not linearizable" is true both of a replica that lags by a millisecond and of two leaders that contradict each other.
// So a check goes on after that answer. It asks whether one order of the writes still explains all reads, and then which
// node was wrong when. Each read path is checked alone first, since one lagging path would otherwise hide all others.

const (
	noOp     = model.NoOp
	nilDatum = model.NilDatum
)

// ErrNothingChecked is returned for a history without any operation that the checks could
// examine. A check that examined nothing is not a pass.
var ErrNothingChecked = errors.New("the history holds nothing that could be checked")

// Check judges a history. It returns an error, and no verdict, if the options are
// invalid, if the history has nothing to check or an operation that the model does not
// have. It does not change the history, so
// several histories can be judged at once, or the same one several times.
func Check(h *histories.History, o Options) (*Verdict, error) {
	return CheckContext(context.Background(), h, o)
}

// CheckContext is like Check, but stops searching when ctx is done; what is not decided by
// then is Undecided.
func CheckContext(ctx context.Context, h *histories.History, o Options) (*Verdict, error) {
	if h.Instances() != nil {
		return checkElection(h, o)
	}
	if len(h.Operations) == 0 && len(h.Groups()) == 0 && len(h.RoleReports()) > 0 {
		return nil, errNoInstances
	}
	ctx, cancel := o.withTimeLimit(ctx)
	defer cancel()
	h = WithInferredTerms(h, o).Fork() // so that all steps share what is derived from its faults
	state := newCheckState(h)
	log := LastLists(h)
	if log == nil {
		v, err := checkSeen(ctx, h, o, state)
		v.reviewWholeHistory(ctx, h, nil, o, state)
		return v, err
	}
	state.hasOnlyLastLists = true
	v, err := checkWithLog(ctx, h, log, o, state)
	if err == nil && v.Lost != nil && v.Lost.Writes > 0 {
		v.Warn(CodeLastLists, "the system's own log cannot be read; the final lists of all nodes are used instead")
		if len(o.Paths)+len(o.Allowed) == 0 {
			v.concludeProvenLoss()
		}
	}
	return v, err
}

// checkSeen judges what clients saw, without any log.
func checkSeen(ctx context.Context, h *histories.History, o Options, state checkState) (*Verdict, error) {
	v, err := checkOnce(ctx, h, o, state)
	if err == nil && lacksRealTime(h) {
		v = v.withoutRealTime(h)
		v.warnOfUnwritten(h, o)
	} else if err == nil {
		gatherEpisodes(h, v)
		addHints(ctx, h, o, state, v)
	}
	v.setHolds()
	return v, err
}

// checkOnce judges a history with exactly the given options.
func checkOnce(ctx context.Context, h *histories.History, o Options, state checkState) (*Verdict, error) {
	given := h
	h = h.Fork()
	d, s, err := newSpec(h, &o)
	if err != nil {
		return nil, err
	}
	h, withIgnoredVersions := withDeletesAsWrites(h, &s)
	c := &check{h: h, model: d, spec: s, options: &o, state: state, faults: recorded.Faults(h), versions: recorded.HasVersions(h)}
	c.withIgnoredVersions = withIgnoredVersions
	c.clients = recorded.ClientOrderOf(h)
	c.scopes = sync.OnceValue(func() *leaders.Scopes { return leaders.ScopesOf(h, d.valuesAreLeaders) })
	c.timeline = sync.OnceValue(func() *leaders.Timeline { return state.timelineOf(given, Model{d}, &o) })
	if err := cmp.Or(c.validateOptions(), errIfKeysDifferOnlyInType(h, o.Default)); err != nil {
		return nil, err
	}
	v, err := d.judge(c, ctx)
	if err == nil {
		return c.finish(v)
	}
	if d.fallback != nil && o.Model == (Model{}) && !h.Data.HasStepVersions() && !errors.Is(err, ErrNothingChecked) {
		// If a value was written twice, a search has to find out which write each read saw.
		o.Model = Model{d.fallback}
		if v, err := checkOnce(ctx, h, o, state); v != nil || errors.Is(err, ErrNothingChecked) {
			return v, err
		}
	}
	return nil, err
}

// finish completes the verdict of any model.
func (c *check) finish(v *Verdict) (*Verdict, error) {
	if err := c.reportIgnoredInput(v); err != nil {
		return nil, err
	}
	c.warnOfMissingClientsAndNodes(v)
	if len(v.Paths) == 0 {
		v.ReadPaths = c.answeredPaths()
	}
	return v, nil
}

// reviewWholeHistory is the last step of a check. It runs once, after the levels of all read paths have
// been checked, with and without the system's own log. It analyzes the history as a whole, decides, and
// then adds what only describes the result.
//
// v is nil if the check returned an error, and log is nil if there is none.
func (v *Verdict) reviewWholeHistory(ctx context.Context, h *histories.History, log *histories.Log, o Options, state checkState) {
	if v == nil {
		return
	}
	v.alignDoubts()
	v.warnOfChangedType(h, &o)
	s := newSubject(h, o.modelOf(h, v), &o, state)
	a := s.analyze(ctx, v.orderFacts(h.Paths))
	v.Facts = &Facts{UnexplainedMisses: len(a.misses.Unexplained), HasUncheckedWork: hasUncheckedWork(h)}
	v.decide(h, a, &o)
	if !lacksRealTime(h) {
		v.describeHistory(s, a, log, &o)
	}
	v.Facts.HasInternalError = v.hasInternalError || v.hasPath(func(p *Verdict) bool { return p.hasInternalError })
	v.Facts.addEpisodes(v)
}

// describeHistory adds the outages, the failovers and the stories of divergences.
func (v *Verdict) describeHistory(s subject, a analysis, log *histories.Log, o *Options) {
	h, d := s.h, s.model
	v.measureOutages(h, Model{d}, s.findCutOffWrites(log, v, a))
	// Failovers and stories only explain the verdict, so a panic in them does not cost its levels.
	if panicText := safely(func() { v.setFailovers(h, d, s.state.timelineOf(h, Model{d}, o)) }); panicText != "" {
		v.reportInternalError("the failovers are not shown: " + panicText)
	}
	if d.valuesAreLeaders {
		v.warnOfDeposedController(h)
	}
	// v.Leaders has only the terms of the cluster's leaders, so any other term is of a single key.
	v.KeysHaveLeaders = len(h.Terms()) > len(v.Leaders)
	v.KeyNames = o.Names.Keys
	if len(a.lost.writes) > 0 {
		*s.state.losses = narrate.Losses{Writes: a.lost.writes, ByLog: a.lost.isByStore}
	}
	if panicText := safely(func() { v.addDivergenceStories(h, d, o, s.state) }); panicText != "" {
		v.reportInternalError("some divergences are not told: " + panicText)
	}
	v.Incident = v.IncidentBy(nil)
	v.warnOfUnknownNodes(h)
}
