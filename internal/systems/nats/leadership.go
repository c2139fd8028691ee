package nats

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// Leadership implements systems.ClusterAbilities.Leadership. NATS tells clients no terms, but only an election makes a follower lead.
func (c *cluster) Leadership() systems.Leadership {
	if c.keys == nil {
		return systems.Leadership{}
	}
	askers := map[string]*roleAsker{}
	for _, node := range c.Nodes() {
		askers[node] = &roleAsker{keys: c.keys, node: node}
	}
	return systems.Leadership{Nodes: c.Nodes(), Roles: func(ctx context.Context, node string) ([]systems.OwnRole, error) {
		role, err := askers[node].fetchRole(ctx)
		if err == nil {
			c.claimants.Tell(node, role, time.Now())
		}
		return []systems.OwnRole{role}, err
	}}
}

// roleAsker finds out whether one server takes itself for the leader of the stream.
//
// Without the system account, no request goes to one server alone. A request for the stream's state goes to all
// that the server reaches, and each that takes itself for the leader answers with its own name. So the server
// does not lead if there are answers, and none has its name. During an election there is no answer at all. That
// shows that a follower which is awake has not won yet, but is too little to say that a leader has resigned.
type roleAsker struct {
	keys *registers
	node string
	led  bool // by its last answer
}

const (
	// firstAnswerTimeout is how long the first answer is waited for, besides the time of a round trip.
	firstAnswerTimeout = 250 * time.Millisecond
	// formerLeaderTimeout replaces that for a server that has led. Without a leader, servers delay their refusals.
	formerLeaderTimeout = 1500 * time.Millisecond
	// maxOwnAnswerLag is by how much the answer of a former leader may trail its successor's answer.
	maxOwnAnswerLag = 100 * time.Millisecond
)

func (a *roleAsker) fetchRole(ctx context.Context) (role systems.OwnRole, err error) {
	js, err := a.keys.probeOf(a.node)
	if err != nil {
		return role, err
	}
	conn := js.Conn()
	answers, err := conn.SubscribeSync(conn.NewInbox())
	if err != nil {
		return role, err
	}
	defer func() { _ = answers.Unsubscribe() }() // it fails only without a connection
	if err := conn.PublishRequest(jetstream.DefaultAPIPrefix+"STREAM.INFO."+a.keys.stream(), answers.Subject, nil); err != nil {
		return role, err
	}
	if err := conn.FlushWithContext(ctx); err != nil {
		return role, err
	}
	role = a.readAnswers(ctx, answers, conn.ConnectedServerName())
	if !role.Leads { // it may have been paused before its own answer
		err = conn.FlushWithContext(ctx)
	}
	if err = errors.Join(err, ctx.Err()); err == nil && role.Known {
		a.led = role.Leads
	}
	return role, err
}

func (a *roleAsker) readAnswers(ctx context.Context, answers *nats.Subscription, server string) (role systems.OwnRole) {
	role.Known = !a.led
	wait := firstAnswerTimeout
	if a.led {
		wait = formerLeaderTimeout
	}
	for {
		limited, cancel := context.WithTimeout(ctx, wait)
		message, err := answers.NextMsgWithContext(limited)
		cancel()
		var info jetstream.StreamInfo
		if err != nil || json.Unmarshal(message.Data, &info) != nil {
			return role
		}
		role = systems.OwnRole{Known: true, Leads: namesLeader(&info, server)}
		if role.Leads || !a.led {
			return role
		}
		wait = maxOwnAnswerLag
	}
}

// namesLeader reports whether an answer has a server as the leader. A refusal is an empty answer.
func namesLeader(info *jetstream.StreamInfo, server string) bool {
	if info.Cluster == nil {
		return info.Config.Name != "" // it is the only server
	}
	return info.Cluster.Leader != "" && info.Cluster.Leader == server
}
