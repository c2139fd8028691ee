package redis

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/gomodule/redigo/redis"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/roster"
)

// server is a master or a replica, as it describes itself.
type server struct {
	node, id string
	// container is where it runs, if it tells that. The node at which it answers may be a proxy.
	container string
	master    string   // the address that it replicates from; "" for a master
	replicas  []string // the addresses of the replicas that are connected to it
}

// clusterSurvey is a cluster as its servers and Sentinels describe it.
type clusterSurvey struct {
	servers   []server // without proxies
	sentinels []sentinel
}

// fetchRoster implements systems.Adoption.Roster.
func (s *System) fetchRoster(ctx context.Context, site systems.Site) ([]systems.RosterEntry, error) {
	access, err := s.access.Credentials()
	if err != nil {
		return nil, &systems.DeniedError{Err: err}
	}
	found, err := (&directory{access: access}).surveyCluster(ctx, site)
	if err != nil {
		return nil, err
	}
	return found.rosterEntries(site), nil
}

// surveyCluster asks the nodes, and the Sentinels that watch them. It fails if they are not one cluster.
func (d *directory) surveyCluster(ctx context.Context, site systems.Site) (found clusterSurvey, err error) {
	answering, err := roster.Ask(ctx, site.Nodes(), func(ctx context.Context, node string) (server, error) {
		fields, err := d.fields(ctx, site.ClientAddr(node), "default")
		if err != nil {
			return server{}, err
		}
		s := serverIn(node, fields)
		// Since version 6.2, a server tells at which address it was reached.
		self, _ := redis.String(d.ask(ctx, site.ClientAddr(node), "CLIENT", "INFO"))
		if at := pairs(strings.Fields(self), "=")["laddr"]; !roster.Local(at) {
			s.container = site.Locate(at)
		}
		return s, nil
	})
	if err != nil {
		return found, err
	}
	if found.sentinels, err = d.findSentinels(ctx, site, answering); err != nil {
		return found, err
	}
	if found.servers, err = withoutProxies(site, answering, found.sentinels); err != nil {
		return found, err
	}
	// Sentinels make a replica of an old master that has returned.
	if masters := found.masters(); len(masters) > 1 && !slices.ContainsFunc(found.sentinels, func(s sentinel) bool { return s.knowsAll(masters) }) {
		return found, roster.Apart(masters[0].node, masters[1].node)
	}
	return found, nil
}

// serverIn parses the fields of INFO.
func serverIn(node string, fields map[string]string) server {
	s := server{node: node, id: fields["run_id"]}
	if fields["role"] != "master" {
		s.master = net.JoinHostPort(fields["master_host"], fields["master_port"])
	}
	for i := 0; fields["slave"+strconv.Itoa(i)] != ""; i++ {
		replica := pairs(strings.Split(fields["slave"+strconv.Itoa(i)], ","), "=")
		s.replicas = append(s.replicas, net.JoinHostPort(replica["ip"], replica["port"]))
	}
	return s
}

// withoutProxies returns each server once, with its container. It is reached through a proxy only if
// that container is no node yet.
func withoutProxies(site systems.Site, answering []server, sentinels []sentinel) (servers []server, err error) {
	var advertised []string
	nodes := map[string][]string{}
	for _, s := range answering {
		nodes[s.id] = append(nodes[s.id], s.node)
		advertised = append(append(advertised, s.master), s.replicas...)
	}
	for _, s := range sentinels {
		advertised = append(advertised, s.watch.master.address)
	}
	advertised = slices.DeleteFunc(advertised, func(address string) bool { return address == "" })
	for _, s := range answering {
		if s.container == "" {
			if s.container, err = roster.Behind(site, nodes[s.id], advertised); err != nil {
				return nil, err
			}
		}
		if s.container == s.node || (!slices.Contains(nodes[s.id], s.container) && s.node == nodes[s.id][0]) {
			servers = append(servers, s)
		}
	}
	return servers, nil
}

func (f clusterSurvey) masters() []server {
	return slices.DeleteFunc(slices.Clone(f.servers), func(s server) bool { return s.master != "" })
}

// checkReplicating returns an error unless there is one master, and all other servers have begun to replicate.
func (f clusterSurvey) checkReplicating() error {
	var replicas int
	var sources []string
	for _, s := range f.servers {
		replicas += len(s.replicas)
		if s.master != "" {
			sources = append(sources, s.node+" follows "+s.master)
		}
	}
	switch masters := f.masters(); {
	case len(masters) == 0:
		return errors.New("no node is a master: " + strings.Join(sources, ", "))
	case len(masters) > 1:
		return fmt.Errorf("both %s and %s are masters", masters[0].node, masters[1].node)
	case replicas < len(sources):
		return fmt.Errorf("%d of %d replicas are connected (%s): check their replicaof and masterauth", replicas, len(sources), strings.Join(sources, ", "))
	}
	return nil
}

func (f clusterSurvey) rosterEntries(site systems.Site) (entries []systems.RosterEntry) {
	listed := map[string]bool{}
	var replicas []string
	for _, s := range f.servers {
		e := systems.RosterEntry{Name: s.container, Role: "replica", Container: s.container, Node: true}
		if s.master == "" {
			e.Role = "master"
		}
		entries = append(entries, e)
		listed[s.container] = true
		replicas = append(replicas, s.replicas...)
	}
	add := func(role, address string) {
		entries = append(entries, systems.RosterEntry{Name: role + " " + address, Role: role, Addresses: []string{address}, Node: true})
	}
	masters := len(f.masters())
	// A server may be known by an address that leads to no container. So the servers that
	// do not answer are found by counting.
	if len(replicas) > len(f.servers)-masters {
		for _, address := range replicas {
			if !listed[site.Locate(address)] {
				add("replica", address)
			}
		}
	}
	if i := slices.IndexFunc(f.servers, func(s server) bool { return !listed[site.Locate(s.master)] }); masters == 0 && i >= 0 {
		add("master", f.servers[i].master)
	}
	for _, s := range f.sentinels {
		entries = append(entries, systems.RosterEntry{Name: "Sentinel " + s.id, Role: "Sentinel", Addresses: s.containerAddresses()})
	}
	return entries
}
