package checker

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/incident"
)

// This file chooses the proof that a report shows for an episode, which is a period in which one
// node served wrong reads. An episode may have thousands of them, and one anomaly stands for all.

// proofOf returns an anomaly that has one of the wrong reads of the episode p, or nil.
//
// It prefers a contradictory read, which is a read that lag cannot explain. If v.Anomalies has no
// anomaly with such a read yet, proofOf builds one and adds it. Otherwise it uses the stalest read.
func (x *explainer) proofOf(p *incident.Period, v *Verdict) *Anomaly {
	// A Witness is one operation of a proof, and is identified by the position of its invocation.
	isOfEpisode := func(w Witness) bool {
		return slices.ContainsFunc(p.Contradictory, func(read int32) bool { return int(x.h.Operations[read].Invoked) == w.Index })
	}
	for _, a := range v.Anomalies {
		if a.Kind.Divergent() && slices.ContainsFunc(a.Witness, isOfEpisode) {
			return &a
		}
	}
	if x.contradiction != nil && len(p.Contradictory) > 0 {
		if a := x.contradiction(p.Contradictory[0]); a != nil {
			// List the anomaly, because a run looks for the causes only of listed anomalies.
			v.Anomalies = append(v.Anomalies, *a)
			slices.SortStableFunc(v.Anomalies, func(a, b Anomaly) int { return a.Kind.Graver(b.Kind) })
			return a
		}
	}
	s := p.Stalest
	switch {
	case p.StaleReads == 0:
		return nil
	case x.order != nil: // the order of the writes is known, which allows a fuller description
		return new(x.stale(&s, KindStale))
	}
	read := &x.h.Operations[s.Op]
	return &Anomaly{
		Kind: KindStale, Key: x.key(read.Key), Node: x.h.Nodes[read.Node], Witness: x.witness(s.Op, s.Missed),
		Text: fmt.Sprintf("%s, missed what was known from the %s", x.text(s.Op), x.text(s.Missed)),
	}
}

// contradictionOf returns the anomaly that makes a read of a register contradictory, or nil. It
// looks for a flaw in the order of the writes that ends with this read, and then for a proof that
// the read was still stale after the system had settled.
func (j *judgement) contradictionOf(x *explainer, read int32) *Anomaly {
	for i := range j.order.Flaws {
		if f := &j.order.Flaws[i]; slices.Contains(incident.LastRead(j.h, f.Ops), read) {
			return new(x.flaw(f, j.kindOf(f)))
		}
	}
	for i := range j.stuck {
		if s := &j.stuck[i]; s.Op == read {
			return new(x.stale(&s.StaleRead, KindStuck, s.Proof...))
		}
	}
	return nil
}
