package kafka

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/known"
)

// A topic that a run creates in the user's cluster inherits the cluster's defaults for any setting
// that no flag gives. This file finds out the effective values of the two settings that decide
// whether the topic can lose data, and reports them in the remarks that accompany the run's result.
// The type existing is the user's cluster, and ownTopic is the run's topic in it.

// The topic settings that decide whether acknowledged messages can be lost.
const (
	minInSyncSetting       = "min.insync.replicas"
	uncleanElectionSetting = "unclean.leader.election.enable"
)

// uncleanAdvice warns the user that the topic has inherited unclean leader elections.
const uncleanAdvice = "the cluster allows unclean elections: a replica that lacks acknowledged messages may become leader, " +
	"and those messages are then lost. To prevent that, set " + uncleanElectionSetting + "=false"

// KRaft obeys uncleanElectionSetting only since Kafka 3.9 (KAFKA-12670). Brokers do not tell their
// version, but that release also brought a new version of the Fetch request.
const (
	uncleanKRaftRelease      = "3.9"
	uncleanKRaftFetchVersion = 17
)

// ignoredUncleanAdvice takes the place of uncleanAdvice for an older KRaft, which passes a test that it would fail after an upgrade.
const ignoredUncleanAdvice = uncleanElectionSetting + "=true has no effect, because KRaft ignores it before Kafka " + uncleanKRaftRelease +
	". After an upgrade, a replica that lacks acknowledged messages may become leader, and those messages are then lost"

// ignoredSettingWarnings warns if the user has asked for unclean elections, and the Kafka that the run has started ignores that.
func (c *Cluster) ignoredSettingWarnings() []string {
	if c.options.Mode == KRaft && c.options.UncleanElection == "true" && newer(uncleanKRaftRelease, c.installation.Version) {
		return []string{ignoredUncleanAdvice}
	}
	return nil
}

// queryUncleanElection returns the value of unclean.leader.election.enable that a new topic would
// have. The controller applies that setting, so this sends it a validate-only CreateTopics request.
// If the response lacks the setting, the result is the value of the flag, which may be empty.
func (e *existing) queryUncleanElection(ctx context.Context) string {
	// Errors are reported later, when the real topic is created.
	const partitions, validateOnly = 1, true
	made, _ := e.createTopic(ctx, ownPrefix+"any", partitions, validateOnly)
	return cmp.Or(uncleanElectionOf(made), e.options.UncleanElection)
}

// uncleanElectionOf returns the value of unclean.leader.election.enable in a response about a new topic, or "".
func uncleanElectionOf(made kmsg.CreateTopicsResponseTopic) string {
	for _, c := range made.Configs {
		if c.Name == uncleanElectionSetting && c.Value != nil {
			return *c.Value
		}
	}
	return ""
}

// InheritedSettings implements systems.ClusterAbilities.InheritedSettings. A cluster that ignores the setting has no
// unclean elections.
func (e *existing) InheritedSettings() map[string]string {
	inherited := map[string]string{}
	if e.options.UncleanElection == "" && e.unclean != "" {
		inherited[known.UncleanElectionFlag] = strconv.FormatBool(e.unclean == "true" && !e.ignoresUnclean)
	}
	if e.options.MinInSync == 0 && e.model != nil {
		inherited[known.MinInSyncFlag] = e.model.inForce.minInSync
	}
	return inherited
}

// queryMinInSync returns the topic's min.insync.replicas, or "" if it cannot be read. It queries a
// broker, since brokers enforce this setting and may have another default than the controller.
func (t *ownTopic) queryMinInSync(ctx context.Context) (value string) {
	ctx, cancel := context.WithTimeout(ctx, t.access.scaleTimeout(connectTimeout))
	defer cancel()
	q := kmsg.NewPtrDescribeConfigsRequest()
	q.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: t.topic, ConfigNames: []string{minInSyncSetting}}}
	_ = systems.Await(ctx, t.cluster, "a broker to know the topic", func() error {
		r, err := t.cluster.request(ctx, q)
		if err != nil {
			return err
		}
		config, err := settingsIn(r.(*kmsg.DescribeConfigsResponse))
		value = config[minInSyncSetting]
		return denied(err)
	})
	return value
}

// Remarks implements systems.DataAbilities.Remarks. It reports the topic's effective settings, where each came
// from, and any clients that were left out.
func (t *ownTopic) Remarks() []string {
	model := t.cluster.model
	describe := func(setting, value string, isInherited bool) string {
		origin := "set by this run" // by a flag, or by the trouble
		if isInherited {
			origin = "from the cluster"
		}
		if isInherited && model != nil {
			origin = "as in " + model.name
		}
		return fmt.Sprintf("%s=%s (%s)", setting, cmp.Or(value, "unknown"), origin)
	}
	inheritsMinInSync := t.cluster.options.MinInSync == 0
	inheritsUnclean := t.cluster.options.UncleanElection == ""
	remarks := []string{fmt.Sprintf("the verdict is about a topic with replication factor %d, %s and %s", t.cluster.copies(),
		describe(minInSyncSetting, t.minInSync, inheritsMinInSync), describe(uncleanElectionSetting, t.cluster.unclean, inheritsUnclean))}
	if model != nil && model.notCopied != nil {
		remarks[0] += "; these configs of " + model.name + " do not suit a test, and were not copied: " + strings.Join(model.notCopied, ", ")
	}
	switch {
	case t.cluster.unclean != "true":
	case t.cluster.ignoresUnclean:
		remarks = append(remarks, ignoredUncleanAdvice)
	case inheritsUnclean && model != nil && model.configs[uncleanElectionSetting] != "":
		remarks = append(remarks, "the topic "+model.name+" itself sets "+uncleanElectionSetting+"=true, so change it there")
	case inheritsUnclean:
		remarks = append(remarks, uncleanAdvice)
	}
	if t.leftOut != "" {
		remarks = append(remarks, t.leftOut)
	}
	return remarks
}

// Remarks implements systems.DataAbilities.Remarks. Once the run's topic exists, it returns that topic's
// remarks. Before that, it only warns if the topic could not be deleted afterwards.
func (e *existing) Remarks() []string {
	switch {
	case e.topic != nil:
		return e.topic.Remarks()
	case e.keepsTopics:
		return []string{"the topic of this run will stay in the cluster, which has delete.topic.enable=false"}
	}
	return nil
}
