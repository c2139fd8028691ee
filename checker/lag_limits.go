package checker

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/loss"
	"github.com/stalemate-io/stalemate/checker/internal/loss/missed"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// The level ordered lag has two parts: one order of the writes explains all reads, and every node catches up in the end.
// The check of a read path answers the first. This file lists what speaks against the second, which only the whole
// history shows. concludeLagLimits combines the two.

// lagLimit says why the nodes that serve a read path may never catch up. With a proof, ordered lag is violated on that
// path, and otherwise it is undecided.
type lagLimit struct {
	path  string
	why   verdicts.Note
	proof *Anomaly
}

// findLagLimits returns the limits on the selected paths, without the anomalies that are allowed. Those that may
// have a proof come first, since the first of equally bad limits gives the reason.
func findLagLimits(h *histories.History, found loss.Found, behind nodesBehind, o *Options) []lagLimit {
	all := slices.Concat(
		limitsByDualLeader(h, found.DualLeader, o),
		limitsByLossAtNextLeader(h, found.Misses.Lost, o),
		limitsBySplits(h, found.Misses.FindingsWith(missed.Split)),
		behind.lagLimits(),
	)
	return xslices.Filter(all, func(limit lagLimit) bool { return o.Selects(limit.path) })
}

// limitsByDualLeader returns a limit for every path if two leaders of one epoch acknowledged writes. Nothing orders the
// writes of such leaders, even if no read happens to show that.
func limitsByDualLeader(h *histories.History, dual *leaders.DualLeader, o *Options) []lagLimit {
	isAllowed := slices.Contains(o.Allowed, verdicts.KindDualLeader) || slices.Contains(o.Allowed, verdicts.KindConflict)
	if dual == nil || isAllowed {
		return nil
	}
	first, second := dual.Writes[0], dual.Writes[1]
	nodes := words.Nodes([]string{h.Nodes[first.Node], h.Nodes[second.Node]})
	why := verdicts.Note{Code: verdicts.CodeNotDecided, Text: fmt.Sprintf("%s both acknowledged writes as the leader%s in epoch %d", nodes, words.Prefixed(" of ", dual.Key), dual.Epoch)}
	var proof *Anomaly
	if dual.IsProven {
		x := &explain.Explainer{History: h}
		writes := xslices.ConvertAll(dual.Writes, func(write *histories.Operation) int32 { return recorded.IndexOf(h, write) })
		proof = &Anomaly{
			Kind: verdicts.KindDualLeader, Key: dual.Key, Node: h.Nodes[first.Node], Witness: x.Witness(writes...),
			Text: why.Text + ": " + strings.Join(xslices.ConvertAll(writes, x.Text), "; "),
		}
	} else {
		why.Text += ", and nothing shows that the first stepped down; to tell, record a new epoch for every election, or when each leader resigns"
	}
	return xslices.ConvertAll(h.Paths, func(path string) lagLimit { return lagLimit{path: path, why: why, proof: proof} })
}

// limitsByLossAtNextLeader returns a limit for each path whose reads prove that a leader went on without a
// write. Such a leader never catches up. Each path gets only its first proof.
func limitsByLossAtNextLeader(h *histories.History, lost []*missed.Entry, o *Options) (limits []lagLimit) {
	// Such a loss is one kind of fork, so a policy that allows forks allows it too.
	if slices.Contains(o.Allowed, verdicts.KindRolledBack) || slices.Contains(o.Allowed, verdicts.KindFork) {
		return nil
	}
	hasProof := map[int16]bool{}
	for _, e := range lost {
		isLostAtNextLeader := e.OwnWrite != nil
		if !isLostAtNextLeader || hasProof[e.Read.Path] {
			continue
		}
		hasProof[e.Read.Path] = true
		proof := proofOfRollback(h, e)
		why := verdicts.Note{Text: "the leader " + proof.Node + " went on without an acknowledged write"}
		limits = append(limits, lagLimit{path: h.Paths[e.Read.Path], why: why, proof: &proof})
	}
	return limits
}

// limitsBySplits returns a limit for each path on which two nodes seem to have gone separate ways. No allowance accepts
// that, since it is no anomaly: one order still explains the reads, so a split brain is only suspected.
func limitsBySplits(h *histories.History, splits []missed.Finding) []lagLimit {
	return xslices.ConvertAll(splits, func(split missed.Finding) lagLimit {
		why := verdicts.Note{Code: verdicts.CodeNotDecided, Text: split.Text + words.Prefixed("; ", split.Remedy)}
		return lagLimit{path: h.Paths[split.Entry.Read.Path], why: why}
	})
}
