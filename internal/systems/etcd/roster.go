package etcd

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strconv"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/roster"
)

// fetchRoster implements systems.Adoption.Roster.
func (s *System) fetchRoster(ctx context.Context, site systems.Site) ([]systems.RosterEntry, error) {
	access, err := s.access.Credentials()
	if err != nil {
		return nil, &systems.DeniedError{Err: err}
	}
	lists, err := askLists(ctx, site, access)
	if err != nil {
		return nil, err
	}
	return entriesOf(site, lists)
}

// nodeList is the list of members as one node tells it.
type nodeList struct {
	node string
	memberList
}

// askLists asks all nodes for the members. It fails if they are not of one cluster.
func askLists(ctx context.Context, site systems.Site, access *systems.Credentials) ([]nodeList, error) {
	lists, err := roster.Ask(ctx, site.Nodes(), func(ctx context.Context, node string) (nodeList, error) {
		m := newMember(node, site.ClientAddr(node), access)
		defer m.close()
		list, err := m.listMembers(ctx)
		return nodeList{node, list}, err
	})
	if err != nil {
		return nil, err
	}
	for _, l := range lists {
		if l.Header.ClusterID != lists[0].Header.ClusterID {
			return nil, roster.Apart(lists[0].node, l.node)
		}
	}
	return lists, nil
}

func entriesOf(site systems.Site, lists []nodeList) (entries []systems.RosterEntry, err error) {
	for _, p := range lists[0].Members {
		// A member has no name before its first start.
		e := systems.RosterEntry{Name: "member " + cmp.Or(p.Name, strconv.FormatUint(p.ID, 16)), Role: "member", Node: true}
		if p.Learner {
			e.Role = "learner"
			e.Node = false
		}
		e.Addresses = hostsOf(slices.Concat(p.URLs, p.ClientURLs))
		// The only member needs no peer URL that leads to it, and members on the host's network have local ones.
		remote := roster.Remote(hostsOf(p.URLs))
		unnamed := len(remote) == 0 || (len(lists[0].Members) == 1 && roster.Locate(site, remote) == "")
		if nodes := nodesOfMember(lists, p.ID); unnamed && nodes != nil {
			if e.Container, err = roster.Behind(site, nodes, roster.Remote(e.Addresses)); err != nil {
				return nil, err
			}
		}
		entries = append(entries, e)
	}
	return entries, nil
}

// nodesOfMember returns the nodes at which a member answers.
func nodesOfMember(lists []nodeList, id uint64) (nodes []string) {
	for _, l := range lists {
		if l.Header.MemberID == id {
			nodes = append(nodes, l.node)
		}
	}
	return nodes
}

// hostsOf returns the host:port of each URL.
func hostsOf(urls []string) (hosts []string) {
	for _, text := range urls {
		if u, err := url.Parse(text); err == nil && u.Host != "" {
			hosts = append(hosts, u.Host)
		}
	}
	return hosts
}
