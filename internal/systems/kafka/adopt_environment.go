package kafka

import (
	"strings"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file infers the layout of the user's cluster from the environment variables of its
// containers, before they start. A fault that the cluster cannot have is then refused early.

// narrowByEnvironments implements systems.Adoption.Narrow. shape is a first guess at the cluster,
// and environments has the variables of each server. The result has the real number of brokers and
// controllers, and says how metadata reaches the brokers.
//
// The guess is returned unchanged unless the variables of every server show its roles, since a
// server may also have its settings in a file.
func narrowByEnvironments(shape systems.Shape, environments []map[string]string) systems.Shape {
	var roles systems.RoleSizes
	var withZooKeeper, voters int
	allUseTLS := true
	for _, environment := range environments {
		config := configFromEnvironment(environment)
		processRoles := splitSetting(config["process.roles"])
		switch {
		case processRoles != nil:
			for _, role := range processRoles {
				switch role {
				case "broker":
					roles.Brokers++
				case "controller":
					roles.Controllers++
				}
			}
			voters = max(voters, len(splitSetting(config["controller.quorum.voters"])))
			allUseTLS = allUseTLS && usesTLS(controllerSecurity(config))
		case config["zookeeper.connect"] != "":
			withZooKeeper++
			allUseTLS = allUseTLS && encryptsPushes(config)
		default:
			return shape
		}
	}
	nodes := len(environments)
	allUseZooKeeper := nodes > 0 && withZooKeeper == nodes
	// If the settings list more voters than there are controllers, some controllers run elsewhere.
	hasAllControllers := roles.Controllers > 0 && roles.Controllers >= voters
	isCompleteKRaft := withZooKeeper == 0 && roles.Brokers > 0 && hasAllControllers
	switch {
	case allUseZooKeeper: // every broker can become the controller
		roles = systems.RoleSizes{Controllers: nodes, Brokers: nodes, Stores: shape.Roles.Stores}
		shape.Updates = ZooKeeper.updates()
	case isCompleteKRaft:
		shape.Updates = KRaft.updates()
	default: // a migration to KRaft, or some nodes were not recognised
		return shape
	}
	shape.Nodes = nodes
	shape.Roles = roles
	shape.Pushed = roles.Brokers // the nodes that receive metadata updates
	// With TLS, faults cannot tell metadata updates from other requests.
	if allUseTLS {
		shape.Updates.WhyHidden = hiddenByTLS
	}
	return shape
}

// configFromEnvironment converts a container's environment variables into Kafka settings. The
// images of Confluent and Apache spell process.roles as KAFKA_PROCESS_ROLES, and Bitnami's images
// as KAFKA_CFG_PROCESS_ROLES. If both are set, Bitnami's spelling wins.
func configFromEnvironment(environment map[string]string) map[string]string {
	config := map[string]string{}
	for _, prefix := range []string{"KAFKA_", "KAFKA_CFG_"} {
		for variable, value := range environment {
			if name, ok := strings.CutPrefix(variable, prefix); ok && value != "" {
				config[strings.ToLower(strings.ReplaceAll(name, "_", "."))] = value
			}
		}
	}
	return config
}

// splitSetting returns the items of a comma-separated setting, or nil if it is empty.
func splitSetting(value string) (items []string) {
	for item := range strings.SplitSeq(value, ",") {
		if item = strings.TrimSpace(item); item != "" {
			items = append(items, item)
		}
	}
	return items
}
