package checker

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/loss"
	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// lossCertificate is what the verifier needs to confirm that no write was lost.
type lossCertificate struct {
	// replay is nil if no order was found, or if the verifier has refused it for the reason refusal.
	replay  *verify.Replay
	refusal error
	log     *histories.Log
	found   loss.Found
}

// verifyLosses has the claims verified that no write was lost, and that no node has diverged.
func (v *draft) verifyLosses(h *histories.History, c lossCertificate, o *Options) {
	status := v.JudgeLoss().Status
	hasCertificate := v.Levels[Linearizable] == Holds && c.replay == nil // its linearization has been replayed
	admitsLoss := status == verdicts.LossProven || status == verdicts.LossSuspected || v.Facts.UnexplainedMisses > 0
	if hasCertificate || admitsLoss {
		return
	}
	_, isLagCovered := v.Verification(verdicts.AboutLevel)
	showsOrderedLag := isLagCovered && v.Levels[OrderedLag] == Holds
	refusal := c.refusal
	switch {
	case c.found.Evidence.RestsOnLog:
		refusal = verify.LogHasAllWrites(h, c.log)
	case c.replay != nil:
		refusal = c.replay.NoLostWrites(h, c.log)
	case refusal == nil || !showsOrderedLag || len(o.Allowed) > 0: // no order was claimed
		return
	}
	if status == verdicts.LossNone {
		v.addVerification(verdicts.AboutLostWrites, refusal)
	}
	if !showsOrderedLag || len(v.LookStuck) > 0 || (refusal == nil && c.replay == nil) {
		return
	}
	if refusal == nil && !slices.Contains(o.Allowed, verdicts.KindStuck) {
		refusal = c.replay.NoStuckNode(h)
	}
	v.addVerification(verdicts.AboutDivergence, refusal)
}
