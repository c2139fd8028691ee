package push

import (
	"fmt"

	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// Guards are the protections that can be switched off. Each prevents a known bug of Kafka.
// In the zero value all are off; see [AllGuards].
type Guards struct {
	// ControllerEpochGate makes brokers refuse requests of a controller that is older than
	// the newest one they have seen since they booted (KAFKA-532). Off: a deposed
	// controller's pushes replace those of its successor.
	ControllerEpochGate bool
	// ControllerEpochCheck makes every write of the controller conditional on the
	// version of /controller_epoch, and ends what a controller is doing when its
	// session expires (KAFKA-6082, KAFKA-5642). Off: the event under way
	// continues in the next session, and changes the store after a successor has
	// read it; nobody pushes that change.
	ControllerEpochCheck bool
	// ConditionalWrites makes writes of a partition's state conditional on its version.
	// Off: a change that the writer has not seen is overwritten. With DirectISR, the late
	// write of a deposed leader even makes it leader again.
	ConditionalWrites bool
	// LeaderEpochCheck makes brokers ignore a LeaderAndIsr whose leader epoch is not above
	// their own, and a StopReplica below it (KIP-570). Off: a late copy of a push restores
	// an old role.
	LeaderEpochCheck bool
	// ResendOnFailover makes a new controller push all of its state to all
	// brokers. Off: brokers do not learn what its predecessor wrote but did not
	// push.
	ResendOnFailover bool
	// ResendUntilAnswered repeats a push until the broker answers. Off: the controller
	// continues with the next push, so a broker may never get one.
	ResendUntilAnswered bool
	// AnnounceBrokersFirst makes a new controller push the list of live brokers before any
	// role (KAFKA-4443). Off: brokers refuse to follow leaders that they do not know yet,
	// but report no error.
	AnnounceBrokersFirst bool
	// BrokerEpoch distinguishes the incarnations of a broker (KIP-380). The controller
	// notices even a quick restart, and a broker refuses requests that were sent to its
	// previous incarnation. Off: a broker that restarts quickly gets no roles and no
	// metadata.
	BrokerEpoch bool
	// ISROnlyElection makes the controller elect only in-sync replicas. Off: it elects any
	// live replica if none is in sync, and acknowledged records may be lost.
	ISROnlyElection bool
	// FetchLeaderEpoch makes leaders compare the leader epoch in fetch and produce requests
	// with their own. Kafka does so only for a fetch (KIP-320): its produce has no epoch.
	// Off: an old leader serves clients and followers that
	// already know a newer epoch, and a new leader those with an older one.
	FetchLeaderEpoch bool
	// EpochTruncation makes a new follower truncate its log where it diverges from the
	// leader's, according to their epochs (KIP-101, KIP-279). Off: it truncates at its own
	// high watermark, and the logs may differ below it.
	EpochTruncation bool
}

// AllGuards returns guards that are all on, as in Kafka 3.x.
func AllGuards() Guards {
	var g Guards
	for _, e := range guardTable {
		*e.field(&g) = true
	}
	return g
}

// guardTable names the guards, in the order in which they are listed.
var guardTable = []struct {
	name  string
	field func(*Guards) *bool
}{
	{"controller-epoch-gate", func(g *Guards) *bool { return &g.ControllerEpochGate }},
	{"controller-epoch-check", func(g *Guards) *bool { return &g.ControllerEpochCheck }},
	{"conditional-writes", func(g *Guards) *bool { return &g.ConditionalWrites }},
	{"leader-epoch-check", func(g *Guards) *bool { return &g.LeaderEpochCheck }},
	{"resend-on-failover", func(g *Guards) *bool { return &g.ResendOnFailover }},
	{"resend-until-answered", func(g *Guards) *bool { return &g.ResendUntilAnswered }},
	{"announce-brokers-first", func(g *Guards) *bool { return &g.AnnounceBrokersFirst }},
	{"broker-epoch", func(g *Guards) *bool { return &g.BrokerEpoch }},
	{"isr-only-election", func(g *Guards) *bool { return &g.ISROnlyElection }},
	{"fetch-leader-epoch", func(g *Guards) *bool { return &g.FetchLeaderEpoch }},
	{"epoch-truncation", func(g *Guards) *bool { return &g.EpochTruncation }},
}

// GuardNames lists the names that Set accepts.
func GuardNames() []string {
	names := make([]string, len(guardTable))
	for i, e := range guardTable {
		names[i] = e.name
	}
	return names
}

// Set switches a guard by name.
func (g *Guards) Set(name string, on bool) error {
	for _, e := range guardTable {
		if e.name == name {
			*e.field(g) = on
			return nil
		}
	}
	return fmt.Errorf("push has no guard %q; %s", name, suggest.Listed(name, GuardNames(), "stalemate help guards"))
}
