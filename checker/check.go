package checker

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/loss"
	"github.com/stalemate-io/stalemate/checker/internal/narrate"
	"github.com/stalemate-io/stalemate/checker/internal/ownlog"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/readpath"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// "Not linearizable" is true both of a replica that lags by a millisecond and of two leaders that contradict each other.
// So a check goes on after that answer. It asks whether one order of the writes still explains all reads, and then which
// node was wrong when. Each read path is checked alone first, since one lagging path would otherwise hide all others.

// ErrNothingChecked is returned for a history without any operation that the checks could
// examine. A check that examined nothing is not a pass.
var ErrNothingChecked = prepare.ErrNothingChecked

// Check returns what a history shows. It returns an error, and no verdict, if the options are invalid, or if the history has
// nothing to check or an operation that the model does not have. When ctx is done, it stops searching, and what is not
// decided by then is Undecided. It does not change the history, so it may be called several times at once.
//
// The verdict says whether the promised level held. For a pass or a failure, which also considers lost writes and
// whether the history could have failed, use [github.com/stalemate-io/stalemate.Check].
func Check(ctx context.Context, h *histories.History, o Options) (*Verdict, error) {
	v, err := checkWithoutLog(ctx, h, o)
	if err != nil {
		return nil, err
	}
	return withDoubtsInKept(v), nil
}

func checkWithoutLog(ctx context.Context, h *histories.History, o Options) (*Verdict, error) {
	if h.Instances() != nil {
		v, err := checkElection(h, o)
		if err != nil {
			return nil, err
		}
		v.doubtMissingEvidence(h)
		return v.verdict(), nil
	}
	if len(h.Operations) == 0 && len(h.Groups()) == 0 && len(h.RoleReports()) > 0 {
		return nil, errNoInstances
	}
	return checkUsable(ctx, h, nil, o)
}

// checkUsable checks a history without the results and times that cannot be used. If there are any, it cannot pass.
func checkUsable(ctx context.Context, h *histories.History, log *histories.Log, o Options) (*Verdict, error) {
	usable, why := prepare.WithoutUnusable(h, &o)
	if why == "" {
		return checkInSteps(ctx, h, log, o)
	}
	usable.Notes = append(slices.Clip(h.Notes), verdicts.Note{Code: histories.CodeUnusableRecord, Text: why})
	v, err := checkInSteps(ctx, usable, log, o)
	if errors.Is(err, ErrNothingChecked) {
		return nil, errors.New(why) // no result fits, so the model or a field is probably the wrong one
	}
	return v, err
}

// checkInSteps has the steps of a check, in their order. log is the system's own log, or nil.
func checkInSteps(ctx context.Context, h *histories.History, log *histories.Log, o Options) (*Verdict, error) {
	ctx, cancel := withTimeLimit(ctx, o)
	defer cancel()
	if err := leaders.ErrIfRoleIsAmbiguous(h); err != nil {
		return nil, err
	}
	asRecorded := h.Fork()             // the verifier must not see what the checks infer
	h = WithInferredTerms(h, o).Fork() // so that all steps share what is derived from its faults
	if o.Names.RegistersAreLogs {
		h.MessageKeys = explain.MessageKeys(h)
	}
	state := prepare.NewState(h)
	if log == nil {
		log = ownlog.LastLists(h)
		state.HasOnlyLastLists = log != nil
	}
	state.HasLog = log != nil

	// 1. Check the levels of each read path, as the clients saw it.
	v, err := checkSeen(ctx, h, o, state)
	if err != nil {
		return nil, err
	}
	checked := v.takeCheckedReads()

	// 2. Compare the history with the system's own log, and check it again with the outcomes found there.
	lost := narrate.Losses{ByLog: state.HasLog}
	if log != nil {
		log = ownlog.WithKeyTypesOf(h, log)
		if v, lost.Writes, err = checkAgainstLog(ctx, v, h, log, o, state); err != nil {
			return nil, err
		}
	}
	v.takeCheckedReads() // the later steps are about the history as the clients saw it
	if v.logged != nil {
		v.logged.takeCheckedReads()
	}
	v.warnOfChangedType(h, &o)

	// 3. Find the facts about the whole history, such as lost writes and stuck nodes.
	d := modelOf(h, v, o)
	finder := loss.NewFinder(h, d, &o, state)
	orders, replay, refusal := checked.replayKeys(h, finder)
	staleInReplay := sync.OnceValue(func() []bool { return markStaleReads(h, replay) })
	orderFacts := v.orderFacts(h.Paths)
	facts := analyze(h, d, finder.Find(ctx, orderFacts, loss.Checked{Orders: orders, Stale: checked.stale, IsKeyLinearizable: checked.isKeyLinearizable}, log))
	if rest := withoutAllowedLosses(h, d, &o, slices.Concat(lost.Writes, facts.Proven.Writes)); rest != nil {
		rest.Faults = asRecorded.Faults
		return checkInSteps(ctx, rest, log, o) // which may prove further losses
	}

	// 4. Apply the requirements to these facts.
	v.decide(h, facts, &o)

	// 5. Describe outages, failovers and divergences.
	if !recorded.LacksRealTime(h) {
		if len(facts.Proven.Writes) > 0 {
			lost = narrate.Losses{Writes: facts.Proven.Writes, ByLog: facts.Proven.IsByStore}
		}
		lost.AtNextLeader = lossesAtNextLeader(facts.Misses)
		v.measureOutages(h, d, finder.FindCutOffWrites(log, v.reportedLosses(), facts.Found))
		stale := leaders.KnownStaleness{IsStaleInOrder: v.confirmedStaleReads(h, staleInReplay), OnlyInOrder: checked.staleOnlyInOrder(replay)}
		v.describeHistory(ctx, h, d, &o, state, lost, stale)
	}
	v.completeFacts()
	if state.HasOnlyLastLists {
		v.concludeLastLists(&o)
	}

	// 6. Have the verifier confirm what could give a pass.
	if state.HasOnlyLastLists { // the checks have inferred this log
		log = nil
	}
	parts := partFinder{
		h: h, asRecorded: asRecorded, log: log, options: &o, state: state, checked: checked.pathCertificate, isPathLinearizable: orderFacts.IsPathLinearizable,
	}
	certificate := lossCertificate{
		replay: replay, refusal: refusal, log: log, restsOnLog: facts.Evidence.RestsOnLog, checked: checked.pathCertificate,
		findPart: func() *verify.Replay { return parts.find(ctx) },
	}
	if !recorded.LacksRealTime(h) {
		v.addClaimsOfPaths(checked.claims)
		v.verifyLosses(asRecorded, certificate, &o)
		v.verifyOutages(asRecorded, d)
		v.verifyLeaders(asRecorded, h, d, &o, state, staleInReplay)
	}

	// 7. Ask whether the history could have failed, and whether all of it was checked.
	v.Facts.NothingTested = v.whyNothingTested(h, d, &o, state)
	v.doubtUnansweredFinalReads(h, d)
	v.doubtMissingEvidence(h)
	return v.verdict(), nil
}

// checkSeen judges what clients saw, without any log.
func checkSeen(ctx context.Context, h *histories.History, o Options, state prepare.State) (*draft, error) {
	v, err := checkOnce(ctx, h, &o, state)
	if err != nil {
		return nil, err
	}
	if recorded.LacksRealTime(h) {
		v = v.withoutRealTime(h)
		v.warnOfUnwritten(h, o)
	} else {
		gatherEpisodes(h, v)
		v.addHints(ctx, h, o, state)
	}
	return v, nil
}

// checkOnce judges a history with exactly the given options.
func checkOnce(ctx context.Context, h *histories.History, o *Options, state prepare.State) (*draft, error) {
	c, err := prepare.NewInput(h, o, state)
	if err != nil {
		return nil, err
	}
	judge := judgeAsWhole
	if c.Model.Subject == verdicts.OfObjects {
		judge = checkObjects
	}
	v, err := judge(ctx, c)
	if err == nil {
		return finishVerdict(c, v)
	}
	mayUseFallback := c.Model.Fallback != nil && o.Model == Model{} && !c.History.Data.HasStepVersions()
	if mayUseFallback && !errors.Is(err, ErrNothingChecked) {
		// If a value was written twice, a search has to find out which write each read saw.
		withFallback := *o
		withFallback.Model = c.Model.Fallback.AsModel()
		if v, err := checkOnce(ctx, c.History, &withFallback, state); v != nil || errors.Is(err, ErrNothingChecked) {
			return v, err
		}
	}
	return nil, err
}

// finishVerdict completes the verdict of any model.
func finishVerdict(c *prepare.Input, v *draft) (*draft, error) {
	if err := reportIgnoredInput(c, v); err != nil {
		return nil, err
	}
	warnOfMissingClientsAndNodes(c, v)
	if len(v.paths) == 0 {
		v.ReadPaths = readpath.Answered(c)
	}
	return v, nil
}

// describeHistory adds the failovers, the stories of divergences and the dead ends. lost has the writes that are known to be lost.
func (v *draft) describeHistory(ctx context.Context, h *histories.History, d *catalog.Descriptor, o *Options, state prepare.State, lost narrate.Losses, stale leaders.KnownStaleness) {
	// Failovers and stories only explain the verdict, so a panic in them does not cost its levels.
	if panicText := findings.Safely(func() { v.setFailovers(h, d, state.TimelineOf(h, d, o), stale) }); panicText != "" {
		v.reportInternalError("the failovers are not shown: " + panicText)
	}
	if d.ValuesAreLeaders {
		v.warnOfDeposedController(h)
	}
	// v.Leaders has only the terms of the cluster's leaders, so any other term is of a single key.
	v.KeysHaveLeaders = len(h.Terms()) > len(v.Leaders)
	v.KeyNames = o.Names.Keys
	for key := range h.MessageKeys {
		v.MessageKeys = append(v.MessageKeys, h.KeyLabel(h.Keys[key]))
	}
	slices.Sort(v.MessageKeys)
	if panicText := findings.Safely(func() { v.addDivergenceStories(h, d, o, state, lost) }); panicText != "" {
		v.reportInternalError("some divergences are not told: " + panicText)
	}
	// A user's model may panic on a result that no operation had, which is no bug of ours.
	if panicText := findings.Safely(func() { v.addDeadEnds(ctx, h, d, o) }); panicText != "" && !d.IsUserDefined {
		v.reportInternalError("the longest valid order is not shown: " + panicText)
	}
	v.Incident = v.IncidentBy(nil)
	v.warnOfUnknownNodes(h)
}
