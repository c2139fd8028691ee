package toys

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// CauseDeposed is the cause that ExplainData finds: the broker that answered no longer led.
const CauseDeposed = "answered by a deposed leader"

// ExplainData sets the causes of the anomalies of a verdict on data. It checks whether the
// broker that answered a read still led the partition.
func ExplainData(v *verdicts.Verdict, truth []protocol.Change) {
	setCauses(v, func(a *verdicts.Anomaly) string { return dataCause(a, truth) })
	for _, e := range slices.Concat(v.Episodes, v.OtherDivergences) {
		// That a leader was deposed does not explain why a write is gone, or whatever else a story tells.
		if e.Proof != nil && !e.Divergence.IsTold() {
			e.Proof.Cause = dataCause(e.Proof, truth)
		}
	}
}

func dataCause(a *verdicts.Anomaly, truth []protocol.Change) string {
	for _, read := range slices.Backward(a.Witness) {
		if read.F != "read" || read.CallMS == nil {
			continue
		}
		// A deposed leader lacks what its successors have acknowledged. If it lacks a write of its own, that has another cause.
		if newer := newerInProof(a, &read); newer == nil || newer.Node == read.Node {
			continue
		}
		at := durationFromMS(*read.CallMS)
		for _, c := range slices.Backward(truth) {
			if c.Partition.String() != read.Key || c.At > at {
				continue
			}
			if leader := fmt.Sprintf("b%d", c.Leader); leader != read.Node {
				return fmt.Sprintf("%s: %s still served %s, %d ms after epoch %d was committed, in which it does not lead", CauseDeposed, read.Node, read.Key,
					(at - c.At).Milliseconds(), c.Epoch)
			}
			break
		}
	}
	return ""
}
