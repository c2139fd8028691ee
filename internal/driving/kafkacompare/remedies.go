package kafkacompare

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/text/shell"
)

// This file decides when a row of kafkameta's table of remedies applies. Each condition keeps it to the situation that its
// test has followed.

// remedyForDifferences returns a remedy that ends all differences of a pass, or "".
func (s *passStatus) remedyForDifferences(o Options) string {
	return cmp.Or(s.remedyForStaleACLs(o), s.remedyForIgnoredConfigs(o))
}

// remedyForIgnoredConfigs returns the commands that delete stored configs, or "". Every broker must be seen to ignore them, so
// that the deletion changes nothing for any. In the middle of an upgrade, the older brokers still use them.
func (s *passStatus) remedyForIgnoredConfigs(o Options) string {
	isSettled := s.hazards == nil && s.suspicions == nil && !s.isIncomplete()
	usesOnlyKRaft := s.phase == PhaseKRaft || s.phase == PhaseFinalized
	hasReadAllBrokers := len(s.unlisted.silent) == 0 && slices.Contains(s.claimableFields(isAnyCopy), kafkameta.FieldBrokerConfig)
	switch {
	case len(s.differences) == 0, o.HasClientSettings:
		return ""
	case !isSettled, !usesOnlyKRaft, !hasReadAllBrokers:
		return ""
	}
	var items []kafkameta.Item
	for _, d := range s.differences {
		isIgnoredByAll := d.IsIgnored && len(d.Differing) == len(d.Cells)-1
		// The user could not set a password again from what the result shows.
		if !isIgnoredByAll || d.ValueIn(d.Reference) == kafkameta.HiddenValue {
			return ""
		}
		items = append(items, d.Item)
	}
	return kafkameta.DeleteIgnoredConfigs.Text(kafkameta.DeleteConfigsCommands(items, s.brokerAddress), "")
}

// remedyForStaleACLs returns the restart of a broker, or "".
//
// Exactly one broker must disagree with ZooKeeper. If several do, ZooKeeper itself may have lost an ACL, and restarting them
// would spread the loss.
func (s *passStatus) remedyForStaleACLs(o Options) string {
	if len(s.differences) == 0 || !s.isSafeToRestart(o) {
		return ""
	}
	stale := s.differences[0].Differing[0]
	for _, d := range s.differences {
		isOfACL := d.Item.Field == kafkameta.FieldACL && d.Reference == zooKeeperSource
		isOnlyBroker := slices.Equal(d.Differing, []kafkameta.Source{stale})
		if !isOfACL || !isOnlyBroker || !d.IsConfirmed {
			return ""
		}
	}
	return kafkameta.RestartToReloadACLs.Text(stale.Name, "")
}

// isSafeToRestart reports whether a pass has shown that a broker with ZooKeeper can stop and rejoin, apart from its differences.
func (s *passStatus) isSafeToRestart(o Options) bool {
	const zooKeeperAndTwoBrokers = 3
	switch {
	case s.phase != PhaseZooKeeper, len(s.copies) < zooKeeperAndTwoBrokers:
		return false
	case s.hazards != nil, s.suspicions != nil, len(s.stuck) > 0:
		return false
	case o.Topics != nil, s.hidden != nil, s.needsFullPass, s.isIncomplete():
		return false
	case s.hasUnappliedSettings: // a restart would apply them, and could move groups away from their offsets
		return false
	}
	for group := range s.unknown {
		// A broker with ZooKeeper never shows its own copy of these.
		if group.Field != kafkameta.FieldTopicConfig && group.Field != kafkameta.FieldQuota {
			return false
		}
	}
	return true
}

// remedyForLeftoverRegistration returns the command that unregisters a broker without replicas, or "". With a login, the
// command would need a file of settings whose name is not known.
func (r *passData) remedyForLeftoverRegistration(o Options, id int32) string {
	mayHaveReplicas := len(r.brokers.deniedTopics) > 0
	usesOnlyKRaft := r.brokers.hasKRaftBroker() && !r.phase.writesToBoth()
	if o.HasClientSettings || mayHaveReplicas || !usesOnlyKRaft {
		return ""
	}
	address := r.brokers.sessions[0].address
	return kafkameta.UnregisterBroker.Text(strconv.Itoa(int(id)), shell.Word(address))
}
