package kafka

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file connects a run to a Kafka cluster in the user's own containers or pods, which the
// project calls adopting the cluster. It maps Kafka's node ids to containers, so that faults can
// hit them, and finds the active controller of a KRaft cluster. adopt_controller.go does the latter
// for a cluster with ZooKeeper.
//
// Three types build on each other. Existing has the user's settings for a cluster that stalemate
// did not start. Its method adopt connects, and returns an adopted. For a cluster with KRaft, it
// wraps that in an adoptedQuorum.

// Adoption implements systems.SystemAbilities.Adoption. It gives a run the functions that recognise Kafka in
// containers and connect to it, and the default workload and fault.
func (k *Existing) Adoption() systems.Adoption {
	return systems.Adoption{
		CheckFiles: k.checkFiles,
		Port:       9092, Serves: k.checkServesClients, Usable: k.checkListenerUsable, Roster: k.listMembers, Connect: k.adopt, ReadsFiles: true,
		Narrow:   narrowByEnvironments,
		Workload: "mixed", Faults: "isolate-leader",
	}
}

// adopted is a Kafka cluster in the user's containers. Its nodes are named after the containers of
// the brokers and of any dedicated controllers.
//
// The embedded existing is the connection to Kafka. Its field at maps each broker, such as b1, to
// the broker's advertised address. The embedded systems.Adopted controls the containers.
type adopted struct {
	*existing
	systems.Adopted
	// site.Locate returns the container behind an address that Kafka advertises, or "" if there is
	// none.
	site  systems.Site
	nodes []string
	// containers maps Kafka's node ids to containers.
	containers map[int32]string
	// controllers has an entry for each node that can become the active controller. The value is a
	// pattern by which a network fault recognises the metadata that this node sends to brokers.
	controllers map[string]systems.Pattern
	// zooKeeperServers maps the container of each ZooKeeper server to its advertised address. It leaves out those
	// beside a broker, which no fault can hit alone. allZooKeeperAddresses has them too.
	zooKeeperServers      map[string]string
	allZooKeeperAddresses []string

	// lastController is the controller that Leader found last. It is unused with KRaft.
	lastController atomic.Pointer[knownController]

	roleConnections roleConnections
	pushHolds       pushHolds
	// pushesUseTLS is set if a controller with ZooKeeper reaches the brokers over TLS. Faults then
	// cannot tell its metadata pushes from other requests.
	pushesUseTLS bool
	// votersUseTLS is set if brokers fetch from the KRaft controllers over TLS, which hides the
	// metadata fetches in the same way.
	votersUseTLS bool
}

// adopt implements systems.Adoption.Connect. It fails if the cluster has a broker outside the given
// containers.
func (k *Existing) adopt(ctx context.Context, hosts systems.Adopted) (systems.Running, error) {
	a := &adopted{
		Adopted: hosts, site: systems.SiteOf(hosts), nodes: hosts.Nodes(),
		containers: map[int32]string{}, controllers: map[string]systems.Pattern{}, zooKeeperServers: map[string]string{},
	}
	// Connect with the user's TLS and login settings, through a listener that all brokers have.
	access, err := k.access()
	if err != nil {
		return nil, err
	}
	advertised, _, err := findCommonListener(ctx, access, a.site)
	if err != nil {
		return nil, err
	}
	if a.existing, err = k.connect(ctx, slices.Sorted(maps.Values(advertised)), access.within(a.site)); err != nil {
		return nil, err
	}
	// Find the container of each broker.
	for id, address := range a.at {
		name := a.site.Locate(address)
		if !slices.Contains(a.nodes, name) {
			_ = a.existing.Close() // it cannot fail
			return nil, fmt.Errorf("expected all brokers of the cluster, but broker %d at %s is in none of %s", id.Number(), address, strings.Join(a.nodes, ", "))
		}
		a.containers[id.Number()] = name
	}
	// Read the settings of the first broker, for the cluster's timeouts. If they cannot be read,
	// Kafka's defaults are assumed.
	config, _ := a.config(ctx, slices.Min(slices.Collect(maps.Keys(a.at))))
	k.timeouts = timeoutsFromConfig(config, k.Mode)
	if k.Mode == KRaft {
		// A failure to find the controllers is reported only when the run needs the leader.
		q := &adoptedQuorum{adopted: a, quorumStateFiles: map[string]string{}, voters: map[string]string{}}
		q.discoveryErr = q.discoverControllers(ctx)
		return q, nil
	}
	a.pushesUseTLS = encryptsPushes(config)
	// With ZooKeeper, every broker can become the controller.
	for _, node := range a.nodes {
		a.controllers[node] = updateMetadataPattern
	}
	// Find the containers of ZooKeeper, from the addresses in the broker's settings. One address
	// may stand for several containers, which Spread lists.
	for _, address := range systems.Spread(a.site, zooKeeperAddresses(config)...) {
		name := a.site.Locate(address)
		if name == "" {
			continue
		}
		a.allZooKeeperAddresses = append(a.allZooKeeperAddresses, address)
		if !slices.Contains(a.nodes, name) {
			a.zooKeeperServers[name] = address
		}
	}
	return a, nil
}

// Close ends the connections, and leaves the containers as they were found.
func (a *adopted) Close() error {
	a.roleConnections.close()
	return errors.Join(a.existing.Close(), a.Adopted.Close())
}

// Nodes lists the containers of the brokers, followed by the containers of any dedicated
// controllers.
func (a *adopted) Nodes() []string { return slices.Clone(a.nodes) }

// ClientAddr returns where clients reach a broker.
func (a *adopted) ClientAddr(node string) string { return a.Adopted.ClientAddr(node) }

// Aliases implements systems.ClusterAbilities.Aliases. It maps broker names such as b1 to containers.
func (a *adopted) Aliases() map[string]string {
	aliases := map[string]string{}
	for id := range a.at {
		aliases[string(id)] = a.containers[id.Number()]
	}
	return aliases
}

// adoptedQuorum is an adopted cluster that uses KRaft.
type adoptedQuorum struct {
	*adopted
	// quorumStateFiles maps each broker's container to the path of its quorum-state file, in which
	// Kafka stores the result of the last controller election.
	quorumStateFiles map[string]string
	// discoveryErr is the error of discoverControllers. If it is set, Reign returns it.
	discoveryErr error
	// voters maps each controller's container to its advertised address. KRaft calls the
	// controllers voters, because they elect the active one.
	voters map[string]string
	// votersArePlaintext is set if the controllers' listener needs neither TLS nor a login.
	votersArePlaintext bool
	// failedRequests counts the failures of requestQuorumState, which uses the count to move on to
	// the next broker.
	failedRequests atomic.Int64
}

// discoverControllers reads the brokers' settings to find the controllers and the quorum-state
// files. It adds the containers of dedicated controllers to the nodes.
func (q *adoptedQuorum) discoverControllers(ctx context.Context) error {
	// Each broker keeps its quorum-state file in its metadata folder, or else in its first log
	// folder.
	var config map[string]string
	ids := slices.Sorted(maps.Keys(q.at))
	for _, id := range ids {
		var err error
		if config, err = q.config(ctx, id); err != nil {
			return fmt.Errorf("the controller is not known, since the settings of broker %d cannot be read: %w", id.Number(), err)
		}
		dir, _, _ := strings.Cut(cmp.Or(config["metadata.log.dir"], config["log.dirs"], config["log.dir"]), ",")
		q.quorumStateFiles[q.containers[id.Number()]] = path.Join(strings.TrimSpace(dir), "__cluster_metadata-0", "quorum-state")
	}
	// The controllers are the same for all brokers, so the last broker's settings will do.
	b := q.broker(ids[0])
	defer b.Close()
	security := controllerSecurity(config)
	q.votersUseTLS = usesTLS(security)
	q.votersArePlaintext = !q.votersUseTLS && security != "SASL_PLAINTEXT"
	voters := b.voterAddresses(ctx, config)
	for _, id := range slices.Sorted(maps.Keys(voters)) {
		// A voter whose id belongs to no broker is a dedicated controller.
		if name := q.site.Locate(voters[id]); name != "" && q.containers[id] == "" {
			q.containers[id] = name
			q.nodes = xslices.AppendNew(q.nodes, name) // a host may have a broker too
		}
		if name := q.containers[id]; name != "" {
			q.controllers[name] = responsePattern(voters[id])
			q.voters[name] = voters[id]
		}
	}
	return nil
}

// Reign implements systems.ClusterAbilities.Reign. It returns the container of the active controller, and the
// epoch in which that controller was elected.
func (q *adoptedQuorum) Reign(ctx context.Context) (leader string, epoch int64, err error) {
	if q.discoveryErr != nil {
		return "", 0, q.discoveryErr
	}
	state, err := q.readQuorumStateFiles(ctx)
	if err != nil && ctx.Err() == nil {
		state, err = q.requestQuorumState(ctx, err)
	}
	switch leader = q.containers[int32(state.LeaderID)]; {
	case err != nil:
		return "", 0, err
	case state.LeaderEpoch == 0:
		return "", 0, errors.New("no broker knows the leader of the quorum")
	case leader == "":
		return "", 0, fmt.Errorf("controller %d leads, and is in none of %s", state.LeaderID, strings.Join(q.nodes, ", "))
	}
	return leader, state.LeaderEpoch, nil
}

// readQuorumStateFiles returns the election with the highest epoch in the brokers' quorum-state
// files. It fails only if none of the files can be read.
func (q *adoptedQuorum) readQuorumStateFiles(ctx context.Context) (latest quorumState, err error) {
	nodes := slices.Sorted(maps.Keys(q.quorumStateFiles))
	texts, errs := background.Try(nodes, func(node string) ([]byte, error) { return q.ReadFile(ctx, node, q.quorumStateFiles[node]) })
	if !slices.Contains(errs, nil) {
		return latest, errors.Join(errs...)
	}
	for _, text := range texts {
		var state quorumState
		if json.Unmarshal(text, &state) == nil && state.LeaderID >= 0 && state.LeaderEpoch > latest.LeaderEpoch {
			latest = state
		}
	}
	return latest, nil
}

// requestQuorumState sends DescribeQuorum to a broker. It is the fallback for when no quorum-state
// file can be read, as in pods of a run without faults; readErr says why. The files are preferred
// because the broker forwards this request to a controller that may be cut off, and the clients'
// forwarded requests then queue up behind it.
func (q *adoptedQuorum) requestQuorumState(ctx context.Context, readErr error) (quorumState, error) {
	ids := slices.Sorted(maps.Keys(q.at))
	b := q.broker(ids[q.failedRequests.Load()%int64(len(ids))])
	defer b.Close()
	p, err := b.describeQuorum(ctx, 0)
	if err != nil {
		q.failedRequests.Add(1)
		return quorumState{}, errors.Join(fmt.Errorf("%s does not name the leader of the quorum: %w", b.to, err), readErr)
	}
	return quorumState{LeaderID: int64(p.LeaderID), LeaderEpoch: int64(p.LeaderEpoch)}, nil
}

// Leader returns the container of the active controller.
func (q *adoptedQuorum) Leader(ctx context.Context) (string, error) {
	leader, _, err := q.Reign(ctx)
	return leader, err
}
