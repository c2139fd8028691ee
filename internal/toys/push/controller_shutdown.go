package push

import (
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// controlledShutdown moves leadership away from a broker that is about to stop. Then it
// stops the broker's other replicas and removes them from the in-sync sets. Partitions with
// one replica stay where they are.
func (c *Controller) controlledShutdown(r *ControlledShutdownRequest, reply func(node.Message)) {
	k := c.cluster
	if !k.isLive(r.Broker) || c.cfg.Guards.BrokerEpoch && r.BrokerEpoch < k.epochs[r.Broker] {
		reply(&ControlledShutdownResponse{Error: protocol.StaleBrokerEpoch})
		return
	}
	k.shuttingDown = union(k.shuttingDown, []int32{r.Broker})
	var led, followed []*partition
	for _, p := range k.hosted(r.Broker) {
		switch {
		case len(p.replicas) == 1:
		case p.state.Leader == r.Broker:
			led = append(led, p)
		default:
			followed = append(followed, p)
		}
	}
	c.changeAndSend(led, "controlled-shutdown", c.shutdownElection, func([]outcome) {
		var inSync []*partition
		stop := c.newBatch()
		for _, p := range followed {
			stop.stopReplica([]int32{r.Broker}, p, false)
			if contains(p.state.ISR, r.Broker) {
				inSync = append(inSync, p)
			}
		}
		stop.send()
		c.changeAndSend(inSync, "controlled-shutdown", c.withoutReplica(r.Broker), func([]outcome) {
			answer := &ControlledShutdownResponse{}
			for _, p := range led {
				if p.state.Leader == r.Broker {
					answer.Remaining = append(answer.Remaining, p.id)
				}
			}
			reply(answer)
		})
	})
}
