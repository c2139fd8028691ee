package checker

import (
	"context"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/isolation"
	"github.com/stalemate-io/stalemate/histories"
)

// Objects other than registers have no order of writes that reads could be compared with.
// If they are not linearizable, this file finds out which weaker levels hold.

// judgeObject judges such objects. For sets it reports the fate of each element too.
func (j *judgement) judgeObject(ctx context.Context) {
	j.reason = j.linear.Reason
	for _, l := range objectLevels {
		if j.answers[l] == "" {
			j.answers[l] = Undecided
		}
	}
	if j.linear.Answer == linear.Violated {
		j.reason = fmt.Sprintf(noOrderInRealTime+"; whether reads of the %s were only old is not decided", j.spec.Model)
		switch {
		case j.hasReads():
			j.answers[OrderedLag] = Violated
			if !j.recordInventedReads() {
				j.answers[OrderedLag] = j.lagOfObjects(ctx, histories.Open)
			}
			j.checkFinalReads(ctx)
			if j.model.growth != nil {
				j.model.growth.judgeSessions(j)
			}
		case !j.spec.Model.HiddenReads:
			j.answers[OrderedLag] = Violated // all operations are updates, so none may be old
		case j.recordInventedReads():
			j.answers[OrderedLag] = Violated
		}
	}
	if j.model.hasStaleValues {
		j.measureStalenessByValue(ctx)
	}
	if j.model.invariant != nil {
		j.model.invariant(j, ctx)
	}
	j.applyImplications()
}

// recordInventedReads records the reads that the rules of the model found to be more than old, and
// reports whether there are any.
func (j *judgement) recordInventedReads() (some bool) {
	for _, f := range j.linear.Failures {
		some = some || f.Invented
		if f.Invented && f.Final && len(f.Witness) == 1 {
			j.addFlaw(KindPhantom, noSuchState, f.Witness[0])
		}
	}
	return some
}

const noSuchState = "no order of the changes so far passes through this state"

// hasReads reports whether the model has operations that change nothing.
func (c *check) hasReads() bool { return slices.Contains(c.spec.Actions(c.h)[:], model.ActRead) }

// objectFlaw is an anomaly of such an object. The last of its operations shows it.
type objectFlaw struct {
	kind Kind
	why  string
	ops  []int32
}

// addFlaw records an anomaly and the levels that it breaks.
func (j *judgement) addFlaw(kind Kind, why string, ops ...int32) {
	j.flaws = append(j.flaws, objectFlaw{kind, why, ops})
	for _, l := range objectLevels {
		if j.answers[l] != Violated && !j.allows(kind) && kind.Breaks(l) {
			j.answers[l] = Violated
		}
	}
}

// explainObjects adds the anomalies that flaw recorded.
func (j *judgement) explainObjects(v *Verdict) {
	x := &explainer{h: j.h, faults: j.faults, gone: j.state.lostInvocations}
	for _, f := range j.flaws {
		if v.AnomalyCounts[f.kind]++; v.AnomalyCounts[f.kind] <= maxAnomalies {
			i := f.ops[len(f.ops)-1]
			op := &j.h.Operations[i]
			shown, others := shortenProof(f.ops, i)
			v.Anomalies = append(v.Anomalies, Anomaly{
				Kind: f.kind, Key: x.key(op.Key), Node: j.h.Nodes[op.Node], Text: f.why + ": " + x.text(i) + x.causeClause(i, shown...) + others, Witness: x.witness(shown...),
			})
		}
	}
}

// followSetElements follows the elements of sets. No level holds while one of them is missing.
func (j *judgement) followSetElements(context.Context) {
	s := accountSet(j.view, &j.spec)
	j.set = &s
	for _, read := range s.repeating {
		j.addFlaw(Kind(isolation.DuplicateElements), "a read of a set returned an element twice", read)
	}
	if len(s.lost) == 0 || (j.allows(KindStuck) && j.allows(KindLost)) {
		return
	}
	final := recorded.FinalReads(j.h)
	if slices.ContainsFunc(s.lost, func(e element) bool { return j.h.Operations[e.lastAbsent].Invoked > final }) {
		j.answers[OrderedLag] = Violated
	}
	for l, a := range j.answers {
		if a == Holds && l != None {
			j.answers[l] = Undecided
			j.reason = were(len(s.lost), "element") + " missing in the last read, lost or only late; record the event final-reads, and read again after it"
		}
	}
}

// findImpossibleBalances finds reads of balances that a bank never had, however old they are.
func (j *judgement) findImpossibleBalances(ctx context.Context) {
	if j.linear.Answer == linear.Holds {
		return
	}
	for key, ops := range j.view.Keys {
		first, known := model.Balances(j.h.Data.Unpack(j.spec.Start(int32(key))))
		var proof []int32
		for _, i := range ops {
			op := &j.h.Operations[i]
			if op.F != histories.Read || op.Outcome != histories.Happened {
				continue
			}
			switch all, _ := model.Balances(j.h.Data.Unpack(op.Result)); {
			case model.Overdrawn(all):
				j.addFlaw(KindPhantom, "a balance is negative", i)
			case !known:
				first = all
				known = true
				proof = []int32{i}
			case model.Total(all) != model.Total(first):
				j.addFlaw(KindPhantom, fmt.Sprintf("the balances add up to %d, and at first to %d", model.Total(all), model.Total(first)), append(slices.Clip(proof), i)...)
			}
		}
	}
	j.checkFinalReads(ctx)
}
