// Package migrationtest tests "stalemate watch kafka" against real clusters: Kafka 3.9 while it migrates from ZooKeeper
// to KRaft, and clusters of either kind that are broken on purpose. It has only tests and their fixture.
//
// The tests take minutes and start up to seven Java processes, so they are skipped unless
// STALEMATE_MIGRATION=1 is set. Run them with "make test-migration" and "make test-broken-kafka".
//
// To explore a cluster by hand, let TestHold bring it to a phase and keep it there:
//
//	STALEMATE_MIGRATION=1 STALEMATE_MIGRATION_HOLD=hybrid \
//		go test -v -count=1 -timeout 45m -run TestHold ./cmd/internal/migrationtest
package migrationtest
