package kafka

import "github.com/stalemate-io/stalemate/internal/systems"

// This file tells the faults drop-updates and reorder-updates how to recognise a metadata update on
// the network. With ZooKeeper, an update is an UpdateMetadata request that the controller pushes to
// a broker. With KRaft, it is a Fetch request from a broker to the controller.
//
// Cluster is a Kafka that the run has started. adopted is one in the user's containers, and
// adoptedQuorum is the same with KRaft.

// keyFetch is the API key of a Fetch request.
const keyFetch = 1

func (m Mode) updates() systems.Updates {
	if m == ZooKeeper {
		return systems.Updates{By: systems.ByPush}
	}
	return systems.Updates{By: systems.ByFetch}
}

// updatePattern matches the request that carries updates, by its API key.
func (m Mode) updatePattern() systems.Pattern {
	if m == ZooKeeper {
		return updateMetadataPattern
	}
	return systems.Pattern{Offset: updateMetadataPattern.Offset, Bytes: []byte{0, keyFetch}}
}

// Updates implements systems.ClusterAbilities.Updates.
func (c *Cluster) Updates() systems.Updates { return c.options.Mode.updates() }

// UpdatePattern implements systems.ClusterAbilities.UpdatePattern.
func (c *Cluster) UpdatePattern(_, _ string) systems.Pattern { return c.options.Mode.updatePattern() }

const hiddenByTLS = "the brokers and the controller use TLS between them, which hides the updates among other requests"

// Updates implements systems.ClusterAbilities.Updates. With TLS, it also says why updates cannot be recognised.
func (a *adopted) Updates() systems.Updates {
	updates := a.options.Mode.updates()
	if a.pushesUseTLS || a.votersUseTLS {
		updates.WhyHidden = hiddenByTLS
	}
	return updates
}

// UpdatePattern implements systems.ClusterAbilities.UpdatePattern.
func (a *adopted) UpdatePattern(_, _ string) systems.Pattern { return ZooKeeper.updatePattern() }

// UpdatePattern implements systems.ClusterAbilities.UpdatePattern. The pattern includes the controller's port, since a
// node that is also a broker receives the fetches of partition replicas on another port.
func (q *adoptedQuorum) UpdatePattern(controller, _ string) systems.Pattern {
	pattern := KRaft.updatePattern()
	controllerPort := responsePattern(q.voters[controller]).FromPort
	pattern.ToPort = controllerPort
	return pattern
}
