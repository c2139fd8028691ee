package checker

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker/internal/loss/missed"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// nodesBehind has the nodes whose last read on a selected path was stale, and that have no final read:
//
//	write 1 at n1; read nil at n2; the system settles; read 1 at n1
//
// Nothing shows that n2 caught up. If it also looks stuck, and other nodes did get final reads, the history
// does not show ordered lag. Many healthy histories have no final reads at all, and then get only a warning.
type nodesBehind struct {
	// names has sorted names such as "n2 on path local". stuck has those whose nodes look stuck, unless that is allowed.
	names, stuck  []string
	stuckPaths    []string
	hasFinalReads bool
}

func findNodesBehind(h *histories.History, behind []missed.Behind, o *Options) nodesBehind {
	found := nodesBehind{hasFinalReads: recorded.FinalReads(h) != histories.Open}
	for _, b := range behind {
		path := h.Paths[b.Read.Path]
		if !o.Selects(path) {
			continue
		}
		name := cmp.Or(h.Nodes[b.Read.Node], "a client") + words.Prefixed(" on path ", path)
		found.names = append(found.names, name)
		if b.LooksStuck && !slices.Contains(o.Allowed, verdicts.KindStuck) {
			found.stuck = append(found.stuck, name)
			found.stuckPaths = xslices.AppendNew(found.stuckPaths, path)
		}
	}
	found.names = slices.Compact(slices.Sorted(slices.Values(found.names)))
	found.stuck = slices.Compact(slices.Sorted(slices.Values(found.stuck)))
	return found
}

const noFinalReadText = "no final read shows whether %s caught up after %s"

// lagLimits returns a limit for each path with a node that looks stuck, if other nodes got final reads.
func (b nodesBehind) lagLimits() []lagLimit {
	if !b.hasFinalReads {
		return nil
	}
	return xslices.ConvertAll(b.stuckPaths, func(path string) lagLimit { return lagLimit{path: path, why: b.noteOnStuck()} })
}

func (b nodesBehind) noteOnStuck() verdicts.Note {
	text := fmt.Sprintf(noFinalReadText, listSomeNodes(b.stuck), "being stale for seconds with no fault in force")
	return verdicts.Note{Code: verdicts.CodeNoFinalAnswer, Text: text}
}

// addNodesBehind lists the nodes that look stuck, and adds the warning about them or the others.
func (v *draft) addNodesBehind(b nodesBehind) {
	v.LookStuck = b.stuck
	// If other nodes got final reads, a node that is behind always gets a warning. Without final reads, a stale last
	// read is common. It then gets one only if the promise holds, and no loss is suspected or proven.
	lossStatus := v.JudgeLoss().Status
	holdsWithoutLoss := v.Kept == Holds && lossStatus != verdicts.LossSuspected && lossStatus != verdicts.LossProven
	switch {
	case b.hasFinalReads && len(b.stuck) > 0:
		v.Warn(verdicts.CodeNoFinalAnswer, b.noteOnStuck().Text)
	case len(b.names) > 0 && (b.hasFinalReads || holdsWithoutLoss):
		v.Warn(verdicts.CodeNoFinalReads, fmt.Sprintf(noFinalReadText, listSomeNodes(b.names), "a last read that was stale"))
	}
}

// maxNodesInWarning is how many nodes a warning names.
const maxNodesInWarning = 6

// listSomeNodes lists the first few names, and counts the rest.
func listSomeNodes(names []string) string {
	if more := len(names) - maxNodesInWarning; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNodesInWarning], ", "), more)
	}
	return words.Nodes(names)
}
