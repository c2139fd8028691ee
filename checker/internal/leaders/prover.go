package leaders

import (
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A history rarely shows exactly when each node was the leader. So a statement such as "n1 had given up
// the lead when it served this read" may be true only under an assumption, such as "a leader that was
// killed comes back as a follower". The user is told which assumptions an answer rests on. This file has
// the rules for combining such statements, and for choosing the one that assumes least.
//
// The set of assumptions under which a statement is true is called its proof. It is a bit set, so p|q
// proves that two statements are both true. The proof NoAssumptions means that the statement is a fact.

// unproven is the proof of a statement that nothing shows. It acts as an assumption that every history
// contradicts, so p|unproven is unproven too.
const unproven verdicts.Assumptions = 1 << 15

// prover decides which proofs are acceptable for one history, and which of two proofs is better.
type prover struct {
	// contradicted has the assumptions to which the history has a counterexample. No answer may use
	// them.
	contradicted verdicts.Assumptions
	// guaranteed has the assumptions that the history declares to be true of its system. An answer may
	// use them without naming them.
	guaranteed verdicts.Assumptions
}

func newProver(h *histories.History, contradicted verdicts.Assumptions) prover {
	return prover{contradicted: contradicted | unproven, guaranteed: verdicts.AssumptionsNamed(h.Guarantees())}
}

// withoutAssumedRoles returns a prover that accepts the assumptions about an old leader's new role only if the history
// declares them. Real systems break them: Redis restarts as primary, and nodes that share their storage are up to date in
// any role.
func (p prover) withoutAssumedRoles() prover {
	p.contradicted |= p.withoutGuaranteed(verdicts.AssumeReturnsFollowing | verdicts.AssumeUpToDateFollows | verdicts.AssumeAnswerOrder)
	return p
}

// accepts reports whether an answer may rest on a proof, because the history contradicts none of the
// proof's assumptions.
func (p prover) accepts(proof verdicts.Assumptions) bool { return proof&p.contradicted == 0 }

// withoutGuaranteed returns the assumptions of a proof that an answer has to name to the user.
func (p prover) withoutGuaranteed(proof verdicts.Assumptions) verdicts.Assumptions {
	return proof &^ p.guaranteed
}

// isBetter reports whether the proof a is accepted, and b either is not or has to name more
// assumptions.
func (p prover) isBetter(a, b verdicts.Assumptions) bool {
	return p.accepts(a) && (!p.accepts(b) || verdicts.Fewer(p.withoutGuaranteed(a), p.withoutGuaranteed(b)))
}

// choose returns the better of two proofs of the same statement. If they are equally good it returns
// a, except that a fact always wins, even over a proof whose assumptions are all guaranteed.
func (p prover) choose(a, b verdicts.Assumptions) verdicts.Assumptions {
	if b == verdicts.NoAssumptions || p.isBetter(b, a) {
		return b
	}
	return a
}

// contradictIf stops accepting an assumption if there is a counterexample to it.
func (p *prover) contradictIf(hasCounterexample bool, assumption verdicts.Assumptions) {
	if hasCounterexample {
		p.contradicted |= assumption
	}
}

// provenIf returns a proof if a condition is true, and otherwise unproven.
func provenIf(condition bool, proof verdicts.Assumptions) verdicts.Assumptions {
	if condition {
		return proof
	}
	return unproven
}

// isProven reports whether anything supports a statement. Unlike prover.accepts, it does not ask
// whether the history contradicts the assumptions of the proof.
func isProven(proof verdicts.Assumptions) bool { return proof&unproven == 0 }
