package kafka

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
)

// This file implements the faults remove and replace, which change the voters of a dynamic quorum
// (KIP-853). It sends the requests that kafka-metadata-quorum.sh sends. A voter is a pair of a
// controller's id and the id of its log folder, so a controller with a new disk is a new voter.

const (
	firstVersionWithDynamicQuorum = "3.9"
	// quorumVersionWithDirectories is the first version of DescribeQuorum that has the ids of log folders.
	quorumVersionWithDirectories = 2
	// voterChangeTimeout limits one attempt to change the voters.
	voterChangeTimeout = 5 * time.Second
)

// withQuorumFor returns the options with a dynamic quorum, if they or the faults of the run need one.
func (o Options) withQuorumFor(hardware systems.Hardware) Options {
	if hardware&systems.Membership != 0 || o.BootstrapControllers != 0 {
		o.DynamicQuorum = true
	}
	return o
}

func (o Options) checkQuorumSupported(version string) error {
	if o.DynamicQuorum && newer(firstVersionWithDynamicQuorum, version) {
		return fmt.Errorf("remove, replace and --bootstrap-controllers need a dynamic quorum, and so Kafka %s or later, but this is %s; choose another with --server-version",
			firstVersionWithDynamicQuorum, version)
	}
	return nil
}

// initialVoters returns the value of the storage tool's --initial-controllers.
func (c *Cluster) initialVoters() string {
	var voters []string
	for _, id := range c.options.ControllerIDs() {
		p := c.at[id]
		voters = append(voters, fmt.Sprintf("%d@%s:%s", p.number, p.inside, p.firstDirectory))
	}
	return strings.Join(voters, ",")
}

// awaitFirstVoters is called after the first start of each node. After the last controller of a dynamic
// quorum, it waits until the voters are committed. A broker that fetches them from a leader which is
// then deposed never registers: see docs/findings/kafka-missed-voters.md.
func (c *Cluster) awaitFirstVoters(ctx context.Context, started string) error {
	controllers := c.options.ControllerIDs()
	if !c.options.DynamicQuorum || protocol.ID(started) != controllers[len(controllers)-1] {
		return nil
	}
	return systems.Await(ctx, c, "the controllers to elect a leader", func() error {
		leader, err := c.connectToActiveController(ctx)
		if err != nil {
			return err
		}
		defer leader.Close()
		_, err = leader.metadataHighWatermark(ctx)
		return err
	})
}

// RemoveMember implements systems.ClusterAbilities.RemoveMember. The controller goes on following the log, without a vote.
func (c *Cluster) RemoveMember(ctx context.Context, node string) error {
	if err := c.checkCanVote(node); err != nil {
		return err
	}
	return c.changeVoter(ctx, node, false, func(leader *broker, directory [16]byte) error {
		request := kmsg.NewPtrRemoveRaftVoterRequest()
		request.ClusterID = &c.id
		request.VoterID = protocol.ID(node).Number()
		request.VoterDirectoryID = directory
		response, err := request.RequestWith(ctx, leader)
		if err != nil {
			return err
		}
		return errorWithMessage(response.ErrorCode, response.ErrorMessage)
	})
}

// AddMember implements systems.ClusterAbilities.AddMember. If the controller was killed, it is first restarted
// with an empty disk, as a new machine would be.
func (c *Cluster) AddMember(ctx context.Context, node string) error {
	if err := c.checkCanVote(node); err != nil {
		return err
	}
	if n := c.Members[node]; errors.Is(n.Asleep(), places.ErrStopped) && n.Died() == nil {
		if err := c.restartEmpty(ctx, n); err != nil {
			return err
		}
	}
	listener, err := controllerListener(c.at[protocol.ID(node)].inside)
	if err != nil {
		return err
	}
	directory, err := readDirectoryID(c.Members[node].Dir)
	if err != nil {
		return err
	}
	request := kmsg.NewPtrAddRaftVoterRequest()
	request.ClusterID = &c.id
	request.TimeoutMillis = int32(voterChangeTimeout.Milliseconds())
	request.VoterID = protocol.ID(node).Number()
	request.VoterDirectoryID = directory
	request.Listeners = []kmsg.AddRaftVoterRequestListener{listener}
	return c.changeVoter(ctx, node, true, func(leader *broker, _ [16]byte) error {
		response, err := request.RequestWith(ctx, leader) // which is refused until the controller has caught up
		if err != nil {
			return err
		}
		return errorWithMessage(response.ErrorCode, response.ErrorMessage)
	})
}

// controllerListener returns the listener of a controller that other nodes reach at host:port.
func controllerListener(address string) (listener kmsg.AddRaftVoterRequestListener, err error) {
	host, portText, err := net.SplitHostPort(address)
	if err != nil {
		return listener, err
	}
	port, err := strconv.ParseUint(portText, 10, 16)
	return kmsg.AddRaftVoterRequestListener{Name: "CONTROLLER", Host: host, Port: uint16(port)}, err
}

func (c *Cluster) checkCanVote(node string) error {
	if !c.options.DynamicQuorum || !slices.Contains(c.options.ControllerIDs(), protocol.ID(node)) {
		return fmt.Errorf("%s is no controller of a dynamic quorum: %w", node, errors.ErrUnsupported)
	}
	return nil
}

// changeVoter returns once it is committed that a controller votes, or that it does not. It calls
// change as often as that takes, with the id of the log folder if the controller is a voter now.
func (c *Cluster) changeVoter(ctx context.Context, node string, shouldVote bool, change func(leader *broker, directory [16]byte) error) error {
	return systems.Await(ctx, c, "the membership of "+node+" to change", func() error {
		leader, err := c.connectToActiveController(ctx)
		if err != nil {
			return err
		}
		defer leader.Close()
		quorum, err := leader.describeQuorum(ctx, quorumVersionWithDirectories)
		if err != nil {
			return err
		}
		isNode := func(r quorumReplica) bool { return r.ReplicaID == protocol.ID(node).Number() }
		if slices.ContainsFunc(quorum.CurrentVoters, isNode) != shouldVote {
			return change(leader, xslices.Find(quorum.CurrentVoters, isNode).ReplicaDirectoryID)
		}
		// The response to an earlier attempt was lost. The leader shows a change before it is committed.
		own := xslices.Find(slices.Concat(quorum.CurrentVoters, quorum.Observers), func(r quorumReplica) bool { return r.ReplicaID == quorum.LeaderID })
		if quorum.HighWatermark < own.LogEndOffset {
			return errors.New("the change is not committed")
		}
		return nil
	})
}

type quorumReplica = kmsg.DescribeQuorumResponseTopicPartitionReplicaState

// connectToActiveController returns a client, which the caller must close. Requests through a broker
// would queue up behind the clients' requests that it forwards.
func (c *Cluster) connectToActiveController(ctx context.Context) (*broker, error) {
	name, err := c.Leader(ctx)
	if err != nil {
		return nil, err
	}
	id := protocol.ID(name)
	return &broker{newRequests(map[protocol.ID]string{id: c.at[id].client}, nil, "admin"), id, voterChangeTimeout + askTimeout}, nil
}

// errorWithMessage returns the error of a response, or nil.
func errorWithMessage(code int16, message *string) error {
	err := kerr.ErrorForCode(code)
	if err == nil || message == nil {
		return err
	}
	return fmt.Errorf("%w (%s)", err, *message)
}

// restartEmpty starts a controller with a new log folder. The old one is moved aside and kept, since
// it shows what was committed.
func (c *Cluster) restartEmpty(ctx context.Context, n *places.Node) error {
	if err := c.RemoveMember(ctx, n.Name); err != nil { // Kafka refuses a second voter with its id
		return err
	}
	systems.FlushDisks(c, []string{n.Name}) // a later power loss must not touch the old files
	former, err := os.MkdirTemp(n.Dir, places.FormerPrefix)
	if err != nil {
		return err
	}
	data := filepath.Join(n.Dir, "data")
	meta := metaProperties(c.id, c.at[protocol.ID(n.Name)].number, newUUID())
	err = errors.Join(
		os.Chmod(former, 0o755), os.Rename(data, filepath.Join(former, "data")),
		os.Mkdir(data, 0o755), os.WriteFile(filepath.Join(n.Dir, metaFile), []byte(meta), 0o644),
	)
	if err != nil {
		return err
	}
	return c.Start(ctx, n.Name)
}

var directoryIDLine = regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(directoryIDKey) + `=(\S{22})$`)

// readDirectoryID returns the id of the log folder that a node has now.
func readDirectoryID(dir string) (id [16]byte, err error) {
	name := filepath.Join(dir, metaFile)
	text, err := os.ReadFile(name)
	if err != nil {
		return id, err
	}
	line := directoryIDLine.FindSubmatch(text)
	if line == nil {
		return id, fmt.Errorf("%s has no %s", name, directoryIDKey)
	}
	_, err = base64.RawURLEncoding.Decode(id[:], line[1])
	return id, err
}
