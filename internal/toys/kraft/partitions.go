package kraft

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/kraft/metadata"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

func (a *active) refuseAdmin(reply func(node.Message), code protocol.Code) {
	reply(&protocol.AdminResponse{Error: code, Controller: string(a.c.env.Self())})
}

// electLeaders makes the requested replica, or the preferred one, the leader of a
// partition. It must be in sync.
func (a *active) electLeaders(m *protocol.ElectLeadersRequest, reply func(node.Message)) {
	s := a.image.Partition(m.Partition)
	if s == nil {
		a.refuseAdmin(reply, protocol.UnknownTopicOrPartition)
		return
	}
	leader := m.Target
	if leader == protocol.NoLeader {
		leader = s.Replicas[0]
	}
	switch {
	case s.Leader == leader:
		a.refuseAdmin(reply, protocol.ElectionNotNeeded)
	case !slices.Contains(s.ISR, leader) || !a.image.Active(leader):
		a.refuseAdmin(reply, protocol.EligibleLeadersNotAvail)
	default:
		a.change(s, &metadata.PartitionChange{Leader: &leader}, reply)
	}
}

// createForClient creates a topic for a client. It refuses to until the configured topics
// exist.
func (a *active) createForClient(m *protocol.CreateTopicRequest, reply func(node.Message)) {
	code := m.Check()
	for _, replicas := range m.Replicas {
		for i, r := range replicas {
			if !a.image.Active(r) || slices.Contains(replicas[:i], r) {
				code = protocol.ReplicaNotAvailable
			}
		}
		if len(replicas) == 0 || len(a.image.Topics()) < len(a.c.cfg.Topics) {
			code = protocol.ReplicaNotAvailable
		}
	}
	if a.topic(m.Topic) != nil {
		code = protocol.TopicAlreadyExists
	}
	if code != protocol.None {
		a.refuseAdmin(reply, code)
		return
	}
	a.createTopic(m.Topic, m.Replicas, a.answerTopic(reply))
}

// deleteTopic deletes a topic even if some brokers are down: they read it in the log later.
func (a *active) deleteTopic(m *protocol.DeleteTopicRequest, reply func(node.Message)) {
	t := a.topic(m.Topic)
	if t == nil {
		a.refuseAdmin(reply, protocol.UnknownTopicOrPartition)
		return
	}
	a.write([]metadata.Record{&metadata.RemoveTopic{ID: t.ID}}, a.answerTopic(reply))
}

// topic returns the topic of that name, or nil if there is none.
func (a *active) topic(name string) *metadata.Topic {
	topics := a.image.Topics()
	i := slices.IndexFunc(topics, func(t metadata.Topic) bool { return t.Name == name })
	if i < 0 || name == "" {
		return nil
	}
	return &topics[i]
}

// answerTopic returns a callback that answers a client when its change is committed, or
// when the controller is deposed and cannot know whether it will be.
func (a *active) answerTopic(reply func(node.Message)) func(committed bool) {
	return func(committed bool) {
		r := &protocol.AdminResponse{Leader: protocol.NoLeader, LeaderEpoch: -1, Version: -1, Controller: a.c.leader()}
		if !committed {
			r.Error = protocol.RequestTimedOut
		}
		reply(r)
	}
}

// change writes a change to a partition for a client, and answers with the partition's new
// state when it is committed. If the controller is deposed first, the outcome is unknown.
func (a *active) change(s *metadata.PartitionState, c *metadata.PartitionChange, reply func(node.Message)) {
	p := s.Partition
	c.Topic, c.Index = s.TopicID, p.Index
	a.write([]metadata.Record{c}, func(committed bool) {
		if !committed {
			reply(&protocol.AdminResponse{Error: protocol.RequestTimedOut, Controller: a.c.leader()})
			return
		}
		s := a.c.image.Partition(p) // as this change left it
		reply(&protocol.AdminResponse{
			Leader: s.Leader, LeaderEpoch: s.LeaderEpoch, Version: s.Offset, Controller: string(a.c.env.Self()),
		})
	})
}

// reassign begins to move a partition to other brokers. If all of them are in sync, the
// move is complete at once. Otherwise it is completed by the AlterPartition that adds the
// last of them to the in-sync replicas.
func (a *active) reassign(m *protocol.AlterReassignmentRequest, reply func(node.Message)) {
	s := a.image.Partition(m.Partition)
	if s == nil {
		a.refuseAdmin(reply, protocol.UnknownTopicOrPartition)
		return
	}
	isValid := len(m.Replicas) > 0
	for i, r := range m.Replicas {
		isValid = isValid && a.image.Broker(r) != nil && !slices.Contains(m.Replicas[:i], r)
	}
	if !isValid {
		a.refuseAdmin(reply, InvalidReplicaAssignment)
		return
	}
	c := &metadata.PartitionChange{Replicas: slices.Clone(s.Replicas), Target: slices.Clone(m.Replicas)}
	for _, r := range m.Replicas {
		c.Replicas = xslices.AppendNew(c.Replicas, r)
	}
	a.complete(s, c, s.ISR)
	a.change(s, c, reply)
}

// complete finishes a reassignment if all its targets are in isr. It adds to the change c
// that the other replicas are removed, and that the first eligible target leads.
func (a *active) complete(s *metadata.PartitionState, c *metadata.PartitionChange, isr []int32) {
	target := s.Target
	if c.Target != nil {
		target = c.Target
	}
	isOutOfSync := func(r int32) bool { return !slices.Contains(isr, r) }
	if len(target) == 0 || slices.ContainsFunc(target, isOutOfSync) {
		return
	}
	c.Replicas, c.Target = target, []int32{}
	c.ISR = slices.DeleteFunc(slices.Clone(isr), func(r int32) bool { return !slices.Contains(target, r) })
	leader := a.choose(target, c.ISR, metadata.NoLeader)
	removed := slices.ContainsFunc(s.Replicas, func(r int32) bool { return !slices.Contains(target, r) })
	if leader != s.Leader || removed {
		// This starts a new leader epoch even if the leader stays. A removed replica
		// deletes its log. If the partition is moved back to it, the leader must not
		// believe that it still has the old records.
		c.Leader = &leader
	}
}

// alterPartition changes the in-sync replicas at the request of a partition's leader. The
// leader must know the current state: its own broker epoch, the leader epoch, the partition
// epoch, and the broker epochs of the in-sync replicas.
func (a *active) alterPartition(m *AlterPartitionRequest, reply func(node.Message)) {
	s := a.image.Partition(m.Partition)
	if code := a.checkAlter(m, s); code != protocol.None {
		a.c.env.Trace(node.Trace{What: "alter-refused", Key: m.Partition.String(), Peer: protocol.Broker(m.Broker), Epoch: m.LeaderEpoch, Why: string(code)})
		reply(&AlterPartitionResponse{Error: code})
		return
	}
	isr := make([]int32, len(m.ISR))
	for i, r := range m.ISR {
		isr[i] = r.Broker
	}
	c := &metadata.PartitionChange{Topic: s.TopicID, Index: m.Partition.Index, ISR: isr}
	a.complete(s, c, isr)
	a.write([]metadata.Record{c}, func(committed bool) {
		if !committed {
			reply(&AlterPartitionResponse{Error: protocol.NotController})
			return
		}
		s := a.c.image.Partition(m.Partition)
		reply(&AlterPartitionResponse{Leader: s.Leader, LeaderEpoch: s.LeaderEpoch, PartitionEpoch: s.PartitionEpoch, ISR: s.ISR})
	})
}

// checkAlter checks an AlterPartitionRequest, in the order of Kafka's
// ReplicationControlManager.
func (a *active) checkAlter(m *AlterPartitionRequest, s *metadata.PartitionState) protocol.Code {
	byEpoch := a.c.cfg.Guards.BrokerEpoch
	b := a.image.Broker(m.Broker)
	switch {
	case b == nil || byEpoch && b.Epoch != m.BrokerEpoch:
		return protocol.StaleBrokerEpoch
	case s == nil:
		return protocol.UnknownTopicOrPartition
	case m.LeaderEpoch > s.LeaderEpoch || m.PartitionEpoch > s.PartitionEpoch:
		return protocol.NotController // the leader has a newer state, so this controller was deposed
	case m.LeaderEpoch < s.LeaderEpoch:
		return protocol.FencedLeaderEpoch
	case m.PartitionEpoch < s.PartitionEpoch:
		return protocol.InvalidUpdateVersion
	case m.Broker != s.Leader:
		return protocol.NotLeaderOrFollower
	}
	for _, r := range m.ISR {
		member := a.image.Broker(r.Broker)
		switch {
		case member == nil || member.Fenced || !slices.Contains(s.Replicas, r.Broker):
			return IneligibleReplica
		case byEpoch && r.BrokerEpoch >= 0 && r.BrokerEpoch != member.Epoch:
			return IneligibleReplica
		}
	}
	if !slices.ContainsFunc(m.ISR, func(r InSync) bool { return r.Broker == m.Broker }) {
		return IneligibleReplica
	}
	return protocol.None
}
