package kafka

import (
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/internal/roster"
)

// This file queries a Kafka in the user's containers for its own list of members, which package
// systems calls a roster. A run uses the list to decide which containers belong to the cluster.
//
// A systems.Site knows the containers, and its Locate returns the container behind an advertised
// address. In a RosterEntry, Node is true for a member that serves clients.

// listMembers implements systems.Adoption.Roster. It lists the brokers, and then the KRaft
// controllers or the ZooKeeper servers that one broker's settings name.
func (k *Existing) listMembers(ctx context.Context, site systems.Site) ([]systems.RosterEntry, error) {
	given, err := k.access()
	if err != nil {
		return nil, err
	}
	access := given.nameless() // skips the check of host names, which are not known yet
	access.shared = newPool()  // so that one connection serves all requests
	defer access.shared.close()
	// advertised has each broker's address by id, and node is the container that reported them.
	advertised, node, err := findCommonListener(ctx, access, site)
	if err != nil {
		return nil, err
	}
	var members []systems.RosterEntry
	queriedID := int32(-1) // the id of the broker in node, whose settings are read below
	for _, id := range slices.Sorted(maps.Keys(advertised)) {
		members = append(members, systems.RosterEntry{Name: fmt.Sprint("broker ", id), Role: "broker", Addresses: []string{advertised[id]}, Node: true})
		if site.Locate(advertised[id]) == node {
			queriedID = id
		}
	}
	b := brokerAt(access, site.ClientAddr(node))
	defer b.Close()
	config, err := b.describeConfig(ctx, queriedID)
	// Without access to the settings, list only the brokers. The other members are then taken from
	// the connections that the brokers have opened.
	if isPermanentRefusal(err) {
		return members, nil
	}
	if err != nil {
		return nil, fmt.Errorf("the settings of broker %d: %w", queriedID, err)
	}
	if config["process.roles"] == "" { // the cluster uses ZooKeeper
		for _, address := range systems.Spread(site, zooKeeperAddresses(config)...) {
			server := systems.RosterEntry{Name: "the ZooKeeper server", Role: "ZooKeeper server", Addresses: []string{address}}
			if site.Locate(address) == "" && roster.Local(address) { // such as localhost:2181
				server.Container = node
			}
			members = append(members, server)
		}
		return members, nil
	}
	voters := b.voterAddresses(ctx, config)
	for _, id := range slices.Sorted(maps.Keys(voters)) {
		// A controller that is also a broker has the broker's id, which then gives its container.
		members = append(members, systems.RosterEntry{Name: fmt.Sprint("controller ", id), Role: "controller", Addresses: []string{voters[id]}, Container: site.Locate(advertised[id])})
	}
	return members, nil
}

// describeConfig returns the broker's settings, or only the named ones. id must be the broker's own
// id.
func (b *broker) describeConfig(ctx context.Context, id int32, only ...string) (map[string]string, error) {
	q := kmsg.NewPtrDescribeConfigsRequest()
	q.Version = 2 // Kafka 4 has dropped version 0
	q.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: strconv.Itoa(int(id)), ConfigNames: only}}
	r, err := q.RequestWith(ctx, b)
	if err != nil {
		return nil, err
	}
	return settingsIn(r)
}

// settingsIn returns the settings in a response about one broker or topic.
func settingsIn(r *kmsg.DescribeConfigsResponse) (config map[string]string, err error) {
	config = map[string]string{}
	for _, resource := range r.Resources {
		err = kerr.ErrorForCode(resource.ErrorCode)
		for _, c := range resource.Configs {
			if c.Value != nil {
				config[c.Name] = *c.Value
			}
		}
	}
	return config, err
}

// zooKeeperAddresses returns each host:port in a broker's zookeeper.connect. For example,
// "zk1:2181,zk2/kafka" gives zk1:2181 and zk2:2181.
func zooKeeperAddresses(config map[string]string) (addresses []string) {
	servers, _, _ := strings.Cut(config["zookeeper.connect"], "/")
	for _, server := range strings.FieldsFunc(servers, func(r rune) bool { return r == ',' || r == ' ' }) {
		if _, _, err := net.SplitHostPort(server); err != nil {
			server += ":2181"
		}
		addresses = append(addresses, server)
	}
	return addresses
}

// voterAddresses returns the addresses of the KRaft controllers by id. A static quorum lists them
// in controller.quorum.voters, as in 1@c1:9093. For a dynamic quorum they come from DescribeQuorum,
// and the result is empty if that request fails.
func (b *broker) voterAddresses(ctx context.Context, config map[string]string) map[int32]string {
	addresses := map[int32]string{}
	for voter := range strings.SplitSeq(config["controller.quorum.voters"], ",") {
		number, address, _ := strings.Cut(strings.TrimSpace(voter), "@")
		if id, err := strconv.ParseInt(number, 10, 32); err == nil {
			addresses[int32(id)] = address
		}
	}
	if len(addresses) > 0 {
		return addresses
	}
	q := describeQuorumRequest()
	q.Version = 2 // the first version that returns addresses
	if r, err := q.RequestWith(ctx, b); err == nil {
		for _, n := range r.Nodes {
			for _, l := range n.Listeners {
				addresses[n.NodeID] = net.JoinHostPort(l.Host, strconv.Itoa(int(l.Port)))
			}
		}
	}
	return addresses
}
