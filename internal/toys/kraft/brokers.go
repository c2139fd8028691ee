package kraft

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/kraft/metadata"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// register assigns an epoch to a broker. It refuses a new incarnation while the session of
// the previous one is valid, since that may still be running.
func (a *active) register(m *BrokerRegistrationRequest, reply func(node.Message)) {
	b := a.image.Broker(m.Broker)
	answer := func(epoch int64) func(bool) {
		return func(committed bool) {
			if !committed {
				reply(&BrokerRegistrationResponse{Error: protocol.NotController})
				return
			}
			reply(&BrokerRegistrationResponse{Epoch: epoch})
		}
	}
	if b != nil && b.Incarnation == m.Incarnation {
		a.touch(m.Broker)
		a.whenCommitted(b.Epoch+1, answer(b.Epoch))
		return
	}
	if b != nil && a.c.env.Now()-a.sessions[m.Broker] < a.c.cfg.SessionTimeout {
		reply(&BrokerRegistrationResponse{Error: DuplicateBrokerRegistration})
		return
	}
	if b != nil && !b.Fenced {
		a.fence(b.ID)
	}
	if a.over() {
		return
	}
	a.touch(m.Broker)
	epoch := a.image.Offset
	a.write([]metadata.Record{&metadata.RegisterBroker{Broker: m.Broker, Incarnation: m.Incarnation}}, answer(epoch))
	a.c.env.Trace(node.Trace{What: "registered", Peer: protocol.Broker(m.Broker), Version: epoch})
}

// heartbeat extends a broker's session. It unfences the broker once it has applied its own
// registration. As in Kafka, a fenced broker that returns may therefore serve again before
// it knows that others lead now. With self-fencing, it must also have applied the record
// that fenced it.
func (a *active) heartbeat(m *BrokerHeartbeatRequest, reply func(node.Message)) {
	b := a.image.Broker(m.Broker)
	if b == nil || b.Epoch != m.Epoch && a.c.cfg.Guards.BrokerEpoch {
		reply(&BrokerHeartbeatResponse{Error: protocol.StaleBrokerEpoch})
		return
	}
	a.touch(m.Broker)
	caughtUp := m.Applied > b.Epoch
	if a.c.cfg.Guards.SelfFencing {
		caughtUp = caughtUp && m.Applied >= a.fencedAt[b.ID]
	}
	if !b.Fenced || !caughtUp || m.WantFence {
		reply(&BrokerHeartbeatResponse{CaughtUp: caughtUp, Fenced: b.Fenced})
		return
	}
	a.c.env.Trace(node.Trace{What: "unfenced", Peer: protocol.Broker(m.Broker), Version: a.image.Offset})
	a.unfence(b, func(committed bool) {
		if !committed {
			reply(&BrokerHeartbeatResponse{Error: protocol.NotController})
			return
		}
		reply(&BrokerHeartbeatResponse{CaughtUp: true})
	})
}

func (a *active) touch(broker int32) { a.sessions[broker] = a.c.env.Now() }

// unfence allows a broker to lead and to be in sync again. It becomes the leader of
// partitions that have none, if it is an in-sync replica there.
func (a *active) unfence(b *metadata.Broker, done func(bool)) {
	records := []metadata.Record{&metadata.BrokerChange{Broker: b.ID, Epoch: b.Epoch, Fenced: false}}
	for _, p := range a.image.Partitions() {
		s := a.image.Partition(p)
		if s.Leader == metadata.NoLeader && slices.Contains(s.ISR, b.ID) {
			leader := b.ID
			records = append(records, &metadata.PartitionChange{Topic: s.TopicID, Index: p.Index, Leader: &leader})
		}
	}
	a.write(records, done)
}

// fence marks a broker as fenced, removes it from the in-sync replicas, and elects new
// leaders for the partitions that it led. The last in-sync replica of a partition stays in
// sync, since no other is certain to have all records.
func (a *active) fence(id int32) {
	b := a.image.Broker(id)
	var records []metadata.Record
	for _, p := range a.image.Partitions() {
		s := a.image.Partition(p)
		if s.Leader != id && !slices.Contains(s.ISR, id) {
			continue
		}
		change := &metadata.PartitionChange{Topic: s.TopicID, Index: p.Index}
		isr := without(s.ISR, id)
		if len(isr) > 0 && len(isr) < len(s.ISR) {
			change.ISR = isr
		}
		if s.Leader == id {
			leader := a.choose(s.Replicas, isr, id)
			change.Leader = &leader
		}
		if change.ISR != nil || change.Leader != nil {
			records = append(records, change)
		}
	}
	records = append(records, &metadata.BrokerChange{Broker: id, Epoch: b.Epoch, Fenced: true})
	a.c.env.Trace(node.Trace{What: "fenced", Peer: protocol.Broker(id), Version: a.image.Offset})
	a.write(records, nil)
	a.fencedAt[id] = a.image.Offset
}

// choose returns the first replica in the order of the assignment that is in sync and not
// fenced. It never returns the broker not, which is about to be fenced.
func (a *active) choose(replicas, isr []int32, not int32) int32 {
	for _, r := range replicas {
		if r != not && slices.Contains(isr, r) && a.image.Active(r) {
			return r
		}
	}
	return metadata.NoLeader
}

// expireSessions fences the brokers whose session has expired.
func (a *active) expireSessions() {
	now := a.c.env.Now()
	var expired []int32
	for _, b := range a.image.Brokers() {
		if !b.Fenced && now-a.sessions[b.ID] >= a.c.cfg.SessionTimeout {
			expired = append(expired, b.ID)
		}
	}
	for _, id := range expired {
		if !a.over() {
			a.fence(id)
		}
	}
}

// createTopics creates the configured topics that do not exist, once all brokers are active
// or TopicWait has passed.
func (a *active) createTopics() {
	if len(a.image.Topics()) >= len(a.c.cfg.Topics) {
		return
	}
	alive := xslices.Filter(a.c.cfg.Brokers, a.image.Active)
	all := len(alive) == len(a.c.cfg.Brokers)
	if !all && a.c.env.Now()-a.since < a.c.cfg.TopicWait {
		return
	}
	for len(a.image.Topics()) < len(a.c.cfg.Topics) {
		t := a.c.cfg.Topics[len(a.image.Topics())]
		if len(alive) < t.Replication || a.over() {
			return
		}
		assignment := make([][]int32, t.Partitions)
		for i := range assignment {
			for j := range t.Replication {
				assignment[i] = append(assignment[i], alive[(i+j)%len(alive)])
			}
		}
		a.createTopic(t.Name, assignment, nil)
	}
}

func (a *active) createTopic(name string, assignment [][]int32, done func(committed bool)) {
	id := uint32(len(a.image.Topics()))
	records := []metadata.Record{&metadata.Topic{ID: id, Name: name}}
	for i, replicas := range assignment {
		records = append(records, &metadata.Partition{
			Topic: id, Index: int32(i), Replicas: replicas, ISR: replicas, Leader: replicas[0],
		})
	}
	a.write(records, done)
}

// without returns a copy of ids without id.
func without(ids []int32, id int32) []int32 {
	return slices.DeleteFunc(slices.Clone(ids), func(other int32) bool { return other == id })
}
