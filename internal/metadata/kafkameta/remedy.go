package kafkameta

import (
	"maps"
	"slices"
	"strings"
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
)

var remedyTexts = map[Remedy]string{
	RestartToReloadACLs: "Restart {broker}, with a controlled shutdown.",
	UnregisterBroker:    "If broker {broker} is gone for good, run: kafka-cluster.sh unregister --bootstrap-server {address} --id {broker}",
}

// AllRemedies returns the rows of the table.
func AllRemedies() []Remedy { return slices.Sorted(maps.Keys(remedyTexts)) }

// Text returns the remedy for a broker. address is where a command reaches the cluster.
func (r Remedy) Text(broker, address string) string {
	return strings.NewReplacer("{broker}", broker, "{address}", address).Replace(remedyTexts[r])
}
