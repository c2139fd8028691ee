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
	"sync"
	"sync/atomic"

	"github.com/stalemate-io/stalemate/systems"
)

// Adoption implements systems.Adopting.
func (k *Existing) Adoption() systems.Adoption {
	return systems.Adoption{
		CheckFiles: k.checkFiles,
		Port:       9092, Serves: k.checkServesClients, Usable: k.checkListenerUsable, Roster: k.listMembers, Connect: k.adopt, ReadsFiles: true,
		Narrow:   narrowByEnvironments,
		Workload: "mixed", Faults: "isolate-leader",
	}
}

// adopted is a cluster in containers of the user. Its nodes are the containers of the brokers, and
// of the controllers that are no brokers.
type adopted struct {
	*existing
	systems.Adopted
	site       systems.Site
	nodes      []string
	containers map[int32]string // by node id
	// controllers are the nodes that can be the controller, with what marks their messages to brokers.
	controllers map[string]systems.Pattern
	// zooKeeperServers has the advertised address of each server of ZooKeeper, by its container.
	zooKeeperServers map[string]string

	// lastController is the latest one that Leader has found, with ZooKeeper.
	lastController atomic.Pointer[knownController]

	roleConnections roleConnections
	pushHolds       pushHolds
	// pushesUseTLS is set if TLS hides which requests of the controller are pushes.
	pushesUseTLS bool
	// votersUseTLS is the same for the fetches from the controllers of KRaft.
	votersUseTLS bool
}

func (k *Existing) adopt(ctx context.Context, hosts systems.Adopted) (systems.Running, error) {
	a := &adopted{
		Adopted: hosts, site: systems.SiteOf(hosts), nodes: hosts.Nodes(),
		containers: map[int32]string{}, controllers: map[string]systems.Pattern{}, zooKeeperServers: map[string]string{},
	}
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
	for id, at := range a.at {
		name := a.site.Locate(at)
		if !slices.Contains(a.nodes, name) {
			_ = a.existing.Close() // it cannot fail
			return nil, fmt.Errorf("expected all brokers of the cluster, but broker %d at %s is in none of %s", id.Number(), at, strings.Join(a.nodes, ", "))
		}
		a.containers[id.Number()] = name
	}
	config, _ := a.config(ctx, slices.Min(slices.Collect(maps.Keys(a.at)))) // without it, Kafka's defaults count
	k.timeouts = timeoutsFromConfig(config, k.Mode)
	if k.Mode == KRaft {
		q := &adoptedQuorum{adopted: a, quorumStateFiles: map[string]string{}, voters: map[string]string{}}
		q.discoveryErr = q.discoverControllers(ctx)
		return q, nil
	}
	a.pushesUseTLS = encryptsPushes(config)
	for _, node := range a.nodes {
		a.controllers[node] = updateMetadataPattern
	}
	for _, address := range systems.Spread(a.site, zooKeeperAddresses(config)...) {
		if name := a.site.Locate(address); name != "" && !slices.Contains(a.nodes, name) {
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

// adoptedQuorum is such a cluster with KRaft.
type adoptedQuorum struct {
	*adopted
	quorumStateFiles map[string]string // the quorum-state of each broker's container
	discoveryErr     error             // why the leader cannot be found
	// voters has the address of each controller, by its container. plainVoters is set if these need no login or TLS.
	voters             map[string]string
	votersArePlaintext bool
	// failedRequests counts the failures of reportedState, after each of which it asks another broker.
	failedRequests atomic.Int64
}

// discoverControllers finds the controllers, and where the brokers keep the state of the quorum.
func (q *adoptedQuorum) discoverControllers(ctx context.Context) error {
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
	b := q.broker(ids[0])
	defer b.Close()
	security := controllerSecurity(config)
	q.votersUseTLS = usesTLS(security)
	q.votersArePlaintext = !q.votersUseTLS && security != "SASL_PLAINTEXT"
	voters := b.voterAddresses(ctx, config)
	for _, id := range slices.Sorted(maps.Keys(voters)) {
		if name := q.site.Locate(voters[id]); name != "" && q.containers[id] == "" {
			q.containers[id] = name
			q.nodes = append(q.nodes, name)
		}
		if name := q.containers[id]; name != "" {
			q.controllers[name] = responsePattern(voters[id])
			q.voters[name] = voters[id]
		}
	}
	return nil
}

// Reign implements systems.Reigning, as Cluster.Reign does.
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

// readQuorumStateFiles returns the newest election that the brokers have stored. It fails if no file can be read.
func (q *adoptedQuorum) readQuorumStateFiles(ctx context.Context) (latest quorumState, err error) {
	nodes := slices.Sorted(maps.Keys(q.quorumStateFiles))
	texts := make([][]byte, len(nodes))
	errs := make([]error, len(nodes))
	var wait sync.WaitGroup
	for i, node := range nodes {
		wait.Go(func() { texts[i], errs[i] = q.ReadFile(ctx, node, q.quorumStateFiles[node]) })
	}
	wait.Wait()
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

// requestQuorumState asks a broker, where files are unreadable as in pods without faults. The files come first,
// since a broker passes this request on to a controller that may be cut off, and holds up those of clients.
func (q *adoptedQuorum) requestQuorumState(ctx context.Context, readErr error) (quorumState, error) {
	ids := slices.Sorted(maps.Keys(q.at))
	b := q.broker(ids[q.failedRequests.Load()%int64(len(ids))])
	defer b.Close()
	p, err := b.describeQuorum(ctx)
	if err != nil {
		q.failedRequests.Add(1)
		return quorumState{}, errors.Join(fmt.Errorf("%s does not name the leader of the quorum: %w", b.to, err), readErr)
	}
	return quorumState{LeaderID: int64(p.LeaderID), LeaderEpoch: int64(p.LeaderEpoch)}, nil
}

// Leader names the active controller.
func (q *adoptedQuorum) Leader(ctx context.Context) (string, error) {
	leader, _, err := q.Reign(ctx)
	return leader, err
}
