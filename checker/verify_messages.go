package checker

import (
	"cmp"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file has the passes of logs, message queues and coordination services verified. All of them rest on ordered lag.

// verifyMessagesOrCoordination returns the verifier's answers about one check, and takes back what it refuses.
func verifyMessagesOrCoordination(c *prepare.Input, found *findings.Path) pathCertificate {
	if found.Levels[verdicts.OrderedLag] != verdicts.Holds {
		return pathCertificate{history: c.History}
	}
	switch c.Model {
	case catalog.Log:
		logs, refusal := verify.ReplayLogs(c.History)
		return verifyMessages(c, found, logs, refusal)
	case catalog.MessageQueue:
		queues, refusal := verify.ReplayQueues(c.History, found.Takings)
		return verifyMessages(c, found, queues, refusal)
	}
	return verifyCoordination(c, found)
}

// replayedMessages is a history of logs or queues whose ordered lag is confirmed.
type replayedMessages interface {
	NoneLost() error
	AllDelivered() error
}

// verifyMessages adds the claims about losses to the verifier's answer about ordered lag. A message that is still on
// its way leaves lost-writes open, but is no divergence.
func verifyMessages(c *prepare.Input, found *findings.Path, replay replayedMessages, refusal error) pathCertificate {
	if refusal != nil {
		return withoutOrderedLag(c, found, refusal)
	}
	checked := pathCertificate{history: c.History, claims: []claim{answeredClaim(verdicts.AboutLevel, nil)}}
	if found.ProvenLosses() > 0 {
		return checked
	}
	refusal = replay.NoneLost()
	checked.claims = append(checked.claims, answeredClaim(verdicts.AboutDivergence, refusal))
	if found.Levels[verdicts.AtLeastOnce] == verdicts.Holds {
		delivered := answeredClaim(verdicts.AboutLostWrites, cmp.Or(refusal, replay.AllDelivered()))
		checked.claims = append(checked.claims, delivered)
		if delivered.refusal != nil {
			withdrawRefusedLevel(found, verdicts.AtLeastOnce, delivered.refusal)
		}
	}
	return checked
}

// verifyCoordination has ordered lag and staleness verified. For losses and leaders, it passes the replay on.
func verifyCoordination(c *prepare.Input, found *findings.Path) pathCertificate {
	replay, refusal := verify.ReplayCoordination(c.History, found.HiddenSteps)
	if refusal != nil {
		return withoutOrderedLag(c, found, refusal)
	}
	checked := pathCertificate{history: c.History, claims: []claim{answeredClaim(verdicts.AboutLevel, nil)}}
	claimsFreshReads := found.Levels[verdicts.Linearizable] == verdicts.Holds && !c.Allows(verdicts.KindStale)
	if refusal := replay.NoStaleRead(); claimsFreshReads && refusal != nil {
		withdrawRefusedLevel(found, verdicts.Linearizable, refusal)
	}
	checked.replay = func() ([][]int32, *verify.Replay, error) { return nil, replay.ReplayOfFolders(), nil }
	if boundStalenessByOrder(c.History, found, replay) {
		checked.claims = append(checked.claims, answeredClaim(verdicts.AboutStaleness, nil))
	}
	return checked
}

// boundStalenessByOrder sets the upper bounds on staleness, and reports whether there are any. The check measures only
// what the answers about a read's own folder prove, and a read may be staler than that in every order.
func boundStalenessByOrder(h *histories.History, found *findings.Path, replay *verify.Coordination) bool {
	longest := replay.Staleness()
	found.Bounds.HasAtMost = found.Bounds.HasAtMost && longest != verify.UnknownStaleness
	if !found.Bounds.HasAtMost {
		return false
	}
	found.Bounds.AtMost = max(found.Bounds.AtMost, longest)
	most, _ := findings.Summary(xslices.ConvertAll(replay.StaleReads, func(s verify.StaleRead) order.StaleRead {
		return order.StaleRead{Op: s.Read, Missed: s.Missed, Lag: order.Lag(h, s.Missed, s.Read)}
	}))
	if most != found.StalenessMS {
		found.StalenessMostMS = &most
	}
	return true
}

// answeredClaim returns a claim that the verifier was asked about.
func answeredClaim(about verdicts.About, refusal error) claim {
	return claim{about: about, isCovered: true, refusal: refusal}
}

// withoutOrderedLag returns the answers about a check whose ordered lag the verifier has refused. If the user allows
// anomalies that break that level, the refusal may be about one of these. It is then no sign of a bug, and the claims
// only stay unconfirmed.
func withoutOrderedLag(c *prepare.Input, found *findings.Path, refusal error) pathCertificate {
	isBug := !waivesOrderedLag(c)
	if isBug {
		withdrawRefusedLevel(found, verdicts.OrderedLag, refusal)
		found.Bounds.HasAtMost = false
	}
	checked := pathCertificate{history: c.History}
	for _, about := range []verdicts.About{verdicts.AboutLevel, verdicts.AboutLostWrites, verdicts.AboutDivergence} {
		checked.claims = append(checked.claims, claim{about: about, isCovered: isBug, refusal: refusal})
	}
	return checked
}
