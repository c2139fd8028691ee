package kafkameta

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/text/shell"
)

// This file has every remedy that stalemate prints for Kafka. A wrong one can lose messages or open access, so the rules are
// strict. A remedy is the restart of a named node that can rejoin, or an exact command with all its values. Each has a test in
// cmd/internal/migrationtest, which follows the printed text on real Kafka, and checks that nothing was lost or widened.
// Package kafkacompare decides when one applies. For any other defect, a result gives the evidence and NoSafeRemedy.

// NoSafeRemedy stands in the place of a remedy that no test has shown to be safe.
const NoSafeRemedy = "No safe remedy is known."

// Remedy names a row of the table of remedies.
type Remedy string

// The remedies.
const (
	// RestartToReloadACLs takes the name of a broker with ZooKeeper, which reads all ACLs when it starts.
	RestartToReloadACLs Remedy = "restart-to-reload-acls"
	// UnregisterBroker takes the id of a KRaft broker that has no replicas.
	UnregisterBroker Remedy = "unregister-broker"
	// DeleteIgnoredConfigs takes the commands of DeleteConfigsCommands, for stored configs that no broker uses.
	DeleteIgnoredConfigs Remedy = "delete-ignored-configs"
)

var remedyTexts = map[Remedy]string{
	RestartToReloadACLs:  "Restart {subject}, with a controlled shutdown.",
	UnregisterBroker:     "If broker {subject} is gone for good, run: kafka-cluster.sh unregister --bootstrap-server {address} --id {subject}",
	DeleteIgnoredConfigs: "To delete what no broker uses, run: {subject}",
}

// AllRemedies returns the rows of the table.
func AllRemedies() []Remedy { return slices.Sorted(maps.Keys(remedyTexts)) }

// Text returns the remedy for what the remedy takes. address is where a command reaches the cluster.
func (r Remedy) Text(subject, address string) string {
	return strings.NewReplacer("{subject}", subject, "{address}", address).Replace(remedyTexts[r])
}

// DeleteConfigsCommands returns a line for a shell that deletes some items of FieldBrokerConfig, with a command for each owner.
func DeleteConfigsCommands(items []Item, address string) string {
	keys := map[string][]string{}
	for _, item := range items {
		keys[item.Owner] = append(keys[item.Owner], item.Key)
	}
	var commands []string
	for _, owner := range slices.Sorted(maps.Keys(keys)) {
		entity := "--entity-default"
		if owner != allBrokers {
			entity = "--entity-name " + strings.TrimPrefix(owner, oneBrokerPrefix)
		}
		commands = append(commands, fmt.Sprintf("kafka-configs.sh --bootstrap-server %s --alter --entity-type brokers %s --delete-config %s",
			shell.Word(address), entity, shell.Word(strings.Join(keys[owner], ","))))
	}
	return strings.Join(commands, " && ")
}
