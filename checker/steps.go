package checker

import (
	"context"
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
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file has the steps of checkInSteps. Each takes the results of the earlier ones, and returns its own:
//
//	newCheckInput ─► checkReads ─► findLosses ─► assembleVerdict

// checkInput is what all steps of a check are about.
type checkInput struct {
	// history has the terms of leaders that can be inferred. The verifier must not see these, and gets asRecorded.
	history, asRecorded *histories.History
	// log is the system's own log, or nil. If state.HasOnlyLastLists is set, the final reads of lists stand in for it.
	log     *histories.Log
	options *Options
	state   prepare.State
}

func newCheckInput(asRecorded *histories.History, log *histories.Log, o Options) checkInput {
	h := WithInferredTerms(asRecorded, o).Fork() // so that all steps share what is derived from its faults
	if o.Names.RegistersAreLogs {
		h.MessageKeys = explain.MessageKeys(h)
	}
	state := prepare.NewState(h)
	if log == nil {
		log = ownlog.LastLists(h)
		state.HasOnlyLastLists = log != nil
	}
	if log != nil {
		state.HasLog = true
		log = ownlog.WithKeyTypesOf(h, log)
	}
	return checkInput{history: h, asRecorded: asRecorded.Fork(), log: log, options: &o, state: state}
}

// readResults is what the reads of each path show.
type readResults struct {
	levels *draft
	model  *catalog.Descriptor
	// checked is about the history as the clients saw it, even if there is a log.
	checked checkedReads
	// lostByLog has the acknowledged writes that the system's own log lacks, as indexes into History.Operations.
	lostByLog []int32
}

// checkReads checks the levels of each read path as the clients saw it, and then with the outcomes in the system's log.
func checkReads(ctx context.Context, in checkInput) (readResults, error) {
	levels, checked, err := checkSeen(ctx, in.history, *in.options, in.state)
	var lost []int32
	if err == nil && in.log != nil {
		levels, lost, err = checkAgainstLog(ctx, levels, in.history, in.log, *in.options, in.state)
	}
	if err != nil {
		return readResults{}, err
	}
	levels.warnOfChangedType(in.history, in.options)
	return readResults{levels: levels, model: modelOf(in.history, levels, *in.options), checked: checked, lostByLog: lost}, nil
}

// lossResults is what only the whole history shows, such as lost writes and stuck nodes.
type lossResults struct {
	loss.Found
	finder loss.Finder
	order  loss.OrderFacts
	// replay is the verifier's replay of an order of all operations. It is nil if there is no such order, or if the
	// verifier has refused it for the reason refusal.
	replay  *verify.Replay
	refusal error
	// staleInReplay returns the result of markStaleReads.
	staleInReplay func() []bool
}

func findLosses(ctx context.Context, in checkInput, reads readResults) lossResults {
	finder := loss.NewFinder(in.history, reads.model, in.options, in.state)
	orders, replay, refusal := reads.checked.replayKeys(in.history, finder)
	order := reads.levels.orderFacts(in.history.Paths)
	checked := loss.Checked{Orders: orders, Stale: reads.checked.stale, IsKeyLinearizable: reads.checked.isKeyLinearizable}
	return lossResults{
		Found: finder.Find(ctx, order, checked, in.log), finder: finder, order: order, replay: replay, refusal: refusal,
		staleInReplay: sync.OnceValue(func() []bool { return markStaleReads(in.history, replay) }),
	}
}

// assembleVerdict completes the levels of the reads with the other facts, their descriptions and the doubts.
func assembleVerdict(ctx context.Context, in checkInput, reads readResults, losses lossResults) *Verdict {
	h, d := in.history, reads.model
	v := reads.levels
	v.decide(h, d, losses.Found, in.options)

	hasRealTime := !recorded.LacksRealTime(h)
	var outages measuredOutages
	if hasRealTime {
		outages = measureOutages(h, d, losses.finder.FindCutOffWrites(in.log, v.reportedLosses(), losses.Found))
		v.Outages = outages.all
		v.LongestOutage = outages.longest
		stale := leaders.KnownStaleness{IsStaleInOrder: v.confirmedStaleReads(h, losses.staleInReplay), OnlyInOrder: reads.checked.staleOnlyInOrder(losses.replay)}
		v.describeHistory(ctx, h, d, in.options, in.state, lossesToDescribe(in, reads, losses), stale)
	}
	v.completeFacts()
	if in.state.HasOnlyLastLists {
		v.concludeLastLists(in.options)
	}
	if hasRealTime {
		v.verifyClaims(ctx, in, reads, losses)
	}
	v.Facts.NothingTested = v.whyNothingTested(h, d, in.options, in.state)
	v.addDoubts(slices.Concat(doubtsAboutEnd(h, d), outages.doubts, v.missingEvidence(h)))
	isDetectedMutex := d == catalog.Mutex && in.options.Model == Model{}
	if isDetectedMutex && v.Levels[Linearizable] == Holds {
		v.addDoubts(doubtsAboutHolders(h))
	}
	return v.verdict()
}

// lossesToDescribe returns the writes that are known to be lost. A proof from the history comes before the log's.
func lossesToDescribe(in checkInput, reads readResults, losses lossResults) narrate.Losses {
	atNextLeader := lossesAtNextLeader(losses.Misses)
	if proven := losses.Proven; len(proven.Writes) > 0 {
		return narrate.Losses{Writes: proven.Writes, ByLog: proven.IsByStore, AtNextLeader: atNextLeader}
	}
	return narrate.Losses{Writes: reads.lostByLog, ByLog: in.state.HasLog, AtNextLeader: atNextLeader}
}

// verifyClaims has the verifier confirm what could give a pass.
func (v *draft) verifyClaims(ctx context.Context, in checkInput, reads readResults, losses lossResults) {
	log := in.log
	if in.state.HasOnlyLastLists { // the checks have inferred this log
		log = nil
	}
	parts := partFinder{
		h: in.history, asRecorded: in.asRecorded, log: log, options: in.options, state: in.state,
		checked: reads.checked.pathCertificate, isPathLinearizable: losses.order.IsPathLinearizable,
	}
	certificate := lossCertificate{
		replay: losses.replay, refusal: losses.refusal, log: log, restsOnLog: losses.Evidence.RestsOnLog, checked: reads.checked.pathCertificate,
		findPart: func() *verify.Replay { return parts.find(ctx) },
	}
	v.addClaimsOfPaths(reads.checked.claims)
	v.verifyLosses(in.asRecorded, certificate, in.options)
	v.verifyOutages(in.asRecorded, reads.model)
	v.verifyLeaders(in.asRecorded, in.history, reads.model, in.options, in.state, losses.staleInReplay)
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
