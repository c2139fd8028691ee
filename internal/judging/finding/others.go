package finding

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// othersThan returns the worst finding on each topic that the main finding does not cover.
func othersThan(main Finding, all []Finding, r *policy.Ruling) (others []Finding) {
	told := map[topic]bool{main.topic(): true}
	told[topic{kind: StaleLeader}] = main.HasDeposedLeader()
	worst := main.Kind
	for _, f := range all {
		isCovered := told[f.topic()] || f.mayFollowFrom(worst) || f.repeats(&main)
		if isCovered && f.HasDeposedLeader() { // which may be all that is new about it
			f.Kind = StaleLeader
			isCovered = told[f.topic()]
		}
		isAllowedIsolation := f.Kind == Anomaly && proofKind(f).Breaks(verdicts.Serializable) && !r.Breaks(f.Path, proofKind(f))
		if isCovered || isAllowedIsolation || f.Kind < StaleLeader { // the table of paths has the lag
			continue
		}
		told[f.topic()] = true
		worst = max(worst, f.Kind)
		others = append(others, f)
	}
	return others
}

// mayFollowFrom reports whether a finding is likely to be another view of a worse one.
func (f *Finding) mayFollowFrom(worse Kind) bool {
	// A lost write also looks like a conflict or a split brain, because its version is given out again:
	//
	//	write a, version 7    acknowledged, and then lost
	//	write b, version 7
	isSplitBrain := f.Story() != nil && f.Story().Kind == divergence.SplitBrain
	if worse == Loss && (f.Kind > Divergence || isSplitBrain) {
		return true
	}
	// A divergence says something new only if it has a story or a name of its own.
	isUnnamedDivergence := f.topic() == topic{kind: Divergence}
	return worse >= Divergence && isUnnamedDivergence
}

// repeats reports whether a finding has only the same kind of proof as another, or is about one of its operations.
func (f *Finding) repeats(other *Finding) bool {
	if story := f.Story(); story != nil {
		return slices.ContainsFunc(story.Facts, func(fact divergence.Fact) bool { return other.isAbout(fact.Index, fact.Value) })
	}
	if f.Proof == nil || other.Proof == nil {
		return false
	}
	return f.Proof.Kind == other.Proof.Kind || (len(f.Proof.Witness) > 0 && other.isAbout(f.Proof.Witness[0].Index, f.Proof.Witness[0].Value))
}

// isAbout reports whether the story of a finding, or else its proof, has an operation. One operation may send several
// messages, so the value counts too.
func (f *Finding) isAbout(index int, value histories.Value) bool {
	if story := f.Story(); story != nil {
		return slices.ContainsFunc(story.Facts, func(fact divergence.Fact) bool { return fact.Index == index && fact.Value == value })
	}
	isThatOperation := func(op verdicts.Witness) bool { return op.Index == index && (op.Value == value || op.F == "txn") }
	return f.Proof != nil && slices.ContainsFunc(f.Proof.Witness, isThatOperation)
}

// A topic is what two findings have in common if one line can stand for both.
type topic struct {
	kind    Kind
	story   divergence.Kind
	anomaly verdicts.Kind
}

func (f *Finding) topic() topic {
	switch {
	case f.Kind == Loss, f.Kind == StaleLeader, f.Kind == Conflict:
	case f.Story() != nil:
		return topic{kind: f.Kind, story: f.Story().Kind}
	case f.Proof != nil && (f.Kind != Divergence || isOfTransactionsOrMessages(f.Proof.Kind)):
		return topic{kind: f.Kind, anomaly: f.Proof.Kind}
	}
	return topic{kind: f.Kind}
}
