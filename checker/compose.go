package checker

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// findings combines the results of the checks.
func (j *judgement) findings(ctx context.Context, promise Level) findings {
	reason := ""
	if promise == Eventual {
		reason = j.judgeEventual()
	}
	v := newEvidence(j.model.name, promise, Engine(j.linear.Engine))
	v.Levels = j.answers
	v.ConfirmedBy = Engine(j.linear.ConfirmedBy)
	v.Measured = j.stale.Measured
	v.StaleReads = len(j.stale.Stale)
	v.MayHide = j.mayHideOtherKinds()
	v.BoundUndecided = j.bound() == Undecided
	j.count(v)
	v.measure(j.stale.Stale)
	v.LowerBounds = v.StaleReads > 0 && !(j.stale.Exact && j.stale.Measured)
	if most, _ := summary(j.stale.StaleInFoundOrder); most != v.StalenessMS {
		v.StalenessMostMS = &most
	}
	if j.stale.Measured {
		v.Nodes, v.Keys = byNode(j.view, j.stale.Stale), byKey(j.view, j.stale.Stale)
		v.Convergence = convergence(j.h, j.faults, j.stale.Stale)
	}
	if j.set != nil {
		v.Elements = &j.set.Elements
	}
	x := &explainer{h: j.h, faults: j.faults, order: j.order, index: j.pathIndex, gone: j.state.lostInvocations}
	x.wrong = sync.OnceValue(func() []incident.WrongRead { return j.cluster().WrongReads(j.staleReads(), j.contradictoryReads()) })
	if j.order != nil {
		x.contradiction = func(read int32) *Anomaly { return j.contradictionOf(x, read) }
	}
	if failed := safely(func() { j.explain(v, x) }); failed != "" {
		v.reportInternalError("some anomalies are not shown: " + failed)
	}
	limited := j.linear.Answer == linear.Undecided
	if promise.IsAboutSessions() {
		reason, limited = j.addCausalLevels(ctx, v, j.decideCausal, j.applyImplications)
	} else if j.lacksClientOrder {
		reason = cmp.Or(reason, j.addSequentialOrder(ctx, v))
	}
	j.setEpisodes(v, x)
	j.warn(v)
	describe := func(v *Verdict) string { return cmp.Or(reason, j.sentence(v)) }
	return findings{evidence: v, describe: describe, bound: j.bound(), hitSearchLimit: limited, hasNoClients: !j.clients.IsShown}
}

// staleReads returns those that episodes tell of.
func (j *judgement) staleReads() []order.StaleRead {
	// This is hasAllStaleReads, before there is a verdict.
	splitsVersions := func(f order.Flaw) bool { return mayShowTwoBranches(Kind(f.Kind)) }
	hasOneBranch := j.answers[OrderedLag] != Violated || (j.order != nil && !slices.ContainsFunc(j.order.Flaws, splitsVersions))
	isMeasured := j.answers[Linearizable] == Holds || (j.stale.Measured && hasOneBranch)
	if isMeasured && j.readPath == order.EveryPath {
		return j.stale.Stale
	}
	return j.withStaleAtOldLeaders(j.stale.Stale, j.readPath, isMeasured)
}

// safely runs a step that a verdict does not depend on: a bug in an explanation or a
// proof must not cost the answer. It returns what went wrong, if anything.
func safely(do func()) (failed string) {
	defer func() {
		if bug := recover(); bug != nil {
			failed = fmt.Sprintf("internal error: %v; please report this history", bug)
		}
	}()
	do()
	return ""
}

// count fills in how much was checked.
func (j *judgement) count(v *Verdict) {
	for _, op := range j.view.Operations {
		switch {
		case op.Outcome == histories.Failed, op.F == histories.Read && op.Outcome != histories.Happened:
			continue
		case op.F == histories.Read:
			v.Reads++
		case op.Outcome == histories.Unknown:
			v.Unknown++
		}
		v.Operations++
	}
}

// bound returns whether the reads stayed within the limit on staleness, or "" if there is none.
func (j *judgement) bound() Answer {
	switch {
	case j.options.MaxStaleness <= 0:
		return ""
	case len(j.tooStale) > 0:
		return Violated
	case j.fitsBound:
		return Holds
	case !j.stale.Measured || j.stale.NoOrder != "" || j.boundOpen != "":
		return Undecided
	}
	return Holds
}

// maxAnomalies is how many anomalies of one kind a verdict shows.
const maxAnomalies = 3

// explain adds the anomalies, the most serious first.
func (j *judgement) explain(v *Verdict, x *explainer) {
	// show adds a kind with its total count, and describes some of the anomalies that are
	// available.
	show := func(kind Kind, count, atHand int, describe func(int) Anomaly) {
		if count == 0 {
			return
		}
		v.AnomalyCounts[kind] = count
		for i := range min(atHand, maxAnomalies) {
			v.Anomalies = append(v.Anomalies, describe(i))
		}
	}
	if j.order != nil {
		for _, kind := range []Kind{KindConflict, KindDualLeader, KindPhantom, KindFork, KindRegress} {
			var flaws []order.Flaw
			for _, f := range j.order.Flaws {
				if j.kindOf(&f) == kind {
					flaws = append(flaws, f)
				}
			}
			show(kind, len(flaws), len(flaws), func(i int) Anomaly { return x.flaw(&flaws[i], kind) })
		}
		show(KindStuck, len(j.stuck), len(j.stuck), func(i int) Anomaly { return x.stale(&j.stuck[i].StaleRead, KindStuck, j.stuck[i].Proof...) })
	}
	j.explainObjects(v)
	worst := worstByNode(j.h, j.tooStale)
	show(KindTooStale, len(j.tooStale), len(worst), func(i int) Anomaly { return x.stale(&worst[i], KindTooStale) })
	for _, l := range sessionGuarantees {
		var flaws []order.SessionFlaw
		for _, f := range j.sessions.Flaws {
			if Level(f.Level) == l {
				flaws = append(flaws, f)
			}
		}
		show(Kind(l), len(flaws), len(flaws), func(i int) Anomaly { return x.session(&flaws[i]) })
	}
	worst = worstByNode(j.h, j.stale.Stale)
	show(KindStale, len(j.stale.Stale), len(worst), func(i int) Anomaly { return x.stale(&worst[i], KindStale) })
	failures := j.linear.Failures
	atHand := len(failures)
	if len(v.Anomalies) > 0 {
		atHand = min(atHand, 1) // the order check's finding is more informative
	}
	show(KindNotLinearizable, len(failures), atHand, func(i int) Anomaly { return x.linear(&failures[i]) })
	if j.set != nil {
		show(KindLost, len(j.set.lost), len(j.set.lost), func(i int) Anomaly { return x.lost(j.set.lost[i]) })
	}
}

// kindOf returns the kind of a flaw in the order of writes.
func (c *check) kindOf(f *order.Flaw) Kind {
	if kind := Kind(f.Kind); kind != KindConflict || !c.namesLeaders(f.Ops) || !c.hasVersionWithTwoValues(f.Ops) {
		return kind
	}
	return KindDualLeader
}

// hasVersionWithTwoValues reports whether two of some operations on a key disagree about one version. Other conflicts,
// such as epochs that fall, show no two leaders.
func (c *check) hasVersionWithTwoValues(ops []int32) bool {
	values := map[int64]histories.Datum{}
	for _, i := range ops {
		op := &c.h.Operations[i]
		if value, isTaken := values[op.Version]; isTaken && value != order.WroteOrSaw(op) {
			return true
		}
		if op.Version != histories.UnknownVersion {
			values[op.Version] = order.WroteOrSaw(op)
		}
	}
	return false
}

// namesLeaders reports whether some operations are on a key whose values are leaders.
func (c *check) namesLeaders(ops []int32) bool {
	if !c.model.valuesAreLeaders || len(ops) == 0 {
		return c.model.valuesAreLeaders
	}
	return c.scopes().NamesLeaders(&c.h.Operations[ops[0]])
}

// worstByNode returns the read of each node that lagged most, the worst first.
func worstByNode(h *histories.History, stale []order.StaleRead) []order.StaleRead {
	worst := make(map[int32]order.StaleRead)
	for _, s := range stale {
		id := int32(h.Operations[s.Op].Node)
		if w, ok := worst[id]; !ok || s.Lag > w.Lag || s.Lag == w.Lag && s.Behind > w.Behind {
			worst[id] = s
		}
	}
	var out []order.StaleRead
	for _, id := range slices.Sorted(maps.Keys(worst)) {
		out = append(out, worst[id])
	}
	slices.SortStableFunc(out, func(a, b order.StaleRead) int { return cmp.Compare(b.Lag, a.Lag) })
	return out
}

// warn adds what a reader of the numbers has to know.
func (j *judgement) warn(v *Verdict) {
	if !j.stale.Measured && j.stale.Reason != "" {
		v.Warn(CodeNotMeasured, "staleness not measured on every key: "+j.stale.Reason)
	}
	if j.stale.Unplaced != "" {
		v.Warn(CodeNotMeasured, "staleness not measured of every read: "+j.stale.Unplaced)
	}
	if j.stale.Measured && !j.stale.Exact && !j.unclassified() { // which has its own warning on the order
		v.Warn(CodeOpenOrder, cmp.Or(j.stale.NoOrder, j.openOrder())+"; the real lags and numbers of versions may be higher")
	}
	if j.boundOpen != "" {
		v.Warn(CodeBoundUndecided, "the bound on staleness is not decided: "+j.boundOpen)
	}
	if j.lacksClientOrder && v.Levels[OrderedLag] != Violated && !v.Promise.IsAboutSessions() {
		v.Warn(CodeClientsOverlap, clientsOverlapText)
	}
	if v.Reads == v.Operations {
		v.Warn(CodeNoWrite, "the history has no write, so nothing could be stale")
	}
	if late := j.lateWrite(); late != "" {
		v.Warn(CodeLateWrite, late)
	}
	if j.order != nil && j.order.Skew != nil && v.Levels[OrderedLag] != Violated {
		v.Warn(CodeSkew, j.describeSkew(j.order.Skew))
	}
}

// openOrder reports that the writes may have several orders, and why.
func (j *judgement) openOrder() string {
	if j.versions {
		return "the order of some writes is open, as not every acknowledged write has a version"
	}
	return "the order of some writes is open, as there are no versions"
}

// sentence explains the verdict in one sentence.
func (j *judgement) sentence(v *Verdict) string {
	switch v.Verdict {
	case ClassLinearizable:
		if !j.spec.Model.Register || v.Reads == 0 {
			return "one order of all operations agrees with real time and with what each returned"
		}
		return "every read saw the newest acknowledged write"
	case ClassOrderedLag:
		return lagSentence(v)
	case ClassDivergent:
		reason := "no single order explains what was observed"
		if why := j.divergence(v); why != model.ViolationOrder {
			reason += ": " + why
		}
		return reason
	}
	reason := cmp.Or(j.reason, "what was observed does not decide it")
	if j.unclassified() {
		told := cmp.Or(describeWorstStaleEpisode(v), noOrderInRealTime)
		if v.Kept == Undecided { // the promise depends on it, and not on the node that lagged most
			if len(v.Episodes) > 1 && v.Episodes[0].Kind == EpisodeLag {
				told = were(v.StaleReads, "read") + " stale"
			}
			return told + undecidedClassSuffix + ": " + reason
		}
		v.Warn(CodeOpenClass, reason)
		if v.Kept == Holds {
			return told + undecidedClassSuffix
		}
		return told
	}
	if j.answers[OrderedLag] == Holds {
		return "one order explains all reads, and whether it is linearizable too is not decided: " + reason
	}
	return reason
}

// unclassified reports whether registers are not linearizable, and may either lag or diverge.
func (j *judgement) unclassified() bool {
	return j.spec.Model.Register && j.answers[Linearizable] == Violated && j.answers[OrderedLag] == Undecided
}

// lagSentence describes how stale the reads were.
func lagSentence(v *Verdict) string {
	lag := ""
	if v.StalenessMS.Max > 0 {
		bound := " by at most"
		if v.LowerBounds {
			bound = ", the worst by at least"
		}
		lag = fmt.Sprintf("%s %s and %s", bound, words.Milliseconds(int64(v.StalenessMS.Max*1e6)), english.Count(int(v.VersionsBehind.Max), "version"))
	}
	if v.StaleReads == 0 {
		return "not linearizable, but one order explains all reads"
	}
	return fmt.Sprintf("%d of %s stale%s, but one order explains all reads", v.StaleReads, english.Count(v.Reads, "read"), lag)
}

// divergence describes the anomaly that a divergent verdict rests on.
func (j *judgement) divergence(v *Verdict) string {
	for _, a := range v.Anomalies {
		if a.Kind.Divergent() {
			title := a.Kind.Title()
			return fmt.Sprintf("%s%s (%s)", strings.ToLower(title[:1]), title[1:], a.Kind)
		}
	}
	if len(j.linear.Failures) > 0 {
		return j.linear.Failures[0].Kind
	}
	return "a weaker level is broken"
}

// worst returns the verdict over several paths, with the sums of their numbers.
func (c *check) worst(paths map[string]*Verdict) *Verdict {
	names := slices.Sorted(maps.Keys(paths))
	out := newEvidence(c.model.name, "", "")
	out.Measured = true
	out.Paths = paths
	out.Within = within(c.h)
	out.warnOfHistory(c.h)
	engines := map[linear.Engine]bool{}
	for _, name := range names {
		p := paths[name]
		if name == Together { // its reads are those of the others
			out.StaleReads, out.Untimed = max(out.StaleReads, p.StaleReads), max(out.Untimed, p.Untimed)
		} else {
			out.Reads += p.Reads
			out.StaleReads += p.StaleReads
			out.Untimed += p.Untimed
		}
		out.Unknown = max(out.Unknown, p.Unknown)
		out.Operations = max(out.Operations, p.Operations-p.Reads)
		out.LowerBounds = out.LowerBounds || p.LowerBounds
		out.Measured = out.Measured && p.Measured
		out.StalenessMS.widen(p.StalenessMS)
		out.VersionsBehind.widen(p.VersionsBehind)
		out.ConfirmedBy = cmp.Or(out.ConfirmedBy, p.ConfirmedBy)
		if p.Engine != "" {
			engines[linear.Engine(p.Engine)] = true
		}
	}
	if slices.ContainsFunc(names, func(name string) bool {
		return paths[name].Levels[Linearizable] == Violated && paths[name].ConfirmedBy == ""
	}) {
		out.ConfirmedBy = ""
	}
	out.Operations += out.Reads
	out.Engine = Engine(linear.Joined(engines))
	out.concludePaths()
	return out
}
