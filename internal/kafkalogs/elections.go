package kafkalogs

import (
	"strings"

	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// This file turns log messages about elections into facts: the election of a controller, and the
// unclean election of a partition's leader. An unclean election picks a replica that was not in
// sync, and so may lose acknowledged records.
//
// The rules in messages.go call the first three functions. Each fills in the Fact f, and reports
// whether the message had everything that the fact needs.

// fillElected makes f say that the node id became the controller in the given epoch.
func fillElected(id int32, epoch string, f *Fact) bool {
	f.Kind, f.Controller, f.ControllerEpoch = Elected, id, number(epoch)
	return id != Unknown && f.ControllerEpoch != Unknown
}

// parseQuorumElection handles the election of a KRaft controller. s is the node that logged the
// message, and v[0] is the part of the message that begins with the epoch.
func parseQuorumElection(s speaker, v []string, f *Fact) bool {
	f.OfQuorum = true // elected by KRaft's quorum, and not through ZooKeeper
	epoch, _, _ := strings.Cut(v[0], ",")
	return fillElected(s.id, epoch, f)
}

// fillUncleanElection makes f say that leader was elected uncleanly for the named partition.
func fillUncleanElection(name string, leader int32, f *Fact) bool {
	f.Kind = logfact.UncleanElection
	f.Partition = partition(name)
	f.State.Leader = leader
	return f.Partition != "" && leader >= 0
}

// uncleanElectionIn returns a second fact for a partition change that a KRaft controller logged as
// UNCLEAN, if the change really is an unclean election. change is the first fact of that line.
//
// The mark alone is not enough, because controllers also put it on changes that lose nothing: the
// end of a reassignment, the election of an eligible leader replica (ELR), and any change while the
// new leader recovers.
func uncleanElectionIn(message string, change *Fact) (Fact, bool) {
	if !strings.HasPrefix(message, "uNCLEAN ") { // the reader puts each message's first letter into lower case
		return Fact{}, false
	}
	_, reassigns := field(message, "replicas")
	_, usesEligible := field(message, "elr")
	// Only an unclean election puts a leader into the state RECOVERING, but not every version logs
	// that state. An unclean election also leaves the new leader alone in the ISR (in-sync replicas).
	startsRecovery := strings.Contains(message, "-> RECOVERING")
	isAloneInISR := len(change.State.ISR) <= 1
	isUnclean := startsRecovery || (isAloneInISR && !reassigns && !usesEligible)
	f := *change
	f.Part++                                             // the index of the fact within its line
	f.To = parseStateInChange(message, beforeChange).ISR // in this kind of fact, To is the old ISR
	ok := fillUncleanElection(f.Partition, f.State.Leader, &f)
	return f, ok && isUnclean
}
