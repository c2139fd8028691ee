package main

// The tiers. .ci/run runs test and then ci.
const (
	testTier = "test"
	ciTier   = "ci"
	longTier = "long"
)

// The percentages of their cases that random tests try.
const (
	quickScale = 2
	ciScale    = 10
	fullScale  = 100
)

// How many tests run at once.
const (
	computing = "-p 4 -parallel 4"
	waiting   = "-p 4 -parallel 6"
	alone     = "-p 1 -parallel 2" // for Kafka, which fills two processors, and for tests that clean a whole engine
	patient   = " -timeout 2h"
)

const (
	getServers = getTools + " && make servers"
	getKafka   = getServers + " kafka"
	// The default version of ZooKeeper can stall or lose writes when two of its hosts are cut off in turn.
	getNewZooKeeper = "bin/stalemate run zookeeper --server-version 3.9.5 --faults none --time 1s --store bin/tests/store"
	getBrowser      = "scripts/install-test-tools browser"
	getPatroni      = "scripts/install-test-tools patroni"
	getTools        = "scripts/install-test-tools tools"
	raceDetector    = "CGO_ENABLED=1"
	fixedSeed       = "-p 1 -stalemate.seed=1"
)

func in(groups ...*group) []*group { return groups }

var steps = []step{
	{testTier, "quick", "", "", &suite{groups: in(quickTests), scale: quickScale, flags: computing, maySkip: true}},
	{testTier, "zookeeper", "", "make zookeeper", &suite{groups: in(zooKeeperTests), flags: waiting}},

	{ciTier, "lint", "", "make -k lint", nil},
	{ciTier, "slow", "", getTools, &suite{groups: in(slowTests), flags: computing}},
	{ciTier, "servers", "", getServers, &suite{groups: in(serverTests), flags: waiting}},
	{ciTier, "browser", "", getBrowser, &suite{groups: in(browserTests), flags: alone}},
	{ciTier, "docker", "", getServers, &suite{groups: in(dockerTests), wrapper: "scripts/with-images few", flags: alone}},

	{longTier, "race", "computing", getTools, &suite{groups: in(quickTests, slowTests), scale: quickScale, wrapper: raceDetector, flags: "-race" + patient}},
	{longTier, "race", "servers", getServers, &suite{groups: in(zooKeeperTests, serverTests), scale: quickScale, wrapper: raceDetector, flags: "-race" + patient}},
	{longTier, "race", "kafka", getKafka, &suite{groups: in(kafkaTests), dir: "internal/systems/kafka", wrapper: raceDetector, flags: "-race" + patient}},
	{longTier, "all-cases", "", getTools, &suite{groups: in(quickTests, slowTests, longTests), scale: fullScale, flags: patient}},
	{longTier, "more-servers", "", getServers, &suite{groups: in(longServerTests), scale: fullScale, flags: "-p 2 -parallel 4" + patient}},
	{longTier, "more-browser", "", getBrowser, &suite{groups: in(longBrowserTests), scale: fullScale, flags: alone}},
	{longTier, "more-docker", "", getKafka, &suite{groups: in(longDockerTests), scale: fullScale, wrapper: "scripts/with-images all", flags: alone + patient}},
	{longTier, "compose", "", "make test-compose", nil},
	{longTier, "kafka", "servers", getKafka, &suite{groups: in(kafkaTests), flags: alone + patient}},
	// Add each new minor release of Kafka to this script.
	{longTier, "kafka", "wordings", "scripts/kafka-sources bin/kafka-sources", &suite{groups: in(wordingTests), wrapper: `KAFKA_SOURCES="$PWD/bin/kafka-sources"`}},
	{longTier, "pods", "tests", getServers, &suite{groups: in(kubernetesTests), wrapper: "scripts/with-images pods", flags: alone + patient}},
	{longTier, "pods", "election", getServers + " && scripts/with-images pods scripts/test-election-in-pods", nil},
	{longTier, "hosts", "", getKafka + " && " + getNewZooKeeper + " && " + getPatroni, &suite{groups: in(hostTests), wrapper: "scripts/with-hosts", flags: alone + patient}},
	{longTier, "versions", "", "make test-versions", nil},
	{longTier, "next-go", "", "", &suite{groups: in(quickTests, slowTests), dir: "experiment/inprocess", wrapper: `GOTOOLCHAIN="$NEXT_GO"`, flags: patient}},
	{longTier, "virtual-time", "linux", "make test-linux", nil},
	{longTier, "virtual-time", "debugger", "make bin/dlv", &suite{groups: in(debuggerTests), wrapper: `PATH="$PWD/bin:$PATH" GOFLAGS="$GIVEN_GOFLAGS"`}},
	{longTier, "platforms", "types", "make platforms", nil},
	{longTier, "platforms", "mac", "make test-as-mac", nil},
	{longTier, "platforms", "first-run", "make test-first-run", nil},
	{longTier, "examples", "experiments", "make build && scripts/test-examples --install", nil},
	{longTier, "examples", "go-test", "make build", &suite{groups: in(quickTests), dir: "examples/tests", tag: "examples", wrapper: `PATH="$PWD/bin:$PATH"`}},
	// These modules are written as users would write them, so they declare no needs. Their benchmarks skip themselves.
	{longTier, "examples", "in-process", "", &suite{groups: in(quickTests), module: "examples/in-process", flags: fixedSeed, maySkip: true}},
	{longTier, "examples", "etcd", "", &suite{groups: in(quickTests), module: "examples/in-process/etcd", flags: fixedSeed + patient, maySkip: true}},
	{longTier, "examples", "nats", "", &suite{groups: in(quickTests), module: "examples/in-process/nats", flags: fixedSeed + patient, maySkip: true}},
	{longTier, "fuzz", "", "make fuzz-targets FUZZTIME=5s", nil},
}
