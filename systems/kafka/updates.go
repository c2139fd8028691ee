package kafka

import "github.com/stalemate-io/stalemate/systems"

var (
	_ systems.Updating = (*Cluster)(nil)
	_ systems.Updating = (*adopted)(nil)
	_ systems.Updating = (*adoptedQuorum)(nil)
)

// keyFetch is the key of the request with which a broker of KRaft reads the metadata log.
const keyFetch = 1

func (m Mode) updates() systems.Updates {
	if m == ZooKeeper {
		return systems.Updates{By: systems.ByPush}
	}
	return systems.Updates{By: systems.ByFetch}
}

func (m Mode) updatePattern() systems.Pattern {
	if m == ZooKeeper {
		return updateMetadataPattern
	}
	return systems.Pattern{Offset: updateMetadataPattern.Offset, Bytes: []byte{0, keyFetch}}
}

// Updates implements systems.Updating.
func (c *Cluster) Updates() systems.Updates { return c.options.Mode.updates() }

// UpdatePattern implements systems.Updating.
func (c *Cluster) UpdatePattern(_, _ string) systems.Pattern { return c.options.Mode.updatePattern() }

const hiddenByTLS = "the brokers and the controller use TLS between them, which hides the updates among other requests"

func (a *adopted) Updates() systems.Updates {
	updates := a.options.Mode.updates()
	if a.pushesUseTLS || a.votersUseTLS {
		updates.WhyHidden = hiddenByTLS
	}
	return updates
}

func (a *adopted) UpdatePattern(_, _ string) systems.Pattern { return ZooKeeper.updatePattern() }

// UpdatePattern names the controller's port, since a node with both roles also serves the fetches of replicas.
func (q *adoptedQuorum) UpdatePattern(controller, _ string) systems.Pattern {
	pattern := KRaft.updatePattern()
	pattern.ToPort = responsePattern(q.voters[controller]).FromPort
	return pattern
}
