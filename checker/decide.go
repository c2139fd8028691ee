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

// A check finds the facts first, and applies requirements last:
//
//	history, model, initial values ─► analyze ─► analysis ─► decide(requirements) ─► Verdict
//
// analyze receives no promise, so the same history has the same losses and stuck nodes whatever is required of it.

// analysis has the facts about a whole history. Nothing in it is shortened.
type analysis struct {
	loss.Found
	// silentReads counts, for each of History.Paths on which no read succeeded, the reads that were tried.
	silentReads []int
	// doubts say why the history shows less than it seems to, whatever is required.
	doubts []verdicts.Note
}

func analyze(h *histories.History, d *catalog.Descriptor, losses loss.Found) analysis {
	a := analysis{Found: losses, silentReads: readpath.ReadsOfSilentPaths(h, d)}
	if recorded.LacksRealTime(h) { // the doubts compare the times of operations
		return a
	}
	if !recorded.Settled(h) {
		a.doubts = append(a.doubts, verdicts.Note{Code: verdicts.CodeUnsettled, Text: "the system had not settled before the final reads"})
	}
	// In the model Leadership, clients read from every node at the end. A node that does not answer then
	// may hide a wrong state.
	if final := recorded.FinalReads(h); final != histories.Open && d.ValuesAreLeaders {
		for _, why := range readpath.NodesWithoutFinalAnswer(h, final) {
			a.doubts = append(a.doubts, verdicts.Note{Code: verdicts.CodeNoFinalAnswer, Text: why})
		}
	}
	return a
}

// decide completes v, which has the levels of each path, from the analysis of the whole history and the
// requirements in o. A fact changes a level, and never directly the answer to a promise. So a policy,
// which reads the levels, comes to the same answer as the promise does.
func (v *draft) decide(h *histories.History, a analysis, o *Options) {
	v.Facts = verdicts.Facts{UnexplainedMisses: len(a.Misses.Unexplained), HasUncheckedWork: hasUncheckedWork(h)}
	v.decideDualLeader(h, a.DualLeader, o)
	v.decideLostAtNextLeader(h, a.Misses, o)
	v.addProvenLosses(a.Proven)
	if !recorded.LacksRealTime(h) {
		v.addLossDecision(a.Evidence)
	}
	if a.WithConflicts != nil {
		v.Facts.LossWithConflicts = a.WithConflicts
	}
	for _, split := range a.Misses.Splits {
		v.decideSplit(h, split, o)
	}
	v.decideBehind(h, a.Misses.Behind, o)
	v.addLastingLags(h, a.LastingLags, o)
	v.decideSilentPaths(h, a.silentReads, o)
	for _, doubt := range a.doubts {
		v.Doubt(doubt.Code, doubt.Text)
	}
}

// decideDualLeader limits ordered lag on every path if two leaders of one epoch acknowledged writes. Nothing orders the
// writes of such leaders, even if no read happens to show that.
func (v *draft) decideDualLeader(h *histories.History, dual *leaders.DualLeader, o *Options) {
	if dual == nil || slices.Contains(o.Allowed, verdicts.KindDualLeader) || slices.Contains(o.Allowed, verdicts.KindConflict) {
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

// addLastingLags keeps the lags on the paths that are checked. A lag without a read is of the whole node.
func (v *draft) addLastingLags(h *histories.History, lags []loss.LastingLag, o *Options) {
	for _, lag := range lags {
		kept := verdicts.LastingLag{IsProven: lag.IsProven, LengthMS: words.MS(int64(lag.Length)), MayBeConflict: lag.MayBeConflict, Text: lag.Text}
		if lag.Read != nil {
			kept.Path = h.Paths[lag.Read.Path]
		}
		if lag.Read == nil || o.Selects(kept.Path) {
			v.Facts.LastingLags = append(v.Facts.LastingLags, kept)
		}
	}
}

// decideLostAtNextLeader breaks ordered lag on the paths whose reads prove that a leader went on without a
// write. Such a leader never catches up.
func (v *draft) decideLostAtNextLeader(h *histories.History, misses *missed.Account, o *Options) {
	// Such a loss is one kind of fork, so a policy that allows forks allows it too.
	if slices.Contains(o.Allowed, verdicts.KindRolledBack) || slices.Contains(o.Allowed, verdicts.KindFork) {
		return
	}
	x := &explain.Explainer{History: h}
	isBroken := map[int16]bool{}
	for _, e := range misses.Lost {
		path := h.Paths[e.Read.Path]
		if e.OwnWrite == nil || isBroken[e.Read.Path] || !o.Selects(path) {
			continue
		}
		isBroken[e.Read.Path] = true
		write := recorded.IndexOf(h, e.Lost[0])
		own := recorded.IndexOf(h, e.OwnWrite)
		read := recorded.IndexOf(h, e.Read)
		proof := Anomaly{
			Kind: verdicts.KindRolledBack, Key: x.Key(e.Read.Key), Node: h.Nodes[e.Read.Node], Witness: x.Witness(write, own, read),
			Text: fmt.Sprintf("%s; the next leader acknowledged a write of its own in event %d, and afterwards still lacked it: %s", x.Text(write), e.OwnWrite.Completed, x.Text(read)),
		}
		v.limitOrderedLag(path, verdicts.Note{Text: "the leader " + proof.Node + " went on without an acknowledged write"}, &proof)
	}
}

// decideSplit withholds ordered lag if two nodes seem to have gone separate ways.
func (v *draft) decideSplit(h *histories.History, split missed.Split, o *Options) {
	write := split.First.Write()
	text := fmt.Sprintf("%s and %s both acknowledged writes from %s to %s, and neither returned any of the other's, which looks like a split brain",
		h.Nodes[write.Node], h.Nodes[split.First.Read.Node], words.Moment(write.Return, write.Completed), words.Moment(split.Last.Read.Return, split.Last.Read.Completed))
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
	var names []string
	stuckByPath := make([][]string, len(h.Paths))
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
	// Without final reads, a stale last read is common. It is worth a warning only in a pass that has no other.
	loss := v.JudgeLoss().Status
	isQuietPass := v.Kept == Holds && loss != verdicts.LossSuspected && loss != verdicts.LossProven
	if len(names) > 0 && (hasFinalReads || isQuietPass) {
		v.Warn(verdicts.CodeNoFinalReads, fmt.Sprintf(text, listSomeNodes(names), "a last read that was stale"))
	}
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
