package nats

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/roster"
)

// serverIdentity is a server as it names itself.
type serverIdentity struct {
	ID        string `json:"id"`
	Name      string `json:"name"`
	Cluster   string `json:"cluster"`
	JetStream bool   `json:"jetstream"`
}

// clusterView is the cluster as one node tells it.
type clusterView struct {
	node string
	serverIdentity
	// advertised are the client addresses of all servers, unless these are set not to tell them. A
	// server may have several.
	advertised []string
	// all are the servers that have answered a roll call, which the user may not be allowed to make.
	all []serverIdentity
}

// lacksJetStream reports whether the server has found others, and none of them runs JetStream.
func (v clusterView) lacksJetStream() bool {
	return !v.JetStream && len(v.all) > 1 && !slices.ContainsFunc(v.all, func(server serverIdentity) bool { return server.JetStream })
}

// fetchRoster implements systems.Adoption.Roster.
func (s *System) fetchRoster(ctx context.Context, site systems.Site) ([]systems.RosterEntry, error) {
	c, err := s.on(siteHosts{site: site})
	if err != nil {
		return nil, &systems.DeniedError{Err: err}
	}
	views, err := c.askViews(ctx)
	if err != nil {
		return nil, err
	}
	return entriesOf(site, views)
}

// siteHosts are the nodes of a site. They cannot be broken.
type siteHosts struct {
	systems.Foreign
	site systems.Site
}

func (h siteHosts) Nodes() []string               { return h.site.Nodes() }
func (h siteHosts) ClientAddr(node string) string { return h.site.ClientAddr(node) }

// askViews asks all nodes. It fails if they are not one cluster.
func (c *cluster) askViews(ctx context.Context) ([]clusterView, error) {
	views, err := roster.Ask(ctx, c.Nodes(), c.askView)
	if err != nil {
		return nil, err
	}
	first := views[0]
	for _, v := range views {
		if v.ID != first.ID && (v.Cluster != first.Cluster || v.Cluster == "") {
			return nil, roster.Apart(first.node, v.node)
		}
		// Two clusters may have the same name.
		if len(first.all) > 0 && !slices.ContainsFunc(first.all, func(server serverIdentity) bool { return server.ID == v.ID }) {
			return nil, fmt.Errorf("%s has no route to %s; if they belong to different clusters, name the nodes of one with --services, --containers, --pods or --ssh", first.node, v.node)
		}
	}
	return views, nil
}

func (c *cluster) askView(ctx context.Context, node string) (clusterView, error) {
	quiet := nats.ErrorHandler(func(*nats.Conn, *nats.Subscription, error) {})
	conn, err := nats.Connect("nats://"+c.ClientAddr(node), append([]nats.Option{nats.NoReconnect(), quiet}, c.access...)...)
	if err != nil {
		return clusterView{}, c.explain(err)
	}
	defer conn.Close()
	v := clusterView{node: node, serverIdentity: serverIdentity{ID: conn.ConnectedServerId(), Name: conn.ConnectedServerName(), Cluster: conn.ConnectedClusterName()}}
	v.JetStream, _ = conn.ConnectedServerJetStream()
	if v.Cluster == "" {
		v.all = []serverIdentity{v.serverIdentity}
		return v, nil
	}
	v.all = rollCall(ctx, conn)
	for _, text := range conn.DiscoveredServers() {
		if u, err := url.Parse(text); err == nil {
			v.advertised = append(v.advertised, u.Host)
		}
	}
	return v, ctx.Err()
}

const (
	// rollSubject is answered by every server, for users of any account, with that account's connections.
	rollSubject = "$SYS.REQ.SERVER.PING.CONNZ"
	// nextAnswerTimeout is how long the next answer is waited for.
	nextAnswerTimeout = 300 * time.Millisecond
)

// rollCall returns the servers in the cluster of a connection.
func rollCall(ctx context.Context, conn *nats.Conn) (all []serverIdentity) {
	answers, err := conn.SubscribeSync(conn.NewInbox())
	if err != nil || conn.PublishRequest(rollSubject, answers.Subject, []byte(`{"limit":1}`)) != nil {
		return nil
	}
	for ctx.Err() == nil {
		message, err := answers.NextMsg(nextAnswerTimeout)
		if err != nil {
			break
		}
		var answer struct {
			Server serverIdentity `json:"server"`
		}
		if json.Unmarshal(message.Data, &answer) == nil && answer.Server.Cluster == conn.ConnectedClusterName() {
			all = append(all, answer.Server)
		}
	}
	return all
}

func entriesOf(site systems.Site, views []clusterView) (entries []systems.RosterEntry, err error) {
	var advertised []string
	nodes := map[string][]string{}
	for _, v := range views {
		advertised = append(advertised, v.advertised...)
		nodes[v.ID] = append(nodes[v.ID], v.node)
	}
	slices.Sort(advertised)
	advertised = slices.Compact(advertised)
	listed := map[string]bool{}
	add := func(name, container string, addresses ...string) {
		entries = append(entries, systems.RosterEntry{Name: "server " + name, Role: "server", Container: container, Addresses: addresses, Node: true})
	}
	all := views[0].all
	located := map[string]bool{}
	for _, address := range advertised {
		if container := site.Locate(address); container != "" {
			located[container] = true
		}
	}
	for _, v := range views {
		if len(all) > 0 && len(located) >= len(all) && !located[v.node] {
			continue // a proxy, since all servers are elsewhere
		}
		node, err := roster.Behind(site, nodes[v.ID], advertised)
		if err != nil {
			return nil, err
		}
		if node == v.node {
			listed[node] = true
			add(v.Name, node)
		}
	}
	var elsewhere []string
	for _, address := range advertised {
		switch container := site.Locate(address); {
		case container == "":
			elsewhere = append(elsewhere, address)
		case !listed[container]:
			listed[container] = true
			add(address, container)
		}
	}
	switch {
	case len(all) == 0 && len(advertised) == 0:
		return nil, fmt.Errorf("the servers do not list each other: they advertise no addresses, and this user gets no answer to %s: %w", rollSubject, errors.ErrUnsupported)
	case len(all) == 0:
		for _, address := range elsewhere {
			add(address, "", address)
		}
	case len(all) > len(entries): // otherwise they are further addresses of the same servers
		for _, server := range all {
			if nodes[server.ID] == nil {
				add(server.Name, "", elsewhere...)
			}
		}
	}
	return entries, nil
}
