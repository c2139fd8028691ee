package checker

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// lossCertificate is what the verifier can be shown to confirm that no write was lost.
type lossCertificate struct {
	// replay is of all operations. It is nil if no order was found, or if the verifier has refused it for the reason refusal.
	replay  *verify.Replay
	refusal error
	// log is the system's own log, or nil. restsOnLog is set if that alone is said to rule out a loss.
	log        *histories.Log
	restsOnLog bool
	// checked has the orders of the reads that the user has selected.
	checked pathCertificate
	// findPart returns the replay of a part of the history that shows that no write was lost, or nil.
	findPart func() *verify.Replay
}

// verifyLosses has the claims verified that no write was lost, and that no node has diverged. h is the history as it was
// recorded. If there is no certificate for a claim, v gets no answer about it.
func (v *draft) verifyLosses(h *histories.History, c lossCertificate, o *Options) {
	status := v.JudgeLoss().Status
	// A linearization has been replayed already. With allowed anomalies, it may be of only a part of the history.
	hasCertificate := v.Levels[Linearizable] == Holds && c.replay == nil && len(o.Allowed) == 0
	admitsLoss := status == verdicts.LossProven || status == verdicts.LossSuspected || v.Facts.UnexplainedMisses > 0
	_, isLagCovered := v.Verification(verdicts.AboutLevel)
	showsOrderedLag := isLagCovered && v.Levels[OrderedLag] == Holds
	mayPass := status == verdicts.LossNone || showsOrderedLag
	if hasCertificate || admitsLoss || !mayPass {
		return
	}
	replay := c.replay
	var refusal error
	switch {
	case c.restsOnLog:
		refusal = verify.LogHasAllWrites(h, c.log)
	case replay != nil:
		refusal = replay.NoLostWrites(h, c.log)
	case c.refusal != nil && showsOrderedLag && len(o.Allowed) == 0: // an allowed anomaly would explain the refusal
		refusal = c.refusal
	default:
		if replay = c.findPart(); replay == nil {
			return
		}
	}
	if status == verdicts.LossNone {
		v.addVerification(verdicts.AboutLostWrites, refusal)
	}
	if !showsOrderedLag || len(v.LookStuck) > 0 {
		return
	}
	if refusal == nil && !slices.Contains(o.Allowed, verdicts.KindStuck) {
		if replay = c.replayOfSelectedReads(replay); replay == nil {
			return
		}
		refusal = replay.NoStuckNode(h)
	}
	v.addVerification(verdicts.AboutDivergence, refusal)
}

// replayOfSelectedReads returns the replay in which to look for stuck nodes, or nil. ofLosses may have further reads, on
// paths that the user has not selected.
func (c *lossCertificate) replayOfSelectedReads(ofLosses *verify.Replay) *verify.Replay {
	if c.replay != nil || c.checked.replay == nil {
		return ofLosses
	}
	if _, replay, refusal := c.checked.replay(); replay != nil && refusal == nil {
		return replay
	}
	return ofLosses
}
