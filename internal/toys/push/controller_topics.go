package push

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// topicsChanged is the watch on the list of topics.
func (c *Controller) topicsChanged() {
	c.put(func(done func()) {
		c.session.children(topicsPath, c.topicsChanged, func(names []string, _ error) {
			isKnown := func(name string) bool { return c.cluster.topic(name) != nil }
			added := slices.DeleteFunc(slices.Clone(names), isKnown)
			c.readTopicNodes(added, func() { c.electLeaderless(done) })
		})
	})
}

// scheduleBootstrap creates the configured topics after BootstrapWait, even if brokers are
// missing.
func (c *Controller) scheduleBootstrap() {
	c.session.after(c.cfg.BootstrapWait, func() {
		c.put(func(done func()) {
			c.bootstrapDue = true
			c.bootstrap(done)
		})
	})
}

// bootstrap creates the configured topics that are missing, once all brokers have
// registered. It writes only their assignments, as Kafka's tools do. The watch on the list
// of topics does the rest.
func (c *Controller) bootstrap(next func()) {
	if len(c.cluster.live) < c.cfg.Brokers && !c.bootstrapDue {
		next()
		return
	}
	exists := func(t Topic) bool { return c.cluster.topic(t.Name) != nil }
	missing := slices.DeleteFunc(slices.Clone(c.cfg.Topics), exists)
	c.session.all(len(missing), func(i int, one func()) {
		c.writeNewTopic(missing[i], one)
	}, next)
}

// writeNewTopic stores the assignment of a new topic, unless the topic exists.
func (c *Controller) writeNewTopic(t Topic, then func()) {
	n := topicNode{Partitions: map[string][]int32{}}
	for p, replicas := range t.Replicas {
		n.Partitions[itoa(int32(p))] = replicas
	}
	create := node.StoreOp{Kind: node.Create, Path: topicPath(t.Name), Data: n.encode()}
	c.write([]node.StoreOp{create}, func([]node.Stat, error) { then() })
}

// createTopic creates a topic for a client. It answers when the leaders are elected and the
// pushes to the brokers are queued.
func (c *Controller) createTopic(r *protocol.CreateTopicRequest, reply func(node.Message)) {
	code := r.Check()
	for _, replicas := range r.Replicas {
		if !c.eligible(replicas) {
			code = protocol.ReplicaNotAvailable
		}
	}
	if c.cluster.topic(r.Topic) != nil {
		code = protocol.TopicAlreadyExists
	}
	if code != protocol.None {
		reply(c.answerTopic(code))
		return
	}
	// If the topic exists now, an earlier attempt of this write created it, and its answer
	// was lost.
	c.writeNewTopic(Topic{r.Topic, r.Replicas}, func() {
		c.readTopicNodes([]string{r.Topic}, func() {
			c.electLeaderless(func() {
				reply(c.answerTopic(protocol.None))
			})
		})
	})
}

// deleteTopic tells all live brokers that a topic is gone, and its replicas to delete their
// data. Then it deletes the topic from the store. Brokers that are not live are never told:
// see Broker.updateMetadata.
//
// Kafka waits until all replicas are live and have answered. Here the request fails if a
// replica is not live, and the client has to repeat it.
func (c *Controller) deleteTopic(r *protocol.DeleteTopicRequest, reply func(node.Message)) {
	t := c.cluster.topic(r.Topic)
	if t == nil {
		reply(c.answerTopic(protocol.UnknownTopicOrPartition))
		return
	}
	var removals []node.StoreOp
	remove := func(path string) {
		removals = append(removals, node.StoreOp{Kind: node.Delete, Path: path, Version: node.AnyVersion})
	}
	for _, p := range t.partitions {
		if !p.known || !subset(p.replicas, c.cluster.live) {
			reply(c.answerTopic(protocol.ReplicaNotAvailable))
			return
		}
		remove(p.statePath)
		remove(partitionDir(p.id))
	}
	remove(partsPath(t.name))
	remove(topicPath(t.name))

	t.deleted = true
	b := c.newBatch()
	b.updateMetadata(c.cluster.live, t.partitions...)
	for _, p := range t.partitions {
		b.stopReplica(p.replicas, p, true)
	}
	b.send()
	c.write(removals, func([]node.Stat, error) { // an error means that the nodes are gone already
		for _, p := range t.partitions {
			c.traceState(TraceStoreDelete, p, State{Leader: protocol.Deleted, LeaderEpoch: p.state.LeaderEpoch}, p.version, "")
		}
		c.cluster.removeTopic(t)
		reply(c.answerTopic(protocol.None))
	})
}

func (c *Controller) answerTopic(code protocol.Code) *protocol.AdminResponse {
	return c.answer(outcome{code: code, state: State{Leader: protocol.NoLeader, LeaderEpoch: -1}, version: -1})
}

// createStates creates the state of partitions that have none. All live replicas are in
// sync, and the first of them leads. A partition without live replicas has to wait.
func (c *Controller) createStates(next func()) {
	var ps []*partition
	var topics []*topic
	for _, p := range c.cluster.partitions {
		if !p.known && len(c.cluster.liveOf(p.replicas)) > 0 {
			ps = append(ps, p)
			topics = xslices.AppendNew(topics, p.topic)
		}
	}
	b := c.newBatch()
	create := func(path string, one func()) { // an error means that the node exists already
		c.write([]node.StoreOp{{Kind: node.Create, Path: path}}, func([]node.Stat, error) { one() })
	}
	c.session.all(len(topics), func(i int, one func()) { create(partsPath(topics[i].name), one) }, func() {
		c.session.all(len(ps), func(i int, one func()) { create(partitionDir(ps[i].id), one) }, func() {
			c.session.all(len(ps), func(i int, one func()) { c.createState(ps[i], b, one) }, func() {
				b.send()
				next()
			})
		})
	})
}

func (c *Controller) createState(p *partition, b *batch, one func()) {
	live := c.cluster.liveOf(p.replicas)
	s := State{Leader: live[0], LeaderEpoch: 0, ControllerEpoch: c.epoch, ISR: live}
	create := node.StoreOp{Kind: node.Create, Path: p.statePath, Data: s.Encode()}
	c.write([]node.StoreOp{create}, func(stats []node.Stat, err error) {
		if err == nil {
			p.known, p.state, p.version = true, s, stats[0].Version
			c.traceState(TraceStoreWrite, p, s, p.version, "new-partition")
			b.leaderAndISR(live, p, true)
			one()
			return
		}
		// The state exists already. A previous controller wrote it, or this one did and the
		// answer was lost.
		c.readState(p, func() {
			if p.known {
				b.leaderAndISR(p.replicas, p, false)
			}
			one()
		})
	})
}
