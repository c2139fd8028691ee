// Package needs lets a test declare what it needs, such as a server, Docker or time. The needs of a test decide which
// tier runs it: make test, .ci/run or make test-long. A test that declares nothing belongs to make test.
package needs

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// A Need is something that not every tier provides. Its value is the name of its constant, which is how the command
// tiers finds it in the source of a test.
type Need string

const (
	Slow         Need = "Slow"         // several seconds of CPU
	Long         Need = "Long"         // more time than .ci/run can spare
	ZooKeeper    Need = "ZooKeeper"    // a real ZooKeeper, in one of the few such tests of make test
	Servers      Need = "Servers"      // real servers except Kafka, or other processes that run in real time
	Browser      Need = "Browser"      // Chromium and poppler
	Docker       Need = "Docker"       // an engine with our images, which the test may clean
	Kafka        Need = "Kafka"        // real Kafka, with ZooKeeper and with KRaft
	KafkaSources Need = "KafkaSources" // the source of each minor release of Kafka
	Kubernetes   Need = "Kubernetes"   // a cluster with our images
	Hosts        Need = "Hosts"        // the hosts of scripts/with-hosts, and the jars of ZooKeeper and Kafka
	Delve        Need = "Delve"        // the debugger

	// Corpus stands for histories of other projects, which are not in this repository because of their licences. A tier
	// provides it if it lies beside the clone, and otherwise lists the test as left out.
	Corpus Need = "Corpus"
	// Caller marks a function that only has the form of a test: another test or a tool starts it with its input.
	// No tier provides it.
	Caller Need = "Caller"
)

// Variable in the environment lists the needs that are provided, separated by commas. The tiers set it. Without it, go
// test provides what is harmless and takes at most minutes, and go test -short provides neither time nor servers.
const Variable = "STALEMATE_PROVIDED"

// Attribute is the key under which a skipped test reports the need that was not provided.
const Attribute = "needs"

// Declare skips a test or subtest unless all of its needs are provided. Call it before any other work.
//
// A test may still skip itself if it finds that the machine lacks something, such as a program. The tier then fails, since
// it should have installed that program. Only the quick tests outside CI may be skipped in this way.
func Declare(t testing.TB, needs ...Need) {
	t.Helper()
	for _, need := range needs {
		if !slices.Contains(provided(), need) {
			t.Attr(Attribute, string(need))
			t.Skipf("the test needs %s, which %s does not list; see CONTRIBUTING.md", need, Variable)
		}
	}
}

func provided() []Need {
	text, isSet := os.LookupEnv(Variable)
	if !isSet && testing.Short() {
		return []Need{Corpus}
	}
	if !isSet {
		return []Need{Corpus, Slow, ZooKeeper, Servers}
	}
	var list []Need
	for name := range strings.SplitSeq(text, ",") {
		list = append(list, Need(strings.TrimSpace(name)))
	}
	return list
}

// Setting returns the entry of the environment that provides some needs.
func Setting(needs ...Need) string {
	var names []string
	for _, need := range needs {
		names = append(names, string(need))
	}
	return Variable + "=" + strings.Join(names, ",")
}
