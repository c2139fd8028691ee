// Package migrationtest tests "stalemate watch kafka" against real clusters: Kafka 3.9 while it migrates from ZooKeeper
// to KRaft, and clusters of either kind that are broken on purpose. It has only tests and their fixture.
//
// The tests take minutes and start up to seven Java processes. "make test-long PART=kafka ONLY=migrationtest" runs them.
//
// To explore a cluster by hand, let TestHold bring it to a phase and keep it there:
//
//	STALEMATE_PROVIDED=Kafka STALEMATE_MIGRATION_HOLD=hybrid \
//		go test -v -count=1 -timeout 45m -run TestHold ./cmd/internal/migrationtest
package migrationtest
