package kafkacompare

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

const (
	fakeControllerID      = 11
	fakeControllerAddress = "c1:9093"
)

// fakeMigration is a fakeCluster that can take the steps of a migration. Its controller is down at first.
type fakeMigration struct {
	*fakeCluster
	// configs has the static configs of each node by its address.
	configs map[string]map[string]string
	// writesToZooKeeper makes the controller keep /migration up to date. cutOff has the KRaft brokers that do not follow it.
	writesToZooKeeper bool
	cutOff            map[int32]bool
	// lacksZooKeeperFlag and lacksControllersFlag leave out --zookeeper and --controllers.
	lacksZooKeeperFlag, lacksControllersFlag bool
}

func newFakeMigration(t *testing.T) *fakeMigration {
	m := &fakeMigration{fakeCluster: newFakeCluster(t), cutOff: map[int32]bool{}}
	m.controller = &fakeController{isDown: true}
	m.configs = map[string]map[string]string{fakeControllerAddress: {"process.roles": "controller", "zookeeper.connect": "zk:2181", "inter.broker.listener.name": "CLIENT"}}
	for address := range m.brokers {
		m.configs[address] = map[string]string{"inter.broker.protocol.version": "3.9"}
	}
	m.configure = func(o *Options) {
		connectBroker := o.ConnectBroker
		o.NamedAddresses = slices.Sorted(maps.Keys(m.brokers))
		o.ConnectBroker = func(address string) Connection { return configuredBroker{connectBroker(address), m.configs[address]} }
		o.ConnectController = func(string) Connection { return migratingController{m} }
		if m.lacksZooKeeperFlag {
			o.ConnectZooKeeper = nil
		}
		if m.lacksControllersFlag {
			o.Controllers = nil
		}
	}
	return m
}

func staticConfigs(values map[string]string) (configs []kmsg.DescribeConfigsResponseResourceConfig) {
	for name, value := range values {
		configs = append(configs, kmsg.DescribeConfigsResponseResourceConfig{Name: name, Value: &value, Source: kmsg.ConfigSourceStaticBrokerConfig})
	}
	return configs
}

// configuredBroker adds static configs to the answers of a broker.
type configuredBroker struct {
	Connection
	configs map[string]string
}

func (b configuredBroker) Request(ctx context.Context, request kmsg.Request) (kmsg.Response, error) {
	response, err := b.Connection.Request(ctx, request)
	if described, isConfigs := response.(*kmsg.DescribeConfigsResponse); isConfigs {
		for i := range described.Resources {
			if resource := &described.Resources[i]; resource.ResourceType == kmsg.ConfigResourceTypeBroker && resource.ResourceName != "" {
				resource.Configs = append(staticConfigs(b.configs), resource.Configs...)
			}
		}
	}
	return response, err
}

// migratingController is the present controller of a fakeMigration, with its flag and its configs.
type migratingController struct{ *fakeMigration }

func (c migratingController) Close() error { return nil }

func (c migratingController) Versions(ctx context.Context) (*kmsg.ApiVersionsResponse, error) {
	response, err := c.controller.Versions(ctx)
	if err == nil {
		response.ApiKeys = append(response.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: kmsg.DescribeConfigs.Int16(), MaxVersion: 4})
		response.FinalizedFeatures = []kmsg.ApiVersionsResponseFinalizedFeature{{Name: "metadata.version", MaxVersionLevel: 21}}
	}
	return response, err
}

func (c migratingController) Request(ctx context.Context, request kmsg.Request) (kmsg.Response, error) {
	if asked, isConfigs := request.(*kmsg.DescribeConfigsRequest); isConfigs {
		answer := kmsg.DescribeConfigsResponseResource{ResourceName: asked.Resources[0].ResourceName, Configs: staticConfigs(c.configs[fakeControllerAddress])}
		return &kmsg.DescribeConfigsResponse{Resources: []kmsg.DescribeConfigsResponseResource{answer}}, nil
	}
	return c.controller.Request(ctx, request)
}

func brokerAddress(id int32) string { return fmt.Sprintf("b%d:9092", id) }

func (m *fakeMigration) broker(id int32) *fakeBroker { return m.brokers[brokerAddress(id)] }

// startController starts a controller with a new log.
func (m *fakeMigration) startController(hasFlag bool) {
	m.controller = &fakeController{t: m.t, id: fakeControllerID, epoch: 1, voters: map[int32][2]time.Duration{fakeControllerID: {}}}
	m.controller.hasFlag = hasFlag
	m.controller.commit(featureLevelRecord, nil)
	if hasFlag {
		m.setState(preMigration)
	}
	if _, exists := m.zooKeeper.data["/migration"]; hasFlag && !exists {
		m.zooKeeper.setMigrationOffset(-1)
	}
}

func (m *fakeMigration) setState(state migrationState) {
	m.controller.commit(migrationStateRecord, []byte{byte(state)})
}

func (m *fakeMigration) stopController() {
	m.controller.isDown = true
	m.writesToZooKeeper = false
}

// restartWithoutJoining changes the mode of a broker, and tells only ZooKeeper.
func (m *fakeMigration) restartWithoutJoining(id int32, mode kafkameta.BrokerMode) {
	broker := m.broker(id)
	broker.isMigrating = mode == kafkameta.ModeMigrating
	broker.offset = 0
	broker.quorum = m.controller
	znode := fmt.Sprint("/brokers/ids/", id)
	m.zooKeeper.data[znode] = `{"endpoints":["CLIENT://` + brokerAddress(id) + `"]}`
	delete(m.configs[brokerAddress(id)], "process.roles")
	if mode == kafkameta.ModeKRaft {
		broker.offset = 1
		delete(m.zooKeeper.data, znode)
		m.configs[brokerAddress(id)]["process.roles"] = "broker"
	}
}

func (m *fakeMigration) restart(id int32, mode kafkameta.BrokerMode) {
	m.restartWithoutJoining(id, mode)
	if mode != kafkameta.ModeZooKeeper {
		m.register(id, mode == kafkameta.ModeMigrating)
	}
}

func (m *fakeMigration) register(id int32, usesZooKeeper bool) {
	fields := kbin.AppendBool(kbin.AppendInt32(nil, id), usesZooKeeper)
	fields = kbin.AppendInt64(kbin.AppendUuid(fields, [16]byte{}), 0)
	fields = kbin.AppendCompactString(kbin.AppendCompactString(kbin.AppendCompactArrayLen(fields, 1), "CLIENT"), fmt.Sprint("b", id))
	fields = append(kbin.AppendInt16(kbin.AppendUint16(fields, 9092), 0), 0)
	fields = append(kbin.AppendCompactArrayLen(fields, 0), 0, 0) // no features, no rack, not fenced
	m.controller.appendUncommitted(registerBrokerRecord, 2, fields)
	m.controller.highWatermark = m.controller.nextOffset
}

// stopFollower stops broker 2.
func (m *fakeMigration) stopFollower() {
	const id = 2
	m.broker(id).isDown = true
	delete(m.zooKeeper.data, fmt.Sprint("/brokers/ids/", id))
	m.controller.commit(fenceBrokerRecord, kbin.AppendInt32(nil, id))
	m.assign([]int32{1, 2}, []int32{1})
	m.commitPartition([]int32{1})
	for _, other := range m.brokers {
		other.brokers = slices.DeleteFunc(slices.Clone(other.brokers), func(b kmsg.MetadataResponseBroker) bool { return b.NodeID == id })
	}
}

func (m *fakeMigration) enableMigration() {
	m.startController(true)
	m.restart(1, kafkameta.ModeMigrating)
	m.restart(2, kafkameta.ModeMigrating)
}

// commitPartition writes orders-0 to the log, with an ISR.
func (m *fakeMigration) commitPartition(isr []int32) {
	fields := kbin.AppendUuid(kbin.AppendInt32(nil, 0), [16]byte{1})
	for _, ids := range [][]int32{{1, 2}, isr, nil, nil} { // the last two are being removed and added
		fields = kbin.AppendCompactArrayLen(fields, len(ids))
		for _, id := range ids {
			fields = kbin.AppendInt32(fields, id)
		}
	}
	const leader, leaderEpoch, partitionEpoch = 1, 4, 0
	m.controller.commit(partitionRecord, kbin.AppendInt32(kbin.AppendInt32(kbin.AppendInt32(fields, leader), leaderEpoch), partitionEpoch))
}

func (m *fakeMigration) enterHybrid() {
	m.enableMigration()
	m.controller.commit(topicRecord, topicFields("orders", 1))
	m.commitPartition([]int32{1, 2})
	m.setState(migrating)
	m.startMigration(1, m.controller.nextOffset-1)
	m.writesToZooKeeper = true
}

func (m *fakeMigration) enterDualWrite() {
	m.enterHybrid()
	m.restart(1, kafkameta.ModeKRaft)
	m.restart(2, kafkameta.ModeKRaft)
}

func (m *fakeMigration) finalize() {
	m.controller.hasFlag = false
	m.writesToZooKeeper = false
	m.setState(postMigration)
}

// deleteControllerZnode lets broker 1 become the controller again.
func (m *fakeMigration) deleteControllerZnode() {
	m.zooKeeper.data["/controller"] = `{"version":2,"brokerid":1,"kraftControllerEpoch":-1}`
}

func (m *fakeMigration) deleteZnodes() {
	m.deleteControllerZnode()
	delete(m.zooKeeper.data, "/migration")
	m.writesToZooKeeper = false
}

// tick appends an empty record, and lets the followers of the log apply it.
func (m *fakeMigration) tick() {
	const noOpRecord = 20
	if m.controller.isDown {
		return
	}
	m.controller.commit(noOpRecord, nil)
	last := m.controller.nextOffset - 1
	if m.writesToZooKeeper {
		m.zooKeeper.setMigrationOffset(last)
	}
	for _, broker := range m.brokers {
		if broker.offset > 0 && !m.cutOff[broker.id] {
			broker.offset = last
		}
	}
}

// watchOnce returns the verdict of --once, and how long that took.
func (m *fakeMigration) watchOnce() (Verdict, time.Duration) {
	m.endsWhenReady = true
	began := time.Now()
	v := m.watchFor(150, m.tick).Gated()
	return v, time.Since(began)
}
