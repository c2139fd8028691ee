package kraft

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/internal/toys/kraft/raft"
)

// Guards are the safety rules, each of which can be switched off. In Kafka all are on
// except QuorumConfirm, SelfFencing, DataFlush and TieBreak, which Kafka does not have.
type Guards struct {
	// The rules of the metadata log; package raft describes them.
	PreVote, CheckQuorum, VoteDurability, FsyncBeforeAck, Truncation, OwnEpochCommit, QuorumConfirm bool
	// BrokerEpoch makes the controller refuse requests of an earlier incarnation of a
	// broker. It adds a broker to the in-sync replicas only if it has not restarted since
	// it caught up (KIP-841, KIP-903).
	BrokerEpoch bool

	// SelfFencing makes a broker stop serving if no controller has answered its heartbeats
	// for nine tenths of the session timeout. It continues only when it has applied the
	// record that fenced it. In Kafka, a broker that is cut off from the controllers
	// continues to serve. The guard prevents deposed leaders from serving if ReplicaLagTime
	// is longer than the session timeout and no partition is reassigned: a reassignment can
	// depose a leader at once.
	SelfFencing bool
	// DataFlush makes brokers write a partition's records to disk before they count as
	// replicated. Kafka relies on replication instead.
	DataFlush bool
	// TieBreak keeps two voters that lose their leader at the same moment from splitting the
	// vote. Kafka holds another election instead.
	TieBreak bool
}

// AllGuards returns guards with all rules on that Kafka has, and QuorumConfirm.
func AllGuards() Guards {
	return Guards{
		PreVote: true, CheckQuorum: true, VoteDurability: true, FsyncBeforeAck: true,
		Truncation: true, OwnEpochCommit: true, QuorumConfirm: true, BrokerEpoch: true,
	}
}

// guard is the name of a guard and its field.
type guard struct {
	name string
	at   func(*Guards) *bool
}

var guards = []guard{
	{"pre-vote", func(g *Guards) *bool { return &g.PreVote }},
	{"check-quorum", func(g *Guards) *bool { return &g.CheckQuorum }},
	{"vote-durability", func(g *Guards) *bool { return &g.VoteDurability }},
	{"fsync-before-ack", func(g *Guards) *bool { return &g.FsyncBeforeAck }},
	{"truncation-on-divergence", func(g *Guards) *bool { return &g.Truncation }},
	{"hw-own-epoch", func(g *Guards) *bool { return &g.OwnEpochCommit }},
	{"quorum-confirm", func(g *Guards) *bool { return &g.QuorumConfirm }},
	{"broker-epoch", func(g *Guards) *bool { return &g.BrokerEpoch }},
}

var extras = []guard{
	{"self-fencing", func(g *Guards) *bool { return &g.SelfFencing }},
	{"data-flush", func(g *Guards) *bool { return &g.DataFlush }},
	{"tie-break", func(g *Guards) *bool { return &g.TieBreak }},
}

// GuardNames lists the guards that are on unless switched off.
func GuardNames() []string { return names(guards) }

// ExtraGuardNames lists the guards that are off unless switched on.
func ExtraGuardNames() []string { return names(extras) }

func names(list []guard) []string {
	return xslices.ConvertAll(list, func(g guard) string { return g.name })
}

// Set switches a guard by name.
func (g *Guards) Set(name string, on bool) error {
	for _, s := range slices.Concat(guards, extras) {
		if s.name == name {
			*s.at(g) = on
			return nil
		}
	}
	return fmt.Errorf("kraft has no guard %q; %s",
		name, suggest.Listed(name, append(GuardNames(), ExtraGuardNames()...), "stalemate help guards"))
}

func (g Guards) raft() raft.Guards {
	return raft.Guards{
		PreVote: g.PreVote, CheckQuorum: g.CheckQuorum, VoteDurability: g.VoteDurability,
		FsyncBeforeAck: g.FsyncBeforeAck, Truncation: g.Truncation, OwnEpochCommit: g.OwnEpochCommit,
		QuorumConfirm: g.QuorumConfirm, TieBreak: g.TieBreak,
	}
}
