package kafkacompare

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// passCoverage is what the last full pass has compared.
type passCoverage struct {
	fullyRead  []kafkameta.Source
	partitions int
	fields     []kafkameta.Field
	// hidden says what the user may not read.
	hidden       []error
	deniedTopics int
	// unreadableTopics counts the topics that the user may describe, but not read.
	unreadableTopics int
	usesKRaft        bool
	// untold are the fields of replicas about which some broker has no way to tell.
	untold           []kafkameta.Field
	unsettledTopics  []string
	lowVersions      []string
	skippedAddresses bool
	finishedAt       time.Time
}

func (r *passData) computeCoverage(result kafkameta.Result) passCoverage {
	c := passCoverage{
		partitions: result.Compared[kafkameta.FieldReplicas], skippedAddresses: result.SkippedAddresses, finishedAt: time.Now(),
		unreadableTopics: len(r.brokers.unreadableTopics), usesKRaft: r.brokers.hasKRaftBroker(),
	}
	c.untold = r.brokers.findUntoldFields()
	isPartlyHidden := map[kafkameta.Field]bool{
		kafkameta.FieldReplicaTopicID: c.unreadableTopics > 0,
		kafkameta.FieldReplicaLog:     r.brokers.namesWithListing(logsDenied, logFolderOffline) != nil,
	}
	for _, field := range kafkameta.AllFields() {
		isReadSetting := r.zooKeeper != nil && r.log != nil && r.phase.writesToBoth() && slices.Contains(r.zooKeeper.SettingFields, field)
		if (result.Compared[field] > 0 && !isPartlyHidden[field] && !slices.Contains(c.untold, field)) || isReadSetting {
			c.fields = append(c.fields, field)
		}
	}
	denied := slices.Sorted(maps.Keys(r.brokers.deniedTopics))
	c.deniedTopics = len(denied)
	if len(denied) > 0 {
		c.hidden = append(c.hidden, fmt.Errorf("this user may not describe %s, such as %s; grant the ACL Describe on all topics, or choose others with --topics",
			english.Count(len(denied), "topic"), denied[0]))
	}
	if r.zooKeeper == nil {
		return c
	}
	c.hidden = append(c.hidden, r.zooKeeper.hidden...)
	c.unsettledTopics = slices.Sorted(maps.Keys(r.zooKeeper.unsettledTopics))
	if r.log != nil && r.phase.writesToBoth() {
		c.lowVersions = findLowVersions(r.zooKeeper, r.log)
	}
	return c
}

// findUntoldFields returns what some broker is too old to tell about its replicas, or what its product does not support.
func (a *brokerAnswers) findUntoldFields() []kafkameta.Field {
	isUntold := map[kafkameta.Field]bool{kafkameta.FieldReplicaLog: a.namesWithListing(logsUnsupported) != nil}
	for _, held := range a.copies {
		if held.Replicas != nil && held.Replicas.Leads == nil {
			isUntold[kafkameta.FieldActingLeader] = true
			isUntold[kafkameta.FieldShortISR] = true
		}
		if held.Replicas != nil && held.Replicas.HasSameTopicID == nil {
			isUntold[kafkameta.FieldReplicaTopicID] = true
		}
	}
	return slices.DeleteFunc(kafkameta.ReplicaFields(), func(field kafkameta.Field) bool { return !isUntold[field] })
}
