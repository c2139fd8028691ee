package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/go-zookeeper/zk"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/roster"
)

// This file queries the ZooKeeper servers in the user's containers for their own list of members,
// which package systems calls a roster. A run uses the list to decide which containers belong to
// the ensemble, and refuses containers of different ensembles.
//
// A systems.Site knows the containers, each of which is a node. roster.Locate returns the container
// behind an address, and roster.Remote drops addresses such as localhost and 0.0.0.0, which
// identify no container.

// configZnode lists the servers, since version 3.5. Anyone may read it, unless its ACL was changed.
const configZnode = "/zookeeper/config"

// errNoServerList is returned if no server reveals the configuration.
var errNoServerList = fmt.Errorf("no server lists the ensemble, which takes version 3.5, and the right to read %s or conf in 4lw.commands.whitelist: %w",
	configZnode, errors.ErrUnsupported)

// configuredServer is one server.N line of a configuration.
type configuredServer struct {
	addresses  []string // at which the other servers reach it
	isObserver bool
}

// ensembleView is the configuration that one node reports.
type ensembleView struct {
	node         string
	isStandalone bool
	idByte       uint8 // the lowest byte of this node's own server id
	servers      map[int64]configuredServer
}

// listMembers implements systems.Adoption.Roster. It queries every node that serves clients, and
// merges their configurations.
func (s *System) listMembers(ctx context.Context, site systems.Site) ([]systems.RosterEntry, error) {
	access, err := s.credentials()
	if err != nil {
		return nil, &systems.DeniedError{Err: err}
	}
	var chosen login
	if nodes := site.Nodes(); len(nodes) > 0 {
		chosen, err = chooseLogin(ctx, access, site.ClientAddr(nodes[0]))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", nodes[0], err)
		}
	}
	views, err := roster.Ask(ctx, site.Nodes(), func(ctx context.Context, node string) (ensembleView, error) {
		return queryView(ctx, chosen, node, site.ClientAddr(node))
	})
	if err != nil {
		return nil, err
	}
	return mergeViews(site, views)
}

// queryView reads one node's configuration from configZnode, or with the conf command if that znode
// is missing, empty or forbidden.
func queryView(ctx context.Context, access login, node, address string) (ensembleView, error) {
	status, err := ask(ctx, access.Credentials, address)
	if err != nil || status.Mode == ModeStandalone {
		return ensembleView{node: node, isStandalone: true}, err
	}
	session, err := openSession([]string{address}, access, nil, DefaultSession, nil)
	if err != nil {
		return ensembleView{}, err
	}
	defer session.Close()
	if err := session.ready(ctx); err != nil {
		return ensembleView{}, err
	}
	config, err := await(ctx, func(context.Context) (string, error) {
		data, _, err := session.Get(configZnode)
		return string(data), err
	})
	if errors.Is(err, zk.ErrNoNode) || errors.Is(err, zk.ErrNoAuth) || (err == nil && config == "") {
		config, err = fourLetterWord(ctx, access.Credentials, address, "conf")
	}
	// The highest byte of a session id is the lowest byte of the server's id.
	return ensembleView{node: node, idByte: uint8(session.SessionID() >> 56), servers: parseServers(config)}, err
}

var (
	// serverLine matches a line such as server.1=zoo1:2888:3888:participant;0.0.0.0:2181.
	serverLine = regexp.MustCompile(`(?m)^server\.(\d+)=([^;\s]+)`)
	// quorumAddress matches the host and the quorum port of each address in such a line. A line may
	// have several addresses, separated by |.
	quorumAddress = regexp.MustCompile(`(?:^|\|)((?:\[[^\]]*\]|[^:|]*):\d+)`)
)

// parseServers returns the servers in a configuration, by id.
func parseServers(config string) map[int64]configuredServer {
	servers := map[int64]configuredServer{}
	for _, line := range serverLine.FindAllStringSubmatch(config, -1) {
		id, _ := strconv.ParseInt(line[1], 10, 64)
		server := configuredServer{isObserver: strings.HasSuffix(line[2], ":observer")}
		for _, address := range quorumAddress.FindAllStringSubmatch(line[2], -1) {
			server.addresses = append(server.addresses, address[1])
		}
		servers[id] = server
	}
	return servers
}

// mergeViews combines the nodes' configurations into one list of members. The configurations differ
// even within one ensemble, since a server often lists itself as 0.0.0.0. It fails if two nodes
// belong to different ensembles.
func mergeViews(site systems.Site, views []ensembleView) ([]systems.RosterEntry, error) {
	for i, v := range views {
		for _, earlier := range views[:i] {
			if areInDifferentEnsembles(site, earlier, v) {
				return nil, roster.Apart(earlier.node, v.node) // the error that names both
			}
		}
	}
	if views[0].isStandalone {
		return []systems.RosterEntry{{Name: "the only server", Role: "server", Container: views[0].node, Node: true}}, nil
	}
	servers := map[int64]configuredServer{}
	for _, v := range views {
		for id, server := range v.servers {
			addresses := slices.Concat(servers[id].addresses, server.addresses)
			slices.Sort(addresses)
			servers[id] = configuredServer{slices.Compact(addresses), server.isObserver}
		}
	}
	if len(servers) == 0 {
		return nil, errNoServerList
	}
	var entries []systems.RosterEntry
	for _, id := range slices.Sorted(maps.Keys(servers)) {
		e := systems.RosterEntry{Name: fmt.Sprint("server ", id), Role: "server", Addresses: roster.Remote(servers[id].addresses), Node: true}
		if servers[id].isObserver {
			e.Role = ModeObserver
		}
		// An address such as localhost does not identify a container, so go by the server id.
		if len(e.Addresses) == 0 {
			e.Addresses = servers[id].addresses
			e.Container = nodeWithServerID(views, id)
		}
		entries = append(entries, e)
	}
	return entries, nil
}

// areInDifferentEnsembles reports whether two nodes certainly belong to different ensembles. That
// is so if one is standalone, if they place the same server id in different containers, or if their
// lists have no id in common.
func areInDifferentEnsembles(site systems.Site, a, b ensembleView) bool {
	if a.isStandalone || b.isStandalone {
		return true
	}
	haveCommonID := false
	for id, inA := range a.servers {
		inB, isInBoth := b.servers[id]
		haveCommonID = haveCommonID || isInBoth
		containerInA := roster.Locate(site, roster.Remote(inA.addresses))
		containerInB := roster.Locate(site, roster.Remote(inB.addresses))
		if containerInA != "" && containerInB != "" && containerInA != containerInB {
			return true
		}
	}
	return !haveCommonID && len(a.servers) > 0 && len(b.servers) > 0
}

// nodeWithServerID returns the node that runs the server with this id, or "" unless exactly one
// node matches.
func nodeWithServerID(views []ensembleView, id int64) string {
	views = slices.DeleteFunc(slices.Clone(views), func(v ensembleView) bool { return v.idByte != uint8(id) })
	if len(views) != 1 {
		return ""
	}
	return views[0].node
}
