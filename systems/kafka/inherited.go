package kafka

import (
	"cmp"
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/systems"
)

// The settings of a topic that decide what it may lose. In an existing cluster, the topic inherits
// those that are not given.
const (
	minInSyncSetting       = "min.insync.replicas"
	uncleanElectionSetting = "unclean.leader.election.enable"
)

// uncleanAdvice is for a topic that has inherited unclean elections, of which the user may not be aware.
const uncleanAdvice = "the cluster allows unclean elections: a replica that lacks acknowledged messages may become leader, " +
	"and those messages are then lost. To prevent that, set " + uncleanElectionSetting + "=false"

// queryUncleanElection returns whether a new topic would have unclean elections; empty if the cluster does
// not tell. It asks the controller, which decides that, and creates nothing.
func (e *existing) queryUncleanElection(ctx context.Context) string {
	made, _ := e.createTopic(ctx, ownPrefix+"any", 1, true) // the real creation reports errors
	for _, c := range made.Configs {
		if c.Name == uncleanElectionSetting && c.Value != nil {
			return *c.Value
		}
	}
	return e.options.UncleanElection
}

// queryMinInSync returns the topic's min.insync.replicas; empty if the cluster does not tell. It asks
// a broker, since brokers enforce it and may have another default than the controller.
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
		for _, resource := range r.(*kmsg.DescribeConfigsResponse).Resources {
			err = denied(kerr.ErrorForCode(resource.ErrorCode))
			for _, c := range resource.Configs {
				if c.Name == minInSyncSetting && c.Value != nil {
					value = *c.Value
				}
			}
		}
		return err
	})
	return value
}

// Remarks reports the settings in force.
func (t *ownTopic) Remarks() []string {
	originIfInherited := map[bool]string{true: "from the cluster", false: "from a flag"}
	o := &t.cluster.options
	remarks := []string{fmt.Sprintf("the verdict is about a topic with replication factor %d, %s=%s (%s) and %s=%s (%s)", t.cluster.copies(),
		minInSyncSetting, cmp.Or(t.minInSync, "unknown"), originIfInherited[o.MinInSync == 0], uncleanElectionSetting, cmp.Or(t.cluster.unclean, "unknown"), originIfInherited[o.UncleanElection == ""])}
	if t.cluster.unclean == "true" && o.UncleanElection == "" {
		remarks = append(remarks, uncleanAdvice)
	}
	if t.leftOut != "" {
		remarks = append(remarks, t.leftOut)
	}
	return remarks
}

// Remarks reports the same for the topic that Topic created. Until then, it reports what users should
// know in advance.
func (e *existing) Remarks() []string {
	switch {
	case e.topic != nil:
		return e.topic.Remarks()
	case e.keepsTopics:
		return []string{"the topic of this run will stay in the cluster, which has delete.topic.enable=false"}
	}
	return nil
}
