package leaders

import "github.com/stalemate-io/stalemate/internal/verdicts"

// A change is something that happens at most once, at an instant that is not known exactly. There
// are two kinds: a node gives up the leader's role, or a leader is replaced. Each piece of evidence
// says either that the change had not happened yet at some instant, or that it was done by then.
// For example, these events bound the instant at which n1 gave up its role:
//
//	n1 claims       not yet, as a fact
//	n1 is killed    done, assuming that a killed leader comes back as a follower
//	n1 resigns      done, as a fact
//
// A change keeps the tightest bounds separately for each set of assumptions. The history may later
// turn out to contradict an assumption, and the bounds that do not need it must then still be there.
type change struct{ notYet, done []bound }

// bound is a lower or an upper bound on the instant of a change.
type bound struct {
	at instant
	// proof is the set of assumptions under which the bound holds. The constant NoAssumptions is the empty set.
	proof verdicts.Assumptions
	// evidence is set only for a lower bound on giving up the role.
	evidence verdicts.Evidence
}

func (c *change) addNotYet(b bound) { c.notYet = tightenBounds(c.notYet, b, later) }

func (c *change) addDone(at instant, proof verdicts.Assumptions) {
	c.done = tightenBounds(c.done, bound{at: at, proof: proof}, earlier)
}

// tightenBounds adds a bound to a list. If the list has a bound with the same proof and evidence,
// only the tighter of the two is kept.
func tightenBounds(bounds []bound, b bound, tighter func(a, b instant) instant) []bound {
	for i := range bounds {
		if old := &bounds[i]; old.proof == b.proof && old.evidence == b.evidence {
			old.at = tighter(old.at, b.at)
			return bounds
		}
	}
	return append(bounds, b)
}

// doneUnder returns the upper bound that has exactly the given proof, or endOfTime if there is none.
func (c *change) doneUnder(proof verdicts.Assumptions) instant {
	for _, b := range c.done {
		if b.proof == proof {
			return b.at
		}
	}
	return endOfTime
}

// lastNotYet returns the latest of the lower bounds, whatever it assumes, or startOfTime if there is
// none.
func (c *change) lastNotYet() instant {
	last := startOfTime
	for _, b := range c.notYet {
		last = later(last, b.at)
	}
	return last
}

// proveNotYet returns a set of assumptions under which a change had not happened at an instant, and the
// evidence for that. If several bounds show it, p.choose picks the best set. If none does, the result is
// the constant unproven.
func (p prover) proveNotYet(c *change, at instant) (proof verdicts.Assumptions, evidence verdicts.Evidence) {
	proof = unproven
	for _, b := range c.notYet {
		coversInstant := !b.at.before(at)
		if coversInstant && p.choose(proof, b.proof) != proof {
			proof = b.proof
			evidence = b.evidence
		}
	}
	return proof, evidence
}

// proveDone returns the best set of assumptions under which a change had happened at an instant, or
// unproven.
func (p prover) proveDone(c *change, at instant) verdicts.Assumptions {
	proof := unproven
	for _, b := range c.done {
		if !at.before(b.at) {
			proof = p.choose(proof, b.proof)
		}
	}
	return proof
}
