package kafkalogs

import (
	"strings"

	"github.com/stalemate-io/stalemate/internal/logfact"
)

func fillElected(id int32, epoch string, f *Fact) bool {
	f.Kind, f.Controller, f.ControllerEpoch = Elected, id, number(epoch)
	return id != Unknown && f.ControllerEpoch != Unknown
}

// parseQuorumElection reads a text that begins with the epoch.
func parseQuorumElection(s speaker, v []string, f *Fact) bool {
	f.OfQuorum = true
	epoch, _, _ := strings.Cut(v[0], ",")
	return fillElected(s.id, epoch, f)
}

func fillUncleanElection(name string, leader int32, f *Fact) bool {
	f.Kind = logfact.UncleanElection
	f.Partition = partition(name)
	f.State.Leader = leader
	return f.Partition != "" && leader >= 0
}

// uncleanElectionIn returns the election in a change that a controller has marked as unclean. Controllers also mark
// changes that lose nothing: the end of a reassignment, the election of an eligible leader replica (ELR), and any change
// while the new leader recovers.
func uncleanElectionIn(message string, change *Fact) (Fact, bool) {
	if !strings.HasPrefix(message, "uNCLEAN ") {
		return Fact{}, false
	}
	_, reassigns := field(message, "replicas")
	_, usesEligible := field(message, "elr")
	isUnclean := strings.Contains(message, "-> RECOVERING") || (!reassigns && !usesEligible && len(change.State.ISR) <= 1)
	f := *change
	f.Part++
	f.To = parseStateInChange(message, false).ISR
	ok := fillUncleanElection(f.Partition, f.State.Leader, &f)
	return f, ok && isUnclean
}
