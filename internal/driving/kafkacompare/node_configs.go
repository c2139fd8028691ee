package kafkacompare

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/machine/background"
)

// This file reads the static configs on which a migration depends, from brokers and from controllers.

const (
	migrationFlag       = "zookeeper.metadata.migration.enable"
	zooKeeperAuthorizer = "kafka.security.authorizer.AclAuthorizer"
)

// nodeConfig has the static configs of a broker or a controller.
type nodeConfig struct {
	// isKRaft is the mode that the node had when they were read.
	isKRaft bool
	// authorizer is "" if the node has none.
	authorizer, zooKeeperConnect, interBrokerListener string
	// protocolVersion is inter.broker.protocol.version.
	protocolVersion string
	// voters is controller.quorum.voters, which is "" in a quorum that is found through its bootstrap servers.
	voters                                  string
	logFolders                              int
	hasGeneratedID, hasControlPlaneListener bool
	// hasEncryptedConfigs means that ZooKeeper has passwords for the broker, encrypted with its password.encoder.secret.
	hasEncoderSecret, hasEncryptedConfigs bool
}

func newNodeConfig(configs []kmsg.DescribeConfigsResponseResourceConfig) *nodeConfig {
	valueOf := func(names ...string) string {
		for _, name := range names {
			if value := valueOfConfig(configs, name); value != "" {
				return value
			}
		}
		return ""
	}
	isEncoderSecret := func(config kmsg.DescribeConfigsResponseResourceConfig) bool {
		return config.Name == "password.encoder.secret" && config.Source == kmsg.ConfigSourceStaticBrokerConfig
	}
	isEncrypted := func(config kmsg.DescribeConfigsResponseResourceConfig) bool {
		return config.IsSensitive && config.Source == kmsg.ConfigSourceDynamicBrokerConfig
	}
	hasEncoderSecret := slices.ContainsFunc(configs, isEncoderSecret)
	return &nodeConfig{
		hasEncoderSecret:        hasEncoderSecret,
		hasEncryptedConfigs:     hasEncoderSecret && slices.ContainsFunc(configs, isEncrypted),
		hasGeneratedID:          valueOf("broker.id") == "-1",
		hasControlPlaneListener: valueOf("control.plane.listener.name") != "",
		isKRaft:                 valueOf("process.roles") != "",
		authorizer:              valueOf("authorizer.class.name"),
		zooKeeperConnect:        valueOf("zookeeper.connect"),
		interBrokerListener:     strings.ToUpper(valueOf("inter.broker.listener.name", "security.inter.broker.protocol")),
		protocolVersion:         valueOf("inter.broker.protocol.version"),
		voters:                  valueOf("controller.quorum.voters"),
		logFolders:              len(strings.Split(valueOf("log.dirs"), ",")),
	}
}

// voterIDs returns the sorted ids in a text such as 1@host:9093,2@other:9093.
func (c *nodeConfig) voterIDs() (ids []int32) {
	for voter := range strings.SplitSeq(c.voters, ",") {
		number, _, _ := strings.Cut(strings.TrimSpace(voter), "@")
		if id, err := strconv.ParseInt(number, 10, 32); err == nil {
			ids = append(ids, int32(id))
		}
	}
	slices.Sort(ids)
	return ids
}

// config returns nil if the broker has not told its configs since it changed its mode.
func (m member) config() *nodeConfig {
	if m.session == nil || m.session.traits.config == nil || m.session.traits.config.isKRaft != m.session.usesKRaft() {
		return nil
	}
	return m.session.traits.config
}

// controllerNode is a controller that answers.
type controllerNode struct {
	// id is unknownID for a follower that has registered under another address.
	id   int32
	name string
	// hasFlag means that it runs with the migration enabled.
	hasFlag bool
	// config is nil if configErr says why.
	config    *nodeConfig
	configErr error
	readAt    time.Duration
}

var errUnidentified = errors.New("its id is not known, because it has registered under another address")

// readControllerNodes describes the controllers that have told their view. It keeps the configs of earlier, by their names.
func (r *passData) readControllerNodes(ctx context.Context, earlier []controllerNode) []controllerNode {
	answering := slices.DeleteFunc(slices.Clone(r.controllers), func(view controllerView) bool { return !view.hasAnswered() })
	nodes := background.Map(answering, func(view controllerView) controllerNode {
		node := controllerNode{id: r.log.controllerAt(view.address), name: "the controller at " + view.address, hasFlag: view.supported.ZkMigrationReady}
		if view.err == nil {
			node.id = view.leader
		}
		if node.id == unknownID {
			node.configErr = errUnidentified
			return node
		}
		node.name = controllerName(node.id)
		if i := slices.IndexFunc(earlier, func(old controllerNode) bool { return old.name == node.name && old.hasFlag == node.hasFlag }); i >= 0 {
			return earlier[i]
		}
		node.readAt = r.ended
		node.config, node.configErr = readControllerConfig(ctx, view, node.id)
		return node
	})
	slices.SortFunc(nodes, func(a, b controllerNode) int { return strings.Compare(a.name, b.name) })
	return slices.CompactFunc(nodes, func(a, b controllerNode) bool { return a.name == b.name })
}

func (v controllerView) hasAnswered() bool { return v.err == nil || errors.Is(v.err, errNotActive) }

func readControllerConfig(ctx context.Context, view controllerView, id int32) (*nodeConfig, error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	name := strconv.Itoa(int(id))
	results, err := describeConfigs(ctx, view, view.supported, []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: name}})
	switch {
	case err != nil:
		return nil, err
	case results[name].err != nil:
		return nil, results[name].err
	case len(results[name].configs) == 0:
		return nil, errLeftOut
	}
	return newNodeConfig(results[name].configs), nil
}
