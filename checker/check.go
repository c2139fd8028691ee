package checker

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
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

// objects judges a history in which every key is a separate object.
func (c *check) objects(ctx context.Context) (*Verdict, error) {
	if len(c.options.Paths) > 0 {
		c = c.only(c.selected(), false)
	}
	if err := validateOperations(c.h, &c.spec, c.options.Model != Model{}); err != nil {
		return nil, err
	}
	v, err := c.withoutIgnored(ctx)
	if err == nil && v.Levels[Linearizable] != Violated {
		err = c.errIfNothingChecked()
	}
	return v, err
}

// withoutIgnored judges a history without the operations that its model ignores. If it is not
// certain which these are, a violation counts only if the most lenient choice has one too.
func (c *check) withoutIgnored(ctx context.Context) (*Verdict, error) {
	ignored, whole := c.spec.Model.Ignored, c.h
	if ignored == nil {
		return c.objectPaths(ctx)
	}
	strict := ignored(whole, &c.spec, false)
	c.h = without(whole, strict)
	v, err := c.objectPaths(ctx)
	if err != nil || v.Levels[Linearizable] != Violated {
		return v, err
	}
	lenient := ignored(whole, &c.spec, true)
	if slices.Equal(strict, lenient) {
		return v, nil
	}
	c.h = without(whole, lenient)
	if v, err = c.objectPaths(ctx); err == nil && v.Levels[Linearizable] == Holds {
		v.Doubt(CodeNotDecided, "cannot tell whether the operations of unknown outcome explain all that was repeated")
	}
	return v, err
}

// objectPaths judges each read path of a history of objects, and all of them together.
func (c *check) objectPaths(ctx context.Context) (*Verdict, error) {
	if len(c.options.Paths) > 0 {
		return c.path(ctx, order.EveryPath, c.promiseOfAll())
	}
	h := c.h
	paths := readPaths(h)
	if many := c.checksPathsOnlyTogether(paths); len(paths) < 2 || many {
		promise := c.promiseOfAll()
		if len(paths) > 0 {
			promise = c.promise(h.Paths[paths[0]])
		}
		v, err := c.path(ctx, order.EveryPath, promise)
		if err == nil {
			v.warnOfHistory(h)
		}
		if many {
			v.warnOfManyPaths(paths)
		}
		return v, err
	}
	all, err := c.judgeEachPath(ctx, paths, c.path)
	if err != nil {
		return nil, err
	}
	whole, err := c.together(ctx, paths, all)
	if err != nil {
		return nil, err
	}
	if whole != nil {
		all[Together] = whole
	}
	return c.worst(all), nil
}

// pathName returns the name of a path in a verdict; reads without a path get a name too.
func pathName(path string) string {
	if path == "" {
		return "unnamed"
	}
	return path
}

// check is one history being judged.
type check struct {
	h        *histories.History
	model    *descriptor
	spec     model.Spec
	options  *Options
	state    checkState
	faults   []recorded.Fault
	scopes   func() *leaders.Scopes
	timeline func() *leaders.Timeline
	// clients is about the whole history. Its indexes do not fit a part.
	clients recorded.ClientOrder
	// versions reports whether the system returned any.
	versions bool
	// withIgnoredVersions has the versions that withDeletesAsWrites took out of h. It is nil if there are none.
	withIgnoredVersions *histories.History
	// partial is set if the reads of some paths are left out of transactions.
	partial bool
}

// promise returns the level that reads over a path must satisfy.
func (c *check) promise(path string) Level {
	if l, ok := c.options.Promises[path]; ok && l != "" {
		return l
	}
	if c.options.Promise == "" && c.model.subject == OfMessages {
		return ExactlyOnce
	}
	return cmp.Or(c.options.Promise, Linearizable)
}

// path judges the reads of one read path.
func (c *check) path(ctx context.Context, path int16, promise Level) (*Verdict, error) {
	if len(c.options.Allowed) > 0 {
		return c.checkPathWithoutAllowedAnomalies(ctx, path, promise)
	}
	j, err := c.judge(ctx, path)
	if err != nil {
		return nil, err
	}
	return conclude(j.findings(ctx, promise)), nil
}

// judge runs all checks on one read path.
func (c *check) judge(ctx context.Context, path int16) (*judgement, error) {
	v := order.NewView(c.h, path)
	j := &judgement{check: c, view: &v, readPath: path, pathIndex: onPath(c.index(), path), answers: map[Level]Answer{None: Holds}}
	var found sync.WaitGroup
	if c.spec.Model.Register && c.versions {
		// The order of versions is needed whatever the search finds, so both run at once.
		found.Go(func() { j.findOrder(ctx) })
	}
	if overlap := len(c.clients.Overlaps) > 0; !overlap || !j.searchInClientOrder(ctx) {
		j.lacksClientOrder = overlap
		j.linear = linear.Check(ctx, c.h, v.Keys, c.searched(), c.searchOptions())
	}
	found.Wait()
	if j.linear.Err != nil {
		return nil, j.linear.Err
	}
	j.answers[Linearizable] = Answer(j.linear.Answer)
	if c.spec.Model.Register {
		j.judgeRegister(ctx)
	} else {
		j.judgeObject(ctx)
	}
	if j.lacksClientOrder {
		j.addClientOrderViolations(ctx)
	}
	j.abridgeProofs(ctx)
	return j, nil
}

// searched returns the specification for the linearizability search. A versioned register
// is searched by its values alone, where the fast engine may apply; the order check then
// verifies that reads and writes agree with their versions, and the versions with real
// time. An engine that was requested by name gets the whole model.
func (c *check) searched() model.Spec {
	s := c.spec
	if c.options.Engine == "" || c.options.Engine == EngineAuto {
		s.Model = cmp.Or(s.Model.ByValue, s.Model)
	}
	return s
}

// judgement collects the results of all checks on one path.
type judgement struct {
	*check
	view      *order.View
	readPath  int16
	pathIndex *written.Index
	linear    linear.Result
	answers   map[Level]Answer
	reason    string // why something is undecided
	// lacksClientOrder is set if the search has taken some operations of one client for concurrent.
	lacksClientOrder bool
	// valuesFitTurns is set if searchInClientOrder has succeeded.
	valuesFitTurns bool

	order    *order.Result
	stale    order.Staleness
	sessions order.Sessions
	set      *setResult
	flaws    []objectFlaw
	stuck    []order.Stuck
	tooStale []order.StaleRead
	// fitsBound is set if a search has shown that no read was too stale.
	fitsBound bool
	boundOpen string // why it is not known whether a read was too stale
}

// judgeRegister runs the checks on the order of writes. A linearizable history satisfies
// every weaker level and has no stale read, so these checks are skipped, unless there are
// versions, which must agree too.
func (j *judgement) judgeRegister(ctx context.Context) {
	if j.linear.Answer == linear.Holds && !j.versions && !j.lacksClientOrder {
		for _, l := range objectLevels {
			j.answers[l] = Holds
		}
		j.stale = order.Staleness{Measured: true, Exact: true}
		return
	}
	if j.order == nil {
		j.findOrder(ctx)
	}
	found := false
	for _, f := range j.linear.Failures {
		found = j.order.MeasureByValue(j.pathIndex, f.Key) || found
	}
	if found {
		j.stale = order.MeasureStaleness(j.order)
	}
	j.answers[OrderedLag] = Answer(j.order.Answer)
	for l, a := range j.sessions.Answers {
		j.answers[Level(l)] = Answer(a)
	}
	j.findStuck(ctx)
	j.findTooStale()
	j.byVersions(ctx)
	j.searchWithinBound(ctx)
	j.byRevisions()
	if j.linear.Answer == linear.Undecided {
		j.reason = j.linear.Reason
	}
	if j.order.Answer == linear.Undecided {
		j.reason = strings.TrimPrefix(j.reason+"; "+j.order.Reason, "; ")
	}
	j.applyImplications()
}

// findOrder looks for one order of all writes, and derives what follows from it.
func (j *judgement) findOrder(ctx context.Context) {
	j.order = order.FindContext(ctx, j.view, &j.spec, recorded.FinalReads(j.h))
	j.stale = order.MeasureStaleness(j.order)
	j.sessions = order.CheckSessions(j.order)
}

// byVersions adds the evidence of versions to that of values for linearizability. If
// versions give the order of all states of a key, the key is linearizable iff that order
// breaks no rule and leaves no read stale. If some versions are missing, a search looks
// for an order that agrees with values and versions.
func (j *judgement) byVersions(ctx context.Context) {
	keys := j.linear.Outcomes
	open := make([][]int32, len(keys))
	some := false
	for key := range keys {
		switch answer, versioned := j.order.ByVersions(int32(key)); {
		case !versioned || keys[key].Answer() == linear.Violated:
		case answer == linear.Undecided:
			open[key], some = j.view.Keys[key], true
		case answer == linear.Violated:
			j.answers[Linearizable] = Violated
		case keys[key].Answer() == linear.Undecided:
			keys[key].HoldsBy(linear.EngineVersions)
		}
	}
	if some {
		o := j.searchOptions()
		if o.Engine == linear.EngineFast {
			o.Engine = linear.EngineAuto // zones do not use versions
		}
		found := linear.Check(ctx, j.h, open, j.withVersions(), o).Outcomes
		for key := range keys {
			if open[key] != nil {
				keys[key] = found[key]
			}
		}
	}
	j.linear = linear.Summarize(keys)
	if j.answers[Linearizable] != Violated {
		j.answers[Linearizable] = Answer(j.linear.Answer)
	}
}

// byRevisions finds a write that has a lower revision than one of another key, which had ended before it began.
func (j *judgement) byRevisions() {
	if !j.h.Revisions {
		return
	}
	var writes []int32
	for i, op := range j.view.Operations {
		if op.F != histories.Read && op.Outcome == histories.Happened && op.Version != histories.UnknownVersion {
			writes = append(writes, i)
		}
	}
	ops := j.h.Operations
	slices.SortStableFunc(writes, func(a, b int32) int { return cmp.Compare(ops[a].Version, ops[b].Version) })
	lastInvoked := noOp
	for _, i := range writes {
		if lastInvoked != noOp && ops[i].Precedes(&ops[lastInvoked]) && ops[i].Key != ops[lastInvoked].Key {
			j.addFlaw(KindConflict, "the revisions order two writes against real time", i, lastInvoked)
			return
		}
		lastInvoked = max(lastInvoked, i)
	}
}

// withVersions returns the specification of a register that is searched by both versions
// and values.
func (c *check) withVersions() model.Spec {
	s := c.spec
	s.Model = cmp.Or(s.Model.WithVersions, s.Model)
	return s
}

// searchOptions returns the limits of a search.
func (c *check) searchOptions() linear.Options {
	return linear.Options{Engine: linear.Engine(c.options.Engine), Timeout: c.options.Timeout, Memory: int64(c.options.MemoryMB) << 20}
}

func (j *judgement) findTooStale() {
	if j.options.MaxStaleness <= 0 {
		return
	}
	for _, s := range j.stale.Stale {
		if s.Lag > j.options.MaxStaleness.Nanoseconds() {
			j.tooStale = append(j.tooStale, s)
		}
	}
	if len(j.tooStale) > 0 || j.stale.NoOrder != "" {
		return
	}
	for _, s := range j.stale.StaleInFoundOrder {
		switch {
		case s.Lag < 0:
			j.boundOpen = "a stale read has no time, so nothing shows how stale it was"
		case s.Lag > j.options.MaxStaleness.Nanoseconds():
			j.boundOpen = cmp.Or(j.boundOpen, "in some orders of the writes a read was too stale")
		}
	}
}
