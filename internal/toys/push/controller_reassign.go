package push

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// reassign moves a partition to other brokers. It answers once the plan is stored and the
// new replicas know of it. The move ends later, when they are in sync. The first replica of
// the new assignment then becomes the leader, even if the old leader stays in the
// assignment; Kafka would keep the old leader.
//
// The steps are named as in Kafka: U stores the plan, A adds the new replicas, and B
// removes the old ones. Only the topic's node stores the plan durably, so it is updated
// (B6) after everything else is done.
func (c *Controller) reassign(r *protocol.AlterReassignmentRequest, reply func(node.Message)) {
	p := c.cluster.byID[r.Partition]
	switch {
	case p == nil || !p.known:
		reply(c.answer(outcome{code: protocol.UnknownTopicOrPartition}))
		return
	case !c.eligible(r.Replicas):
		reply(c.answer(outcome{code: protocol.EligibleLeadersNotAvail}))
		return
	}
	origin := minus(p.replicas, p.adding)
	dropped := minus(p.adding, r.Replicas)
	before := *p
	p.adding, p.removing = minus(r.Replicas, origin), minus(origin, r.Replicas)
	p.replicas = union(r.Replicas, origin)
	c.writeTopic(p.topic, func(err error) { // U1
		if err != nil {
			p.replicas, p.adding, p.removing = before.replicas, before.adding, before.removing
			reply(c.answer(outcome{code: protocol.RequestTimedOut}))
			return
		}
		c.dropReplicas(p, dropped, func() { // U3
			c.advance(p, func(o outcome) {
				if o.code != protocol.None {
					o.code = protocol.RequestTimedOut // the plan is stored and will be continued
				}
				reply(c.answer(o))
			})
		})
	})
}

// eligible reports whether a partition can be assigned to the brokers: all must be live and
// different.
func (c *Controller) eligible(brokers []int32) bool {
	for i, b := range brokers {
		if !c.cluster.isLive(b) || contains(brokers[:i], b) {
			return false
		}
	}
	return len(brokers) > 0
}

// writeTopic writes a topic's assignments. The write fails if another node has written
// since. But if an answer was lost, the node may already have this content, which is a
// success.
func (c *Controller) writeTopic(t *topic, then func(error)) {
	set := node.StoreOp{Kind: node.Set, Path: topicPath(t.name), Data: t.node().encode(), Version: t.version}
	if !c.cfg.Guards.ConditionalWrites {
		set.Version = node.AnyVersion
	}
	c.write([]node.StoreOp{set}, func(stats []node.Stat, err error) {
		if err == nil {
			t.version = stats[0].Version
			then(nil)
			return
		}
		c.session.get(set.Path, nil, func(stat node.Stat, data []byte, readErr error) {
			if readErr == nil {
				t.version = stat.Version
				if slices.Equal(data, set.Data) {
					err = nil
				}
			}
			then(err)
		})
	})
}

// advance finishes a reassignment if the new replicas are in sync. Otherwise it tells them
// and the leader about it.
func (c *Controller) advance(p *partition, then func(outcome)) {
	if subset(p.target(), p.state.ISR) {
		c.finishReassignment(p, then)
		return
	}
	c.changeAndSend([]*partition{p}, "reassignment-begun", c.bumpEpoch, func(out []outcome) { // A1, A2
		then(out[0])
	})
}

func (c *Controller) finishReassignment(p *partition, then func(outcome)) {
	leaving := p.removing
	p.replicas, p.adding, p.removing = p.target(), nil, nil // B1, B2

	c.changeAndSend([]*partition{p}, "reassignment-election", c.reassignElection, func(out []outcome) { // B3
		c.dropReplicas(p, leaving, func() { // B4, B5
			c.writeTopic(p.topic, func(error) { // B6, B7
				c.sendMetadata(c.cluster.live, p) // B8
				then(out[0])
			})
		})
	})
}

// dropReplicas removes replicas from the in-sync set, and tells them to stop and to delete
// their data.
func (c *Controller) dropReplicas(p *partition, replicas []int32, done func()) {
	inTurn(replicas, func(gone int32, next func()) {
		b := c.newBatch()
		c.change([]*partition{p}, "replica-dropped", c.withoutReplica(gone), b, func([]outcome) {
			b.stopReplica([]int32{gone}, p, true)
			b.send()
			next()
		})
	}, done)
}

// resumeReassignments continues all reassignments that have begun.
func (c *Controller) resumeReassignments(done func()) {
	inTurn(c.cluster.knownPartitions((*partition).reassigning), func(p *partition, next func()) {
		c.advance(p, func(outcome) { next() })
	}, done)
}

// caughtUp finishes a partition's reassignment, if there is one and the new replicas are in
// sync.
func (c *Controller) caughtUp(p *partition) {
	if !p.reassigning() || !subset(p.target(), p.state.ISR) {
		return
	}
	c.put(func(done func()) {
		if !p.reassigning() || !subset(p.target(), p.state.ISR) {
			done()
			return
		}
		c.finishReassignment(p, func(outcome) { done() })
	})
}
