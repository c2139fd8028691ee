package kafkacompare

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
)

type migrationChange = func(*fakeMigration)

// The changes of which the cases are made.
var (
	enableMigration = (*fakeMigration).enableMigration
	enterHybrid     = (*fakeMigration).enterHybrid
	enterDualWrite  = (*fakeMigration).enterDualWrite
	finalize        = (*fakeMigration).finalize
	stopController  = (*fakeMigration).stopController
	deleteZnodes    = (*fakeMigration).deleteZnodes
)

func startController(m *fakeMigration)      { m.startController(true) }
func startEmptyController(m *fakeMigration) { m.startController(false) }
func removeFlag(m *fakeMigration)           { m.controller.hasFlag = false }
func omitZooKeeper(m *fakeMigration)        { m.lacksZooKeeperFlag = true }
func omitControllers(m *fakeMigration)      { m.lacksControllersFlag = true }

func restart(id int32, mode kafkameta.BrokerMode) migrationChange {
	return func(m *fakeMigration) { m.restart(id, mode) }
}

func setConfig(address, name, value string) migrationChange {
	return func(m *fakeMigration) { m.configs[address][name] = value }
}

func writeZnode(path, data string) migrationChange {
	return func(m *fakeMigration) { m.zooKeeper.data[path] = data }
}

// listOnlyThemselves splits the brokers' lists of brokers.
func listOnlyThemselves(m *fakeMigration) {
	m.broker(1).brokers = m.broker(1).brokers[:1]
	m.broker(2).brokers = m.broker(2).brokers[1:]
}

func changes(all ...migrationChange) []migrationChange { return all }

func newChangedMigration(t *testing.T, all []migrationChange) *fakeMigration {
	m := newFakeMigration(t)
	for _, change := range all {
		change(m)
	}
	return m
}

func TestAWrongStoreFailsAtOnceWithOneCause(t *testing.T) {
	move1 := restart(1, kafkameta.ModeKRaft)
	move2 := restart(2, kafkameta.ModeKRaft)
	for name, test := range map[string]struct {
		changes []migrationChange
		want    string
	}{
		"an empty controller":              {changes(startEmptyController), "controller 11 has begun an empty KRaft cluster"},
		"the same without ZooKeeper":       {changes(startEmptyController, omitZooKeeper), "controller 11 has begun an empty KRaft cluster"},
		"a broker has moved to it":         {changes(startEmptyController, move1), "broker 1 follows controller 11, which has begun an empty"},
		"all have moved to it":             {changes(startEmptyController, move1, move2), "broker 1 and broker 2 follow controller 11, which has begun an empty"},
		"the same without the controllers": {changes(startEmptyController, move1, move2, omitControllers), "broker 1 and broker 2 use KRaft, but no migration has copied"},
		"only the brokers":                 {changes(startEmptyController, move1, omitControllers, omitZooKeeper), "the cluster is split between two stores: broker 1 uses KRaft"},
		"finalized too early":              {changes(enterHybrid, move1, finalize), "broker 2 still uses ZooKeeper, but the migration is finalized"},
		"only ZooKeeper knows that broker": {
			changes(enterHybrid, move1, finalize, func(m *fakeMigration) { m.broker(2).isDown = true }), "broker 2 still uses ZooKeeper, but the migration is finalized",
		},
		"a broker without the flag":      {changes(enterHybrid, restart(2, kafkameta.ModeZooKeeper)), "broker 2 uses ZooKeeper without"},
		"a KRaft broker after rollback":  {changes(enterHybrid, move1, stopController, deleteZnodes), "broker 1 uses KRaft, but ZooKeeper governs"},
		"the same with only the brokers": {changes(enterHybrid, move1, stopController, listOnlyThemselves, omitControllers, omitZooKeeper), "the cluster is split between two stores"},
		"a broker of another quorum": {
			changes(enterHybrid, func(m *fakeMigration) { m.restartWithoutJoining(1, kafkameta.ModeKRaft) }), "broker 1 follows another quorum than the one that controller 11 leads",
		},
		"two quorums": {changes(enterDualWrite, listOnlyThemselves, omitControllers, omitZooKeeper), "the cluster is split between two KRaft quorums"},
		"an abandoned quorum without ZooKeeper": {
			changes(enterHybrid, deleteZnodes, restart(1, kafkameta.ModeZooKeeper), omitZooKeeper), "controller 11 runs with the log of a migration that was rolled back",
		},
		"an abandoned quorum": {changes(enterHybrid, deleteZnodes), "controller 11 runs with the log of a migration that was rolled back"},
	} {
		inBubble(t, name, func(t *testing.T) {
			m := newChangedMigration(t, test.changes)
			v, took := m.watchOnce()
			m.expectOutcome(v, "FAIL: "+test.want)
			if len(v.Wrong) != 1 || len(v.Differences) > 0 || took > retryTimeout {
				t.Errorf("after %s, got %q and %d differences", took, v.Wrong, len(v.Differences))
			}
			if len(m.watch.Verdict(false).Hazards) != 1 {
				t.Error("a service would raise no alarm")
			}
		})
	}
}

func TestABrokerThatIsCutOffIsNoSecondQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newChangedMigration(t, changes(enterDualWrite, listOnlyThemselves, omitControllers, omitZooKeeper))
		m.cutOff[2] = true
		if v, _ := m.watchOnce(); v.HasNoCommonStore {
			t.Errorf("got %v", v.Hazards)
		}
	})
}

func TestTheNextStepAndWhatBlocksIt(t *testing.T) {
	const standardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
	move1 := restart(1, kafkameta.ModeKRaft)
	flag1 := restart(1, kafkameta.ModeMigrating)
	setOnBrokers := func(name, value string) migrationChange {
		return func(m *fakeMigration) {
			m.configs["b1:9092"][name] = value
			m.configs["b2:9092"][name] = value
		}
	}
	for name, test := range map[string]struct {
		changes    []migrationChange
		next, back kafkameta.StepKind
		want       string
	}{
		"before the controllers": {nil, kafkameta.StartControllers, "", "PASS"},
		"waiting":                {changes(startController), kafkameta.EnableMigration, kafkameta.StopControllers, "PASS"},
		"half enabled":           {changes(startController, flag1), kafkameta.EnableMigration, kafkameta.DisableMigration, "PASS"},
		"hybrid":                 {changes(enterHybrid), kafkameta.MoveBroker, kafkameta.StopControllers, "PASS"},
		"half moved":             {changes(enterHybrid, move1), kafkameta.MoveBroker, kafkameta.ReturnBroker, "PASS"},
		"dual write":             {changes(enterDualWrite), kafkameta.Finalize, kafkameta.ReturnBroker, "PASS"},
		"finalized":              {changes(enterDualWrite, finalize), kafkameta.RetireZooKeeper, "", "PASS"},
		"partly finalized":       {changes(enterDualWrite, finalize, func(m *fakeMigration) { m.controller.hasFlag = true }), kafkameta.Finalize, "", "PASS"},
		"ZooKeeper is retired":   {changes(enterDualWrite, finalize, func(m *fakeMigration) { m.zooKeeper.isDown = true }), "", "", "PASS"},
		"rolled back":            {changes(enterHybrid, stopController, deleteZnodes), kafkameta.DisableMigration, "", "PASS"},
		"a plain cluster":        {changes(omitZooKeeper, omitControllers), "", "", "PASS"},

		"no --zookeeper":   {changes(enterHybrid, omitZooKeeper), kafkameta.MoveBroker, kafkameta.StopControllers, "UNDECIDED: the next step cannot be judged: give --zookeeper"},
		"no --controllers": {changes(enterHybrid, omitControllers), kafkameta.MoveBroker, kafkameta.StopControllers, "UNDECIDED: the next step cannot be judged: give --controllers"},
		"no DescribeConfigs": {
			changes(func(m *fakeMigration) { m.broker(2).mayNotDescribeConfigs = true }), kafkameta.StartControllers, "",
			"UNDECIDED: the next step cannot be judged: the configs of broker 2 were not read; that needs the ACL DescribeConfigs",
		},

		"an old version": {
			changes(setOnBrokers("inter.broker.protocol.version", "2.8")), kafkameta.StartControllers, "",
			"FAIL: broker 1 and broker 2 have inter.broker.protocol.version=2.8, but a migration needs",
		},
		"nobody has asked": {changes(setOnBrokers("inter.broker.protocol.version", "2.8"), omitControllers), kafkameta.StartControllers, "", "PASS"},
		"different versions": {
			changes(setConfig("b2:9092", "inter.broker.protocol.version", "3.7.1")), kafkameta.StartControllers, "",
			"FAIL: broker 2 has inter.broker.protocol.version=3.7.1, but broker 1 has 3.9-IV0",
		},
		"several log folders": {
			changes(setOnBrokers("inter.broker.protocol.version", "3.6"), setOnBrokers("log.dirs", "a,b")), kafkameta.StartControllers, "",
			"FAIL: broker 1 and broker 2 have inter.broker.protocol.version=3.6, but a migration with several",
		},
		"another metadata version": {
			changes(startController, setOnBrokers("inter.broker.protocol.version", "3.8")), kafkameta.EnableMigration, kafkameta.StopControllers,
			"FAIL: broker 1 and broker 2 have inter.broker.protocol.version=3.8, but the controllers have the metadata version 3.9-IV0",
		},
		"another cluster id": {
			changes(startController, func(m *fakeMigration) { m.controller.errorCode = kerr.InconsistentClusterID.Code }), "", "",
			"FAIL: the controller at c1:9093 has another cluster id",
		},
		"the flag is lost": {changes(startController, removeFlag), kafkameta.EnableMigration, kafkameta.StopControllers, "FAIL: controller 11 lacks zookeeper.metadata"},
		"a shared id": {
			changes(startController, func(m *fakeMigration) { m.controller.id = 2 }), kafkameta.EnableMigration, kafkameta.StopControllers,
			"FAIL: broker 2 has the same id as a controller",
		},
		"another chroot": {
			changes(startController, setConfig(fakeControllerAddress, "zookeeper.connect", "zk/kafka")), kafkameta.EnableMigration, kafkameta.StopControllers,
			"FAIL: controller 11 has zookeeper.connect=zk/kafka",
		},
		"another ZooKeeper": {changes(startController, deleteZnodes), kafkameta.EnableMigration, kafkameta.StopControllers, "FAIL: controller 11 has not created /migration"},
		"another listener": {
			changes(startController, setConfig(fakeControllerAddress, "inter.broker.listener.name", "ssl")), kafkameta.EnableMigration, kafkameta.StopControllers,
			"FAIL: controller 11 would reach the brokers through the listener SSL",
		},
		"a voter is gone": {
			changes(startController, func(m *fakeMigration) { m.controller.voters[12] = [2]time.Duration{time.Minute, time.Minute} }), kafkameta.EnableMigration,
			kafkameta.StopControllers, "FAIL: controller 12 does not keep up",
		},
		"other voters": {
			changes(startController, flag1, setConfig("b1:9092", "controller.quorum.voters", "11@c1:9093,12@c2:9093")), kafkameta.EnableMigration, kafkameta.DisableMigration,
			"FAIL: broker 1 has controller.quorum.voters=",
		},
		"a broker does not join": {
			changes(startController, func(m *fakeMigration) { m.restartWithoutJoining(1, kafkameta.ModeMigrating) }), kafkameta.EnableMigration, kafkameta.DisableMigration,
			"FAIL: broker 1 runs with ZooKeeper, but the KRaft controller has no live registration",
		},
		"the controllers have crashed": {
			changes(startController, flag1, stopController), kafkameta.StartControllers, kafkameta.DisableMigration,
			"FAIL: broker 1 has the migration enabled, but nothing listens",
		},
		"a broker in an old assignment": {
			changes(enableMigration, func(m *fakeMigration) {
				m.assign([]int32{1, 2, 9}, []int32{1, 2})
				m.roster = Roster{Addresses: map[int32]string{1: "b1:9092", 2: "b2:9092", 9: ""}, Unlocated: map[int32]bool{9: true}}
			}),
			kafkameta.AwaitCopy, kafkameta.DisableMigration, "FAIL: the migration waits for broker 9, which is not running, but has a replica of topic orders",
		},
		"the copy does not end": {changes(enableMigration), kafkameta.AwaitCopy, kafkameta.DisableMigration, "FAIL: all brokers have the migration enabled, but"},
		"a deletion": {
			changes(writeZnode("/brokers/topics/old", `{"partitions":{"0":[7]}}`), writeZnode("/admin/delete_topics/old", "")), kafkameta.StartControllers, "",
			"FAIL: the deletion of old has not ended",
		},
		"a reassignment": {
			changes(writeZnode("/brokers/topics/orders", `{"partitions":{"0":[1,2]},"adding_replicas":{"0":[2]},"topic_id":"AQAAAAAAAAAAAAAAAAAAAA"}`)), kafkameta.StartControllers, "",
			"FAIL: the reassignment of orders-0 has not ended",
		},
		"no authorizer on the controller": {
			changes(startController, setOnBrokers("authorizer.class.name", zooKeeperAuthorizer)), kafkameta.EnableMigration, kafkameta.StopControllers,
			"FAIL: controller 11 has no authorizer.class.name",
		},
		"no authorizer on a broker": {
			changes(enterHybrid, move1, setConfig("b2:9092", "authorizer.class.name", zooKeeperAuthorizer), setConfig(fakeControllerAddress, "authorizer.class.name", standardAuthorizer)),
			kafkameta.MoveBroker, kafkameta.ReturnBroker, "FAIL: broker 1 has no authorizer.class.name, but broker 2 has one",
		},
		"ZooKeeper's authorizer with KRaft": {
			changes(enterDualWrite, setOnBrokers("authorizer.class.name", zooKeeperAuthorizer)), kafkameta.Finalize, kafkameta.ReturnBroker,
			"FAIL: broker 1 and broker 2 use KRaft, but with the authorizer",
		},
		"a controller would finalize": {
			changes(enterHybrid, removeFlag), kafkameta.MoveBroker, kafkameta.RestoreController,
			"FAIL: controller 11 lacks zookeeper.metadata.migration.enable=true, although",
		},
		"the last broker is down": {
			changes(enterHybrid, move1, (*fakeMigration).stopFollower), kafkameta.MoveBroker, kafkameta.ReturnBroker, "FAIL: the next step must wait for broker 2",
		},
		"a KRaft broker is down": {changes(enterDualWrite, (*fakeMigration).stopFollower), kafkameta.Finalize, kafkameta.ReturnBroker, "FAIL: the next step must wait for broker 2"},

		"a KRaft broker is down before a rollback": {
			changes(enterHybrid, restart(2, kafkameta.ModeKRaft), (*fakeMigration).stopFollower), kafkameta.MoveBroker, kafkameta.ReturnBroker, "FAIL: the next step must wait for broker 2",
		},
		"both znodes are forgotten": {
			changes(enterHybrid, stopController), kafkameta.MoveBroker, kafkameta.DeleteZnodes,
			"FAIL: there is no active controller: /controller still names",
		},
		"/controller is forgotten": {
			changes(enterHybrid, stopController, omitControllers, func(m *fakeMigration) { delete(m.zooKeeper.data, "/migration") }), kafkameta.AwaitCopy, kafkameta.DeleteZnodes,
			"FAIL: there is no active controller: /controller still names",
		},
		"/migration is forgotten": {
			changes(enterHybrid, stopController, (*fakeMigration).deleteControllerZnode), kafkameta.StartControllers, kafkameta.DeleteZnodes, "FAIL: /migration is left over",
		},
		"the znodes are deleted in dual write": {changes(enterDualWrite, deleteZnodes), kafkameta.Finalize, kafkameta.ReturnBroker, "FAIL: /migration was deleted or reset while"},
	} {
		inBubble(t, name, func(t *testing.T) {
			m := newChangedMigration(t, test.changes)
			v, _ := m.watchOnce()
			m.expectOutcome(v, test.want)
			if v.Migration.Next.Kind != test.next || v.Migration.Back.Kind != test.back {
				t.Errorf("the steps are %q and %q, want %q and %q", v.Migration.Next.Kind, v.Migration.Back.Kind, test.next, test.back)
			}
			isUnderWay := (test.next != "" || v.Wrong != nil) && !v.Migration.IsOptional
			if isUnderWay != (v.Migration.Brokers != nil) {
				t.Errorf("the brokers are %v", v.Migration.Brokers)
			}
		})
	}
}

func TestAStepNamesTheSettingsThatItsBrokerNeeds(t *testing.T) {
	for want, all := range map[string][]migrationChange{
		"with broker.id=1":                    changes(startController, setConfig("b1:9092", "broker.id", "-1")),
		"without control.plane.listener.name": changes(enterHybrid, setConfig("b1:9092", "control.plane.listener.name", "CONTROL")),
	} {
		inBubble(t, want, func(t *testing.T) {
			if v, _ := newChangedMigration(t, all).watchOnce(); !strings.Contains(v.Migration.Next.Text, want) {
				t.Errorf("got %q", v.Migration.Next.Text)
			}
		})
	}
}

func TestARestartWaitsForAReplicaThatCatchesUp(t *testing.T) {
	v := Verdict{Reservations: []Reservation{{Kind: CatchingUp, Text: "broker 1 is still catching up on orders-0"}}}
	if got := v.Gated().Wrong; got != nil {
		t.Errorf("without a migration, got %q", got)
	}
	v.migration.next.Kind = kafkameta.MoveBroker
	if v.Gated().Wrong == nil {
		t.Error("the next restart is called safe")
	}
}

func TestNoAlarmThroughARollback(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newFakeMigration(t)
		const betweenCommands, betweenSteps = 15, 50
		for _, step := range []struct {
			change  migrationChange
			seconds int
		}{
			{func(*fakeMigration) {}, betweenSteps},
			{enterDualWrite, betweenCommands},
			{restart(1, kafkameta.ModeMigrating), betweenCommands},
			{restart(2, kafkameta.ModeMigrating), betweenCommands},
			{stopController, betweenCommands},
			{(*fakeMigration).deleteControllerZnode, betweenCommands},
			{deleteZnodes, betweenSteps},
			{restart(1, kafkameta.ModeZooKeeper), betweenCommands},
			{restart(2, kafkameta.ModeZooKeeper), betweenCommands},
		} {
			step.change(m)
			if v := m.watchFor(step.seconds, m.tick); step.seconds == betweenSteps && v.Open != nil {
				t.Errorf("a service would not know the state: %q", v.Open)
			}
		}
		lines := m.watch.TakeLines()
		if v := m.watch.Verdict(true); v.Wrong != nil || !slices.ContainsFunc(lines, func(line string) bool { return strings.HasPrefix(line, "phase: dual-write") }) {
			t.Errorf("got %q after %q", v.Wrong, lines)
		}
	})
}
