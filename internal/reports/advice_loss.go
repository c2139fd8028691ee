package reports

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file says what to do about a lost write or message. The advice names only the parts of the system for which the
// history has evidence: a log that dropped a message, a consumer that skipped one, or replicas.

// The advice on a message that consumers read past.
const (
	commitAfterHandling = "commit an offset only after its message was handled."
	fixForSkippingGroup = "The log has the message, so let the group's consumers " + commitAfterHandling
	fixForSkipOrDrop    = "The history does not show whether a consumer skipped it or the log dropped it. Read that offset again. If the message is there, " + commitAfterHandling
)

// The advice on a write that the system did not keep.
const (
	fixForQueue    = "Store a message before acknowledging it, and delete it only after a consumer has confirmed it."
	fixForReplicas = "Acknowledge a write only once a majority has it on disk, and elect only a leader that has it."
	fixForAnyStore = "Acknowledge a write only once it would survive a restart or a failover."
)

func fixForLoss(v *verdicts.Verdict, f *finding.Finding) string {
	nodes := nodesInEvidence(v, f)
	switch {
	case v.Model == checker.MessageQueue.String():
		return fixForQueue
	case v.Model == checker.Log.String() && wasPolledByOtherGroup(f):
		return fixForSkippingGroup
	case v.Model == checker.Log.String() && !showsReusedOffset(v):
		return fixForSkipOrDrop
	case len(nodes) > 1:
		return fixForReplicas
	case len(nodes) == 1:
		return fixForAnyStore
	}
	return fixForAnyStore + " To see where it was lost, " + recordTheServer
}

func wasPolledByOtherGroup(f *finding.Finding) bool {
	isOfOtherGroup := func(fact divergence.Fact) bool { return fact.Role == divergence.PeerRead }
	return f.Story() != nil && slices.ContainsFunc(f.Story().Facts, isOfOtherGroup)
}

// showsReusedOffset reports whether some offset had two messages, which no consumer can cause.
func showsReusedOffset(v *verdicts.Verdict) bool {
	return v.AnomalyCounts[verdicts.KindOffsetReused]+v.AnomalyCounts[verdicts.KindInconsistentOffsets] > 0
}

// nodesInEvidence returns the set of nodes that led, or that served the operations of a finding's proof.
func nodesInEvidence(v *verdicts.Verdict, f *finding.Finding) map[string]bool {
	nodes := map[string]bool{}
	for i := range v.Leaders {
		nodes[v.Leaders[i].Node] = true
	}
	if f.Proof != nil {
		for i := range f.Proof.Witness {
			nodes[f.Proof.Witness[i].Node] = true
		}
	}
	delete(nodes, "")
	return nodes
}
