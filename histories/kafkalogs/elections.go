package kafkalogs

import (
	"strings"

	"github.com/stalemate-io/stalemate/internal/logfact"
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
	f.OfQuorum = true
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
	if !strings.HasPrefix(message, "uNCLEAN ") { // splitSpeaker has lowered the first letter
		return Fact{}, false
	}
	_, reassigns := field(message, "replicas")
	_, usesEligible := field(message, "elr")
	isUnclean := strings.Contains(message, "-> RECOVERING") || (!reassigns && !usesEligible && len(change.State.ISR) <= 1)
	f := *change
	f.Part++
	f.To = parseStateInChange(message, false).ISR // the ISR before the election
	ok := fillUncleanElection(f.Partition, f.State.Leader, &f)
	return f, ok && isUnclean
}
