package push

import "github.com/stalemate-io/stalemate/internal/systems/protocol"

// brokersChanged is the watch on the registrations. The event reads them when its turn
// comes, not when the watch fires (KAFKA-5642).
func (c *Controller) brokersChanged() {
	c.put(func(done func()) {
		c.session.children(brokerIDsPath, c.brokersChanged, func(names []string, _ error) {
			c.brokerEpochs(names, func(ids []int32, epochs map[int32]int64) { c.brokerChange(ids, epochs, done) })
		})
	})
}

// brokerChange compares the registered brokers with those that the controller knows. It
// handles brokers that are new, brokers that are gone, and brokers that restarted before
// the controller noticed that they were gone (KIP-380).
func (c *Controller) brokerChange(ids []int32, epochs map[int32]int64, done func()) {
	k := c.cluster
	var added, bounced []int32
	for _, id := range ids {
		switch {
		case !k.isLive(id):
			added = append(added, id)
		case epochs[id] > k.epochs[id] && c.cfg.Guards.BrokerEpoch:
			bounced = append(bounced, id)
		}
	}
	dead := minus(k.live, ids)

	// Channels first: the queue of a broker that is gone is dropped.
	for _, id := range bounced {
		k.channels[id].close("broker " + itoa(id) + " was restarted")
		k.channels[id] = &channel{c: c, to: protocol.Node(id)}
	}
	for _, id := range dead {
		k.channels[id].close("broker " + itoa(id) + " is gone")
		delete(k.channels, id)
	}

	for _, id := range added {
		c.addBroker(id, epochs[id])
	}
	c.startup(added, func() {
		for _, id := range bounced {
			k.removeLive(id)
		}
		c.failure(bounced, func() {
			for _, id := range bounced {
				k.addLive(id, epochs[id])
			}
			c.startup(bounced, func() {
				for _, id := range dead {
					k.removeLive(id)
				}
				c.failure(dead, func() { c.bootstrap(done) })
			})
		})
	})
}

// startup handles brokers that have registered. It tells the other brokers about them and
// sends them the whole state. Partitions without a leader may get one now.
func (c *Controller) startup(ids []int32, next func()) {
	if len(ids) == 0 {
		next()
		return
	}
	c.sendMetadata(minus(c.cluster.live, ids))
	c.sendMetadata(ids, c.cluster.partitions...)
	// Roles come last. As with every LeaderAndIsr, all brokers also get the state of these
	// partitions.
	roles := c.newBatch()
	for _, id := range ids {
		for _, p := range c.cluster.hosted(id) {
			roles.leaderAndISR([]int32{id}, p, false)
		}
	}
	roles.send()
	c.electLeaderless(func() { c.resumeReassignments(next) })
}

// failure handles brokers that are gone. It elects new leaders for the partitions that they
// led, and then removes them from the in-sync sets. They are not told that they were
// deposed, since they are considered dead.
func (c *Controller) failure(ids []int32, next func()) {
	if len(ids) == 0 {
		next()
		return
	}
	before := c.pushes
	c.electLeaderless(func() {
		c.replicasOffline(ids, func() {
			if c.pushes == before {
				c.sendMetadata(c.cluster.live)
			}
			next()
		})
	})
}

// replicasOffline removes brokers from the in-sync sets of their partitions, one broker
// after the other.
func (c *Controller) replicasOffline(ids []int32, done func()) {
	inTurn(ids, func(gone int32, next func()) {
		affected := c.cluster.knownPartitions(func(p *partition) bool {
			return contains(p.replicas, gone) && (contains(p.state.ISR, gone) || p.state.Leader == gone)
		})
		c.changeAndSend(affected, "replica-offline", c.withoutReplica(gone), func([]outcome) { next() })
	}, done)
}
