package kafka

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/protocol"
)

// Adoption implements systems.Adopting.
func (k *Existing) Adoption() systems.Adoption {
	return systems.Adoption{Port: 9092, Serves: k.serves, Connect: k.adopt, ReadsFiles: true}
}

// metadataAt asks the broker at an address about the cluster.
func metadataAt(ctx context.Context, access *Access, address string) (*kmsg.MetadataResponse, error) {
	const name = "broker"
	b := &broker{newRequests(map[protocol.ID]string{name: address}, access, watcherName), name, watchTimeout}
	defer b.Close()
	q := kmsg.NewPtrMetadataRequest()
	q.Version, q.Topics = metadataVersion, []kmsg.MetadataRequestTopic{} // none, not all
	return q.RequestWith(ctx, b)
}

func portAt(address string) string {
	_, port, _ := net.SplitHostPort(address)
	return port
}

// serves requires a listener that advertises the port at which it is published, since clients go where
// it sends them.
func (k *Existing) serves(ctx context.Context, address string) error {
	access, err := ReadAccess(k.commandConfig, k.properties)
	if err != nil {
		return &systems.DeniedError{Err: err}
	}
	r, err := metadataAt(ctx, access, address)
	if err != nil {
		return err
	}
	var advertised []string
	for _, b := range r.Brokers {
		at := net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port)))
		advertised = append(advertised, at)
		if portAt(at) == portAt(address) {
			if _, err := metadataAt(ctx, access, at); err == nil {
				return nil
			}
		}
	}
	return fmt.Errorf("its listener advertises the brokers %v, but clients need one that advertises %s; see advertised.listeners", advertised, address)
}

// adopted is a cluster in containers of the user. Its nodes are the containers of the brokers, and
// of the controllers that are no brokers.
type adopted struct {
	*existing
	systems.Adopted
	nodes      []string
	containers map[int32]string // by node id
	// controllers are the nodes that can be the controller.
	controllers []string
}

func (k *Existing) adopt(ctx context.Context, hosts systems.Adopted) (systems.Running, error) {
	a := &adopted{Adopted: hosts, nodes: hosts.Nodes(), containers: map[int32]string{}}
	var addresses []string
	for _, node := range a.nodes {
		addresses = append(addresses, hosts.ClientAddr(node))
	}
	var err error
	if a.existing, err = k.connect(ctx, addresses); err != nil {
		return nil, err
	}
	for id, at := range a.at {
		i := slices.IndexFunc(addresses, func(address string) bool { return portAt(address) == portAt(at) })
		if i < 0 {
			return nil, fmt.Errorf("expected all brokers of the cluster, but broker %d at %s is in none of %s", id.Number(), at, strings.Join(a.nodes, ", "))
		}
		a.containers[id.Number()] = a.nodes[i]
	}
	k.timeouts = a.askTimeouts(ctx)
	if k.Mode == ZooKeeper {
		a.controllers = a.nodes
		return a, nil
	}
	q := &adoptedQuorum{adopted: a, files: map[string]string{}}
	q.unknown = q.find(ctx)
	return q, nil
}

// Nodes lists the containers of the brokers, and then those of the other controllers.
func (a *adopted) Nodes() []string { return slices.Clone(a.nodes) }

// ClientAddr returns where clients reach a broker.
func (a *adopted) ClientAddr(node string) string { return a.Adopted.ClientAddr(node) }

// Aliases implements systems.Aliased.
func (a *adopted) Aliases() map[string]string {
	aliases := map[string]string{}
	for id := range a.at {
		aliases[string(id)] = a.containers[id.Number()]
	}
	return aliases
}

// Leader names the controller of a cluster with ZooKeeper, as most brokers know it. A broker that is
// cut off goes on naming the one that it last heard of.
func (a *adopted) Leader(ctx context.Context) (string, error) {
	named := make(chan int32, len(a.at))
	for _, address := range a.at {
		go func() {
			r, err := metadataAt(ctx, a.access, address)
			if err != nil {
				r = &kmsg.MetadataResponse{ControllerID: -1}
			}
			named <- r.ControllerID
		}()
	}
	votes := map[int32]int{}
	for range len(a.at) {
		id := <-named
		if votes[id]++; votes[id] > len(a.at)/2 && a.containers[id] != "" {
			return a.containers[id], nil
		}
	}
	return "", errors.New("no majority of the brokers names a controller")
}

// adoptedQuorum is such a cluster with KRaft.
type adoptedQuorum struct {
	*adopted
	files   map[string]string // the quorum-state of each broker's container
	unknown error             // why the leader cannot be found
}

// find finds the controllers, and where the brokers keep the state of the quorum.
func (q *adoptedQuorum) find(ctx context.Context) error {
	var config map[string]string
	for _, id := range slices.Sorted(maps.Keys(q.at)) {
		var err error
		if config, err = q.config(ctx, id.Number()); err != nil {
			return fmt.Errorf("the controller is not known, since the settings of broker %d cannot be read: %w", id.Number(), err)
		}
		dir, _, _ := strings.Cut(cmp.Or(config["metadata.log.dir"], config["log.dirs"], config["log.dir"]), ",")
		q.files[q.containers[id.Number()]] = path.Join(strings.TrimSpace(dir), "__cluster_metadata-0", "quorum-state")
	}
	hosts := q.voters(ctx, config["controller.quorum.voters"])
	for _, id := range slices.Sorted(maps.Keys(hosts)) {
		if name := q.Named(hosts[id]); name != "" && q.containers[id] == "" {
			q.containers[id], q.nodes = name, append(q.nodes, name)
		}
		if name := q.containers[id]; name != "" {
			q.controllers = append(q.controllers, name)
		}
	}
	return nil
}

// config returns the settings of a broker.
func (e *existing) config(ctx context.Context, id int32) (map[string]string, error) {
	q := kmsg.NewPtrDescribeConfigsRequest()
	q.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: strconv.Itoa(int(id))}}
	r, err := e.request(ctx, q)
	if err != nil {
		return nil, err
	}
	config := map[string]string{}
	for _, of := range r.(*kmsg.DescribeConfigsResponse).Resources {
		err = kerr.ErrorForCode(of.ErrorCode)
		for _, c := range of.Configs {
			if c.Value != nil {
				config[c.Name] = *c.Value
			}
		}
	}
	return config, err
}

// voters returns the host names of the controllers: those of a static quorum, such as 1@a:9093, or
// else those that the quorum reports.
func (e *existing) voters(ctx context.Context, static string) map[int32]string {
	hosts := map[int32]string{}
	for voter := range strings.SplitSeq(static, ",") {
		number, address, _ := strings.Cut(strings.TrimSpace(voter), "@")
		if id, err := strconv.ParseInt(number, 10, 32); err == nil {
			hosts[int32(id)], _, _ = net.SplitHostPort(address)
		}
	}
	if len(hosts) > 0 {
		return hosts
	}
	if r, err := e.request(ctx, describeQuorum()); err == nil {
		for _, n := range r.(*kmsg.DescribeQuorumResponse).Nodes {
			for _, l := range n.Listeners {
				hosts[n.NodeID] = l.Host
			}
		}
	}
	return hosts
}

// Reign implements systems.Reigning, as Cluster.Reign does.
func (q *adoptedQuorum) Reign(ctx context.Context) (leader string, epoch int64, err error) {
	if q.unknown != nil {
		return "", 0, q.unknown
	}
	var newest quorumState
	err = errors.New("no broker knows the leader of the quorum")
	for node, file := range q.files {
		text, failed := q.ReadFile(ctx, node, file)
		var state quorumState
		if failed == nil && json.Unmarshal(text, &state) == nil && state.LeaderID >= 0 && state.LeaderEpoch > newest.LeaderEpoch {
			newest = state
		}
		err = errors.Join(err, failed)
	}
	switch leader = q.containers[int32(newest.LeaderID)]; {
	case newest.LeaderEpoch == 0:
		return "", 0, err
	case leader == "":
		return "", 0, fmt.Errorf("controller %d leads, and is in none of %s", newest.LeaderID, strings.Join(q.nodes, ", "))
	}
	return leader, newest.LeaderEpoch, nil
}

// Leader names the active controller.
func (q *adoptedQuorum) Leader(ctx context.Context) (string, error) {
	leader, _, err := q.Reign(ctx)
	return leader, err
}
