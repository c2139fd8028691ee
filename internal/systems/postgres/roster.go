package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/roster"
)

// serverView is what the server that answers at a node tells of itself.
type serverView struct {
	node    string
	cluster string // the system identifier, which standbys share with their primary
	address string // at which the server was reached; another than the node's if that is a proxy
	standby bool
	repmgr  bool // it has the database in which repmgr keeps its state, by the usual name
	// upstream is the address of a standby's source. Like the addresses of the receivers, it is hidden from
	// users without pg_read_all_stats.
	upstream  string
	receivers []receiver
}

// receiver is a client of physical replication.
type receiver struct {
	name, address string
	streams       bool // it has what it needs to start from
	replays       bool // it is a standby, and no archive of the log
}

const (
	// A user who may not call pg_control_system gets an error even for a branch that is not taken.
	clusterQuery = `select system_identifier from pg_control_system()`
	selfQuery    = `select host(inet_server_addr()), inet_server_port(), pg_is_in_recovery(), exists (select from pg_database where datname = 'repmgr'),
	(select to_jsonb(r)->>'sender_host' from pg_stat_wal_receiver r)`
	receiversQuery = `select application_name, host(client_addr), state not in ('startup', 'backup'), replay_lsn is not null from pg_stat_replication
	where pid not in (select pid from pg_stat_activity where datid is not null) order by pid`
)

// fetchRoster implements systems.Adoption.Roster.
func (s *System) fetchRoster(ctx context.Context, site systems.Site) ([]systems.RosterEntry, error) {
	access, err := s.Access.Credentials()
	if err != nil {
		return nil, &systems.DeniedError{Err: err}
	}
	servers, err := foreignServers(site, &s.Access, access)
	if err != nil {
		return nil, err
	}
	views, err := (&directory{servers: servers}).askViews(ctx)
	if err != nil {
		return nil, err
	}
	return entriesOf(site, views)
}

// askViews asks all servers. It fails if they are not one cluster.
func (d *directory) askViews(ctx context.Context) ([]serverView, error) {
	views, err := roster.Ask(ctx, d.names(), d.askView)
	if err != nil {
		return nil, err
	}
	for _, v := range views {
		if v.cluster != "" && views[0].cluster != "" && v.cluster != views[0].cluster {
			return nil, roster.Apart(views[0].node, v.node)
		}
	}
	return views, nil
}

func (d *directory) askView(ctx context.Context, node string) (serverView, error) {
	yes := func(value []byte) bool { return string(value) == "t" }
	said, err := d.tell(ctx, node, selfQuery)
	if err != nil {
		return serverView{}, err
	}
	self := said[0]
	v := serverView{node: node, standby: yes(self[2]), repmgr: yes(self[3]), upstream: string(self[4])}
	if self[0] != nil {
		v.address = net.JoinHostPort(string(self[0]), string(self[1]))
	}
	if said, err := d.tell(ctx, node, clusterQuery); err == nil {
		v.cluster = string(said[0][0])
	}
	// A receiver that has chosen a database is one of logical replication, and no member.
	said, err = d.tell(ctx, node, receiversQuery)
	for _, row := range said {
		v.receivers = append(v.receivers, receiver{string(row[0]), string(row[1]), yes(row[2]), yes(row[3])})
	}
	return v, err
}

func (v serverView) role() string {
	if v.standby {
		return "standby"
	}
	return "primary"
}

// isProxied reports whether the server runs elsewhere than at the node.
func (v serverView) isProxied(site systems.Site) bool {
	return !roster.Local(v.address) && site.Locate(v.address) != v.node
}

func entriesOf(site systems.Site, views []serverView) ([]systems.RosterEntry, error) {
	var entries []systems.RosterEntry
	var receivers []receiver
	var standbys int
	listed := map[string]bool{} // containers, and addresses that have none
	// A server's own answer comes before that through a proxy.
	for _, proxied := range []bool{false, true} {
		for _, v := range views {
			e := systems.RosterEntry{Name: v.node, Role: v.role(), Container: v.node, Node: true}
			if proxied {
				e = systems.RosterEntry{Name: "the server behind " + v.node, Role: v.role(), Container: site.Locate(v.address), Addresses: []string{v.address}, Node: true}
			}
			at := cmp.Or(e.Container, v.address)
			if v.isProxied(site) != proxied || listed[at] {
				continue
			}
			listed[at] = true
			entries = append(entries, e)
			receivers = append(receivers, v.receivers...)
			if v.standby {
				standbys++
			}
		}
	}
	if standbys == len(entries) {
		i := slices.IndexFunc(views, func(v serverView) bool { return v.upstream != "" && !listed[site.Locate(v.upstream)] })
		if i < 0 {
			return nil, errors.New("all nodes are standbys, and none names its primary: start it, or promote one")
		}
		return append(entries, systems.RosterEntry{Name: "the source of " + views[i].node, Role: "primary", Addresses: []string{views[i].upstream}, Node: true}), nil
	}
	// A standby may be known by an address that leads to no container, or by none. So the receivers that
	// do not answer are found by counting.
	missing := len(receivers) > standbys
	for _, r := range receivers {
		container := ""
		if !roster.Local(r.address) {
			container = site.Locate(r.address)
		}
		switch {
		case listed[container] || (container == "" && !missing):
			continue
		case r.address == "":
			return nil, fmt.Errorf("%d clients replicate, and %d standbys serve; this user sees where the others are after GRANT pg_read_all_stats", len(receivers), standbys)
		case !r.streams:
			return nil, fmt.Errorf("%s is still copying the data", cmp.Or(container, r.address))
		}
		e := systems.RosterEntry{Name: "the receiver " + r.name, Role: "archive of the log", Addresses: []string{r.address}, Node: r.replays}
		if r.replays {
			e.Role = "standby"
		}
		entries = append(entries, e)
	}
	return entries, nil
}
