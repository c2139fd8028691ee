package checker

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/loss"
	"github.com/stalemate-io/stalemate/checker/internal/loss/missed"
	"github.com/stalemate-io/stalemate/checker/internal/readpath"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file adds to a verdict what only the whole history shows, such as lost writes or a node that never caught up.
// It finds the facts first, and applies the user's requirements last:
//
//	history, model ─► package loss ─► loss.Found ─► decide(options) ─► the draft of the verdict
//
// Package loss receives no promise, so its facts do not depend on what is required. decide then leaves out the facts on
// paths that are not selected, and the anomalies that are allowed.
//
// Most facts concern the level ordered lag, which allows stale reads if one order explains them all and every node catches
// up in the end. To limit ordered lag on a read path (limitOrderedLag) means that the level no longer holds there: it is
// violated if there is a proof, and otherwise undecided.

// decide completes v, which has the levels of each path, from the facts about the whole history and the
// requirements in o. A fact changes a level, and not directly the answer to a promise. So a policy,
// which reads the levels, comes to the same answer as the promise does. The exception is a silent path: it has no
// levels, so decideSilentPaths lists it in Facts.UntestedPromises.
//
// The order of the steps matters, since later ones read what earlier ones have set. It is also the order of the warnings.
func (v *draft) decide(h *histories.History, d *catalog.Descriptor, a loss.Found, o *Options) {
	v.Facts = verdicts.Facts{UnexplainedMisses: len(a.Misses.Unexplained), HasUncheckedWork: hasUncheckedWork(h)}

	// 1. The facts that can violate ordered lag.
	v.decideDualLeader(h, a.DualLeader, o)
	v.decideLostAtNextLeader(h, a.Misses, o)

	// 2. Lost writes. addProvenLosses puts their count in front of the reason that step 1 has set. addLossDecision reads
	// that count, and whether the promise still holds.
	v.addProvenLosses(a.Proven)
	if !recorded.LacksRealTime(h) {
		v.addLossDecision(a.Evidence)
	}
	if a.WithConflicts != nil {
		v.Facts.LossWithConflicts = a.WithConflicts
	}

	// 3. The facts that violate no level, and at worst make an answer undecided. decideBehind reads the decision of
	// step 2.
	for _, split := range a.Misses.Splits {
		v.decideSplit(h, split, o)
	}
	v.decideBehind(h, a.Misses.Behind, o)
	v.addLastingLags(h, a.LastingLags, o)
	v.decideSilentPaths(h, readpath.ReadsOfSilentPaths(h, d), o)
	v.addProofOfLostAppend(h, a.Misses.Lost, o)
}

// decideDualLeader limits ordered lag on every path if two leaders of one epoch acknowledged writes. Nothing orders the
// writes of such leaders, even if no read happens to show that.
func (v *draft) decideDualLeader(h *histories.History, dual *leaders.DualLeader, o *Options) {
	isAllowed := slices.Contains(o.Allowed, verdicts.KindDualLeader) || slices.Contains(o.Allowed, verdicts.KindConflict)
	if dual == nil || isAllowed {
		return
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
	for _, path := range h.Paths {
		hasVerdict := len(v.paths) == 0 || v.paths[verdicts.PathName(path)] != nil
		if hasVerdict && o.Selects(path) {
			v.limitOrderedLag(path, why, proof)
		}
	}
}

// decideLostAtNextLeader limits ordered lag on the paths whose reads prove that a leader went on without a
// write. Such a leader never catches up. Each path gets only its first proof.
func (v *draft) decideLostAtNextLeader(h *histories.History, misses *missed.Account, o *Options) {
	// Such a loss is one kind of fork, so a policy that allows forks allows it too.
	if slices.Contains(o.Allowed, verdicts.KindRolledBack) || slices.Contains(o.Allowed, verdicts.KindFork) {
		return
	}
	hasProof := map[int16]bool{}
	for _, e := range misses.Lost {
		path := h.Paths[e.Read.Path]
		isLostAtNextLeader := e.OwnWrite != nil
		if !isLostAtNextLeader || hasProof[e.Read.Path] || !o.Selects(path) {
			continue
		}
		hasProof[e.Read.Path] = true
		proof := proofOfRollback(h, e)
		v.limitOrderedLag(path, verdicts.Note{Text: "the leader " + proof.Node + " went on without an acknowledged write"}, &proof)
	}
}

// decideSplit limits ordered lag, without a proof, if two nodes seem to have gone separate ways. missed.Split has an
// example.
//
// It does not consult o.Allowed. That lists kinds of anomalies, and a split is not an anomaly:
// one order still explains its reads, so a split brain is only suspected.
func (v *draft) decideSplit(h *histories.History, split missed.Split, o *Options) {
	write := split.First.Write()
	text := fmt.Sprintf("%s and %s both acknowledged writes from %s to %s, and neither returned any of the other's, which looks like a split brain",
		h.Nodes[write.Node], h.Nodes[split.First.Read.Node], words.MomentIn(h, write.Return, write.Completed), words.MomentIn(h, split.Last.Read.Return, split.Last.Read.Completed))
	if len(h.Terms()) == 0 {
		text += "; to tell, record which node leads"
	}
	if path := h.Paths[split.Last.Read.Path]; o.Selects(path) {
		v.limitOrderedLag(path, verdicts.Note{Code: verdicts.CodeNotDecided, Text: text}, nil)
	}
}

// decideBehind reports the nodes whose last read was stale, and that have no final read:
//
//	write 1 at n1; read nil at n2; the system settles; read 1 at n1
//
// Nothing shows that n2 caught up. If it also looks stuck, and other nodes did get final reads, the history
// does not show ordered lag. Many healthy histories have no final reads at all, and then get only a warning.
func (v *draft) decideBehind(h *histories.History, behind []missed.Behind, o *Options) {
	const text = "no final read shows whether %s caught up after %s"
	hasFinalReads := recorded.FinalReads(h) != histories.Open
	names, stuckByPath := namesOfNodesBehind(h, behind, o)
	v.LookStuck = slices.Compact(slices.Sorted(slices.Values(slices.Concat(stuckByPath...))))
	if hasFinalReads && len(v.LookStuck) > 0 {
		why := verdicts.Note{Code: verdicts.CodeNoFinalAnswer, Text: fmt.Sprintf(text, listSomeNodes(v.LookStuck), "being stale for seconds with no fault in force")}
		v.Warn(why.Code, why.Text)
		for path, stuck := range stuckByPath {
			if len(stuck) > 0 {
				v.limitOrderedLag(h.Paths[path], why, nil)
			}
		}
		return
	}
	// If other nodes got final reads, a node that is behind always gets a warning. Without final reads, a stale last
	// read is common. It then gets one only if the promise holds, and no loss is suspected or proven.
	lossStatus := v.JudgeLoss().Status
	holdsWithoutLoss := v.Kept == Holds && lossStatus != verdicts.LossSuspected && lossStatus != verdicts.LossProven
	if len(names) > 0 && (hasFinalReads || holdsWithoutLoss) {
		v.Warn(verdicts.CodeNoFinalReads, fmt.Sprintf(text, listSomeNodes(names), "a last read that was stale"))
	}
}

// addLastingLags records in v.Facts the nodes that had been behind for too long when the history ended. It changes no
// level, and leaves out the paths that are not selected. A lag without a read concerns the whole node, and is always kept.
func (v *draft) addLastingLags(h *histories.History, lags []loss.LastingLag, o *Options) {
	for _, lag := range lags {
		fact := verdicts.LastingLag{IsProven: lag.IsProven, LengthMS: words.MS(int64(lag.Length)), MayBeConflict: lag.MayBeConflict, Text: lag.Text}
		if lag.Read != nil {
			fact.Path = h.Paths[lag.Read.Path]
		}
		if lag.Read == nil || o.Selects(fact.Path) {
			v.Facts.LastingLags = append(v.Facts.LastingLags, fact)
		}
	}
}

// namesOfNodesBehind returns names such as "n2 on path local" for the nodes that are behind on the selected paths.
// stuckByPath is indexed like History.Paths. It has those names whose nodes look stuck, unless stuck nodes are allowed.
func namesOfNodesBehind(h *histories.History, behind []missed.Behind, o *Options) (names []string, stuckByPath [][]string) {
	stuckByPath = make([][]string, len(h.Paths))
	for _, b := range behind {
		path := h.Paths[b.Read.Path]
		if !o.Selects(path) {
			continue
		}
		name := cmp.Or(h.Nodes[b.Read.Node], "a client") + words.Prefixed(" on path ", path)
		names = append(names, name)
		if b.LooksStuck && !slices.Contains(o.Allowed, verdicts.KindStuck) {
			stuckByPath[b.Read.Path] = append(stuckByPath[b.Read.Path], name)
		}
	}
	return names, stuckByPath
}

// maxNodesInWarning is how many nodes a warning names.
const maxNodesInWarning = 6

// listSomeNodes lists the first few names in sorted order, and counts the rest.
func listSomeNodes(names []string) string {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if more := len(names) - maxNodesInWarning; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNodesInWarning], ", "), more)
	}
	return words.Nodes(names)
}
