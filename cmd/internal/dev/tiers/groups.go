package main

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// A group is a set of needs that are provided together. A test belongs to the first group that provides all its needs.
type group struct{ provides []needs.Need }

func (g *group) with(more ...needs.Need) *group { return &group{slices.Concat(g.provides, more)} }

var (
	quickTests       = &group{[]needs.Need{needs.Corpus}}
	zooKeeperTests   = quickTests.with(needs.ZooKeeper)
	slowTests        = quickTests.with(needs.Slow)
	serverTests      = slowTests.with(needs.ZooKeeper, needs.Servers)
	browserTests     = slowTests.with(needs.Browser)
	dockerTests      = serverTests.with(needs.Docker)
	longTests        = slowTests.with(needs.Long)
	longServerTests  = serverTests.with(needs.Long)
	longBrowserTests = browserTests.with(needs.Long)
	kafkaTests       = longServerTests.with(needs.Kafka)
	longDockerTests  = kafkaTests.with(needs.Docker)
	kubernetesTests  = longServerTests.with(needs.Kubernetes)
	hostTests        = kafkaTests.with(needs.Hosts)
	debuggerTests    = longTests.with(needs.Delve)
	wordingTests     = longTests.with(needs.KafkaSources)

	groups = []*group{
		quickTests, zooKeeperTests, slowTests, serverTests, browserTests, dockerTests, longTests, longServerTests,
		longBrowserTests, kafkaTests, longDockerTests, kubernetesTests, hostTests, debuggerTests, wordingTests,
	}
)

// groupOf returns the first group that provides all of some needs, or nil.
func groupOf(wanted []needs.Need) *group {
	return xslices.Find(groups, func(g *group) bool { return !slices.ContainsFunc(wanted, g.lacks) })
}

// rarestNeed returns the need that only the latest group provides, such as Long among Long and Servers.
func rarestNeed(some []needs.Need) needs.Need {
	position := func(need needs.Need) int { return slices.Index(groups, groupOf([]needs.Need{need})) }
	return slices.MaxFunc(some, func(a, b needs.Need) int { return position(a) - position(b) })
}

func (g *group) lacks(need needs.Need) bool { return !slices.Contains(g.provides, need) }

// includes reports whether the test or one of its subtests may belong to the group. For example, a test that needs
// Servers and has a subtest that needs Long is started both with serverTests and with longServerTests.
func (g *group) includes(t test) bool {
	return !slices.ContainsFunc(t.required, g.lacks) && groupOf(slices.DeleteFunc(slices.Clone(t.needs), g.lacks)) == g
}
