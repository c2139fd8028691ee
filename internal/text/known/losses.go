package known

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file has each system's advice about lost writes. It names a setting only if the user or the user's cluster chose
// its value, and that value can explain the loss. Advice to change what stalemate itself has set would send users to look
// for a mistake that they never made.

// LossAdvice says how to keep the acknowledged writes that a run has lost. It is "" if nothing is known about that.
// settings are those of the run, with the values that it inherited from the user's cluster. Both arguments may be nil.
func (b Behaviour) LossAdvice(settings map[string]string, tested *verdicts.Tested) string {
	if b.lossAdvice == nil {
		return ""
	}
	r := lossyRun{settings: settings}
	if tested != nil {
		r.hadPowerLoss = slices.ContainsFunc(tested.Faults, func(f verdicts.TestedFault) bool {
			return f.TookEffect && f.Traits.Any(histories.CutsPower|histories.Tears)
		})
	}
	return b.lossAdvice(r)
}

// lossyRun is a run that has lost acknowledged writes.
type lossyRun struct {
	settings     map[string]string // by the names of their flags
	hadPowerLoss bool
}

// hasUsersServers reports whether the user has configured the servers, so that their settings are not known.
func (r lossyRun) hasUsersServers() bool {
	return slices.ContainsFunc([]string{"compose", "containers", "pods", "ssh", "addr"}, func(flag string) bool { return r.settings[flag] != "" })
}

// adviceOnSyncing is for a system that keeps its writes unless noSync, such as "forceSync=no", stops it from syncing them.
// That setting matters only in a power loss, since the operating system still writes the data of a killed process.
func adviceOnSyncing(product, noSync string) func(lossyRun) string {
	return func(r lossyRun) string {
		promise := product + " keeps acknowledged writes as long as a majority keeps its disks and syncs them."
		switch {
		case r.hadPowerLoss && slices.Contains(strings.Split(r.settings["set"], "\n"), noSync):
			return promise + " Do not set " + noSync + "."
		case r.hadPowerLoss && r.hasUsersServers():
			return promise + " Check that the servers do not have " + noSync + "."
		}
		return promise
	}
}

func redisLossAdvice(r lossyRun) string {
	if wait := r.settings["wait"]; wait != "" && wait != "0" {
		return "Redis replicates asynchronously. WAIT makes a loss less likely, but a failover may still promote a replica that lacks a confirmed write."
	}
	return "Redis replicates asynchronously. To lose fewer writes in a failover, send WAIT after each (--wait 1), and treat unconfirmed ones as unknown."
}

func postgresLossAdvice(r lossyRun) string {
	if r.settings["synchronous-commit"] == "local" {
		return "Set synchronous_commit = on, so that the standbys have a commit before its client is told, and stop " +
			"the old primary before a standby is promoted."
	}
	return "Promote only a standby that has all commits, and stop the old primary first."
}

// kafkaLossAdvice never names min.insync.replicas=1, which is the value that a run gives its own topic.
func kafkaLossAdvice(r lossyRun) string {
	if r.settings["workload"] == "leadership" { // it sends no messages
		return ""
	}
	var advice []string
	// Only the workload log obeys --acks.
	if acks := r.settings["acks"]; r.settings["workload"] == "log" && (acks == "0" || acks == "1") {
		advice = append(advice, "Let producers use acks=all. With acks="+acks+", they do not wait until the other replicas have a message.")
	}
	if r.settings[UncleanElectionFlag] == "true" {
		advice = append(advice, "Set unclean.leader.election.enable=false, so that only a replica with all acknowledged messages can become leader.")
	}
	switch {
	case len(advice) > 0:
		return strings.Join(advice, " ")
	case r.hadPowerLoss:
		return "Kafka acknowledges a message before it is on disk, so a power loss of all in-sync replicas can lose it. Keep replicas where they do not lose power together."
	}
	return "Search the controller's log for the partition's changes of leader and of in-sync replicas, and the brokers' logs for truncations."
}

// The names under which a run's settings describe its topic in Kafka.
const (
	UncleanElectionFlag   = "unclean-leader-election-enable"
	MinInSyncFlag         = "min-insync-replicas"
	ReplicationFactorFlag = "replication-factor"
	LikeTopicFlag         = "like-topic"
)
