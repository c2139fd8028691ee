package kafka

import (
	"fmt"
	"testing"

	"github.com/stalemate-io/stalemate/internal/systems"
)

func TestTheVariablesOfContainersShowTheShape(t *testing.T) {
	type variables = map[string]string
	const threeVoters = "1@a:9093, 2@b:9093,3@c:9093"
	var (
		withZooKeeper = variables{"KAFKA_ZOOKEEPER_CONNECT": "z:2181"}
		combined      = variables{"KAFKA_PROCESS_ROLES": "broker, controller", "KAFKA_CONTROLLER_QUORUM_VOTERS": threeVoters}
		bitnami       = variables{"KAFKA_CFG_PROCESS_ROLES": "controller,broker"}
		broker        = variables{"KAFKA_PROCESS_ROLES": "broker"}
		controller    = variables{"KAFKA_PROCESS_ROLES": "controller"}
		withTLS       = variables{
			"KAFKA_CFG_ZOOKEEPER_CONNECT": "z:2181", "KAFKA_CFG_INTER_BROKER_LISTENER_NAME": "INNER", "KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP": "INNER:SSL",
		}
	)
	guess := systems.Shape{Nodes: 5, Roles: systems.RoleSizes{Controllers: 5, Brokers: 5}, Updates: ZooKeeper.updates()}
	describe := func(s systems.Shape) string {
		return fmt.Sprintf("%d nodes, %d controllers, %d brokers, KRaft %v, hidden %v",
			s.Nodes, s.Roles.Controllers, s.Roles.Brokers, s.Updates.By == systems.ByFetch, s.Updates.WhyHidden != "")
	}
	for name, test := range map[string]struct {
		servers []variables
		want    string
	}{
		"one broker":          {[]variables{withZooKeeper}, "1 nodes, 1 controllers, 1 brokers, KRaft false, hidden false"},
		"combined mode":       {[]variables{combined, combined, combined}, "3 nodes, 3 controllers, 3 brokers, KRaft true, hidden false"},
		"Bitnami":             {[]variables{bitnami}, "1 nodes, 1 controllers, 1 brokers, KRaft true, hidden false"},
		"separate roles":      {[]variables{controller, broker, broker}, "3 nodes, 1 controllers, 2 brokers, KRaft true, hidden false"},
		"TLS":                 {[]variables{withTLS, withTLS}, "2 nodes, 2 controllers, 2 brokers, KRaft false, hidden true"},
		"settings in a file":  {[]variables{withZooKeeper, {"KAFKA_HEAP_OPTS": "-Xmx1g"}}, describe(guess)},
		"a migration":         {[]variables{withZooKeeper, controller}, describe(guess)},
		"a voter is missing":  {[]variables{combined, combined}, describe(guess)},
		"no controller shows": {[]variables{broker}, describe(guess)},
		"no server shows":     {nil, describe(guess)},
	} {
		if got := describe(narrowByEnvironments(guess, test.servers)); got != test.want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, test.want)
		}
	}
}
