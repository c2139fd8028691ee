package objects

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file judges objects other than registers, such as sets, counters and banks. If their history
// is not linearizable, it finds out which weaker levels hold. The main one is ordered lag: reads may
// be old, but one order of the changes explains them all. For example, after "add 1, add 2" to a set:
//
//	read {1}              ordered lag: the read is only old
//	read {1}, read {2}    violated: no order of the additions passes through both states
//	read {3}              violated: that state never existed

// judgeObject sets the answers for the levels below linearizability, after the linearizability search
// has run. It also checks the model's invariant, if there is one. An invariant is a rule that even an
// old read must obey: for example, the balances of a bank always add up to the same total.
func (j *judgement) judgeObject(ctx context.Context) {
	j.reason = j.linear.Reason
	for _, l := range verdicts.ObjectLevels {
		j.answers[l] = cmp.Or(j.answers[l], verdicts.Undecided)
	}
	if j.linear.Answer == linear.Violated {
		j.reason = fmt.Sprintf(NoOrderInRealTime+"; whether reads of the %s were only old is not decided", j.Spec.Model)
		if j.lagBudget.isLimited && j.HasReads() {
			j.reason += "; a higher ExplainSteps may decide it"
		}
		j.judgeOrderedLag(ctx)
	} else if j.linear.Answer == linear.Holds && !j.isLinearizable() && j.HasReads() {
		j.judgeOrderedLag(ctx)
	}
	if j.Model.HasStaleValues {
		j.stale = j.measureStalenessByValue()
	}
	if checkInvariant := j.invariant(); checkInvariant != nil {
		checkInvariant(ctx)
	}
	j.explainUndecidedLagOfSums(ctx)
	j.applyImplications()
}

// invariant returns the check of what must be true of every state of the model, however old, or nil.
func (j *judgement) invariant() func(context.Context) {
	switch j.Model.Object {
	case model.Set:
		return j.followSetElements
	case model.Bank:
		return j.findImpossibleBalances
	}
	return nil
}

// judgeOrderedLag decides whether lag explains a history that is not linearizable.
func (j *judgement) judgeOrderedLag(ctx context.Context) {
	if !j.HasReads() {
		// Lag only allows reads to be old. So a model without reads, such as a queue, violates ordered
		// lag as soon as it violates linearizability.
		//
		// The exception is a model with the flag HiddenReads. Some of its operations are listed as
		// changes, but may only read, and so may be old. For such a model, ordered lag is violated if an
		// operation saw a state that never existed, and is otherwise not decided here.
		if !j.Spec.Model.HiddenReads || j.recordInventedReads() {
			j.answers[verdicts.OrderedLag] = verdicts.Violated
		}
		return
	}
	j.answers[verdicts.OrderedLag] = verdicts.Violated // this stands if a read returned a state that never existed
	if !j.recordInventedReads() {
		// Search for one order of the changes that explains all reads. Reads after the given position
		// would have to be fresh. histories.Open is later than every position, so any read may be old.
		j.answers[verdicts.OrderedLag] = j.lagOfObjects(ctx, histories.Open)
	}
	// The final reads, which clients make after the system has settled, must also be fresh.
	j.checkFinalReads(ctx)
	if j.growth != nil { // sets and counters also have rules for the levels about sessions
		j.growth.judgeSessions(j)
	}
}

// recordInventedReads reports whether the linearizability search found an invented read, such as the
// read of {3} above. An invented read returns a state that never existed, so no lag can explain it.
// The function also records the read as an anomaly, if no other operation is needed to show that.
func (j *judgement) recordInventedReads() (found bool) {
	for _, f := range j.linear.Failures {
		found = found || f.Invented
		// f.Witness lists the operations that show the violation. The field Final is true if an exact
		// rule of the model chose these operations, and has nothing to do with final reads.
		isProvenByReadAlone := f.Final && len(f.Witness) == 1
		if f.Invented && isProvenByReadAlone {
			j.addFlaw(verdicts.KindPhantom, noSuchState, f.Witness[0])
		}
	}
	return found
}

const noSuchState = "no order of the changes so far passes through this state"

// objectFlaw is an anomaly that has been found but not yet put into words. ops are indexes into
// History.Operations, and the last of them shows the anomaly.
type objectFlaw struct {
	kind verdicts.Kind
	why  string
	ops  []int32
}

// addFlaw records an anomaly, and marks the levels that it breaks as violated, unless the user
// accepts its kind.
func (j *judgement) addFlaw(kind verdicts.Kind, why string, ops ...int32) {
	j.flaws = append(j.flaws, objectFlaw{kind, why, ops})
	for _, l := range verdicts.ObjectLevels {
		if j.answers[l] != verdicts.Violated && !j.Allows(kind) && kind.Breaks(l) {
			j.answers[l] = verdicts.Violated
		}
	}
}

// explainObjects counts the recorded flaws in v, and describes the first few of each kind as
// anomalies.
func (j *judgement) explainObjects(v *findings.Path) {
	x := &explain.Explainer{History: j.History, Faults: j.Faults, LostInvocations: j.State.LostInvocations}
	for _, f := range j.flaws {
		if v.AnomalyCounts[f.kind]++; v.AnomalyCounts[f.kind] <= explain.MaxAnomalies {
			i := f.ops[len(f.ops)-1]
			op := &j.History.Operations[i]
			shown, omittedNote := explain.ShortenProof(f.ops, i)
			v.Anomalies = append(v.Anomalies, verdicts.Anomaly{
				Kind: f.kind, Key: x.Key(op.Key), Node: j.History.Nodes[op.Node], Text: f.why + ": " + x.Text(i) + x.CauseClause(i, shown...) + omittedNote, Witness: x.Witness(shown...),
			})
		}
	}
}

// followSetElements is the invariant of sets. It finds duplicate elements, and acknowledged elements
// that the last read lacks.
//
// After "add 1; add 2; read {1}", the element 2 may be lost or only late, which package loss decides as
// for any other write. If the read began after the system had settled, the element cannot be merely
// late, and ordered lag is violated.
func (j *judgement) followSetElements(context.Context) {
	// s lists the reads that repeat an element, and the elements that appear to be lost.
	s := accountSet(j.view, &j.Spec)
	j.set = &s
	for _, read := range s.repeating {
		j.addFlaw(verdicts.KindDuplicateElements, "a read of a set returned an element twice", read)
	}
	final := recorded.FinalReads(j.History)
	isMissingAtEnd := slices.ContainsFunc(s.lost, func(e element) bool { return j.History.Operations[e.lastAbsent].Invoked > final })
	// A missing element is either lost or held back by a stuck node. The user may accept both.
	if isMissingAtEnd && !(j.Allows(verdicts.KindStuck) && j.Allows(verdicts.KindLost)) {
		j.answers[verdicts.OrderedLag] = verdicts.Violated
	}
	if !isMissingAtEnd && j.answers[verdicts.OrderedLag] == verdicts.Holds {
		s.countMissingAsLate()
	}
}

// findImpossibleBalances is the invariant of banks. It finds reads with a negative balance or a
// changed total, which no lag can explain. If there are none, it decides ordered lag.
func (j *judgement) findImpossibleBalances(ctx context.Context) {
	if j.linear.Answer == linear.Holds {
		return
	}
	for key, ops := range j.view.Keys {
		// The total must stay as in the initial balances. If none are given, the first read sets the
		// total. proof then has that read, so that an anomaly shows both totals.
		first, hasFirst := model.SummarizeBalances(j.History.Data.Unpack(j.Spec.Start(int32(key))))
		var proof []int32
		for _, i := range ops {
			op := &j.History.Operations[i]
			if op.F != histories.Read || op.Outcome != histories.Happened {
				continue
			}
			switch all, _ := model.SummarizeBalances(j.History.Data.Unpack(op.Result)); {
			case all.IsOverdrawn:
				j.addFlaw(verdicts.KindPhantom, "a balance is negative", i)
			case !hasFirst:
				first = all
				hasFirst = true
				proof = []int32{i}
			case all.Total != first.Total:
				j.addFlaw(verdicts.KindPhantom, fmt.Sprintf("the balances add up to %d, and at first to %d", all.Total, first.Total), append(slices.Clip(proof), i)...)
			}
		}
	}
	if j.linear.Answer == linear.Violated && j.answers[verdicts.OrderedLag] != verdicts.Violated {
		j.answers[verdicts.OrderedLag] = j.lagOfObjects(ctx, histories.Open)
	}
	j.checkFinalReads(ctx)
}

// NoOrderInRealTime begins the reason for a violation of linearizability that could not be
// classified as lag or divergence, unless stale reads show the violation.
const NoOrderInRealTime = "no order of the operations agrees with real time"
