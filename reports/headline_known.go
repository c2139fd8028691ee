package reports

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/policy"
)

// knownBehaviour is what a built-in system does by design, although users may take it for a bug.
type knownBehaviour struct {
	// product is the name by which users know the system.
	product string
	// staleLeaderPaths are the read paths on which a deposed leader serves stale reads.
	staleLeaderPaths []string
	staleLeaderFix   string
	// failoverLossFix is set if a failover can lose acknowledged writes, whatever the system's settings are.
	failoverLossFix string
}

var kafkaBehaviour = knownBehaviour{
	product:          "Kafka",
	staleLeaderPaths: []string{"fetch", "broker", "role"},
	staleLeaderFix:   "No setting prevents it. Let clients ask several brokers who leads, and trust the highest leader epoch.",
}

// knownBehaviours has the behaviour of each system by its name in run.json. Reports look it up, rather than find it in
// the verdict, so that it also applies to runs that were stored earlier.
var knownBehaviours = map[string]knownBehaviour{
	"zookeeper": {
		product:          "ZooKeeper",
		staleLeaderPaths: []string{"sync", "get", "watch"},
		staleLeaderFix:   "For a fresh read, do a write or a version check before the get, since sync asks no quorum. Test that with --read check.",
	},
	"etcd": {
		product:          "etcd",
		staleLeaderPaths: []string{"serializable", "any", "watch"},
		staleLeaderFix:   "For a fresh read, use linearizable reads instead of serializable ones. Test that with --read linearizable.",
	},
	"redis": {
		product:          "Redis",
		staleLeaderPaths: []string{"master", "any"},
		staleLeaderFix:   "No setting prevents it. Let clients follow the master that the Sentinels name, or keep such data in a store with a quorum.",
		failoverLossFix:  "Redis replicates asynchronously. To lose fewer writes in a failover, send WAIT after each (--wait 1), and treat unconfirmed ones as unknown.",
	},
	"postgres": {
		product:          "PostgreSQL",
		staleLeaderPaths: []string{"primary", "any"},
		staleLeaderFix:   "To prevent it, fence the old primary: stop it before a standby is promoted.",
	},
	"nats": {
		product:          "NATS",
		staleLeaderPaths: []string{"leader", "get", "watch"},
		staleLeaderFix:   "Let clients remember the highest revision and refuse older ones, and write with the revision that was read (Update).",
	},
	"kafka":       kafkaBehaviour,
	"kafka-zk":    kafkaBehaviour,
	"kafka-kraft": kafkaBehaviour,
}

// explainKnownBehaviour adds to the headline that a finding is known behaviour of its system, and how to avoid it.
// Readers will dismiss such a finding, so it says nothing unless that behaviour explains every broken requirement.
func (h *headline) explainKnownBehaviour() {
	known, isBuiltIn := knownBehaviours[h.System]
	v := h.Verdict
	if !isBuiltIn || v.Election != nil || v.Metadata.Differs() || len(Crashes(v)) > 0 {
		return
	}
	switch {
	case h.PassesBut() == butStaleLeader && h.showsOnlyStaleLeader(known.staleLeaderPaths):
		// The fix replaces the advice to add --fail-on stale-leader, which would fail every healthy Kafka.
		h.nextSteps = []string{known.staleLeaderFix}
	case h.answer() != checker.Violated:
		return
	case h.failsOnlyByStaleLeader(known.staleLeaderPaths):
		h.addNextStep(known.staleLeaderFix)
	case known.failoverLossFix != "" && h.failsOnlyByLossInFailover():
		h.addNextStep(known.failoverLossFix)
	default:
		return
	}
	h.said.finding += ", which is known behaviour of " + known.product
}

// showsOnlyStaleLeader reports whether a run shows nothing worse than lag, and has deposed leaders on no other paths
// than these.
func (j *Judged) showsOnlyStaleLeader(paths []string) bool {
	loss := j.Verdict.JudgeLoss().Status
	if j.Final().Class != checker.ClassOrderedLag || loss == checker.LossProven || loss == checker.LossSuspected {
		return false
	}
	isUnexpected := func(e checker.Episode) bool { return e.DeposedLeader && !slices.Contains(paths, e.Path) }
	return !slices.ContainsFunc(j.Verdict.Episodes, isUnexpected)
}

// failsOnlyByStaleLeader reports whether a run fails because a deposed leader served stale reads on some of these
// paths, and shows nothing worse.
func (j *Judged) failsOnlyByStaleLeader(paths []string) bool {
	if !j.showsOnlyStaleLeader(paths) || !j.incidentIsReason() || !j.Incident().DeposedLeader {
		return false
	}
	hasDeposedLeader := map[string]bool{}
	for _, e := range j.Verdict.Episodes {
		hasDeposedLeader[e.Path] = hasDeposedLeader[e.Path] || e.DeposedLeader
	}
	return j.allBrokenAre(func(f policy.Finding) bool {
		if f.Level == "" {
			return f.About == checker.AboutStaleLeader
		}
		return f.Level == checker.Linearizable && hasDeposedLeader[PathName(PathVerdict{f.Path, f.Verdict}, "")]
	})
}

// failsOnlyByLossInFailover reports whether a run fails because writes were lost, and a change of leader is the only
// possible cause. After a fault that restarts a node, its disk may have lost them instead.
func (h *headline) failsOnlyByLossInFailover() bool {
	v := h.Verdict
	if v.Tested == nil || len(v.Tested.LeaderChanges) == 0 || v.LostText() == "" || h.said.finding != h.lossClause() {
		return false
	}
	mayLoseData := func(f checker.TestedFault) bool {
		return f.Traits.Any(histories.Restarts | histories.Kills | histories.CutsPower | histories.Tears | histories.Wipes)
	}
	if slices.ContainsFunc(v.Tested.Faults, mayLoseData) || v.AnomalyCounts[checker.KindPhantom] > 0 {
		return false
	}
	followsFromLoss := []checker.About{checker.AboutLevel, checker.AboutLostWrites, checker.AboutDivergence, checker.AboutStaleLeader}
	return h.allBrokenAre(func(f policy.Finding) bool { return slices.Contains(followsFromLoss, f.About) })
}

// allBrokenAre reports whether every broken requirement fits.
func (j *Judged) allBrokenAre(fits func(policy.Finding) bool) bool {
	return !slices.ContainsFunc(j.Ruling.Findings, func(f policy.Finding) bool { return f.Counts() == checker.Violated && !fits(f) })
}
