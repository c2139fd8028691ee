package forensics

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories/kafkalogs"
)

func (a *analysis) notChecked(format string, args ...any) {
	a.report.NotChecked = append(a.report.NotChecked, fmt.Sprintf(format, args...))
}

// listBlindSpots says what the facts about Kafka and about ZooKeeper's servers cannot show.
func (a *analysis) listBlindSpots(kafka, servers []kafkalogs.Fact) {
	if len(kafka) > 0 {
		a.notChecked("what clients read, and deposed leaders that left no truncation in a server.log; `stalemate watch kafka` asks the brokers themselves")
	}
	missing := map[int32]bool{}
	for i := range kafka {
		if f := &kafka[i]; f.Node != kafkalogs.Unknown && f.Kind != kafkalogs.Shown && f.State.Leader >= 0 {
			missing[f.State.Leader] = true
		}
	}
	for i := range kafka {
		delete(missing, kafka[i].Node)
	}
	var names []string
	for _, broker := range slices.Sorted(maps.Keys(missing)) {
		names = append(names, nodeName(broker))
	}
	if names != nil {
		a.notChecked("the leaders whose own logs are missing: %s", some(names))
	}
	if len(servers) > 0 {
		a.notChecked("which znodes each server has, and their data; `stalemate watch zookeeper --addr HOST:PORT,… --compare / --once` compares them")
	}
}

// insteadOfZooKeeper is the advice for somebody who has only the logs of its servers.
const insteadOfZooKeeper = "ZooKeeper's logs say neither who leads a partition nor what clients read, and these report no mismatch of digests. " +
	"For Kafka, bring server.log, state-change.log and controller.log of each broker, or the output of `get /brokers/topics/T/partitions/N/state` in ZooKeeper's shell. " +
	"For ZooKeeper itself, bring the output of srvr from each server or a history of its clients, or use `stalemate watch zookeeper`"

// insteadOfClients returns the advice for somebody who has only the logs of clients, or "" if there are none.
func insteadOfClients(files []kafkalogs.Reading) string {
	var topics []string
	address := "BROKER:9092"
	found := false
	for _, f := range files {
		if f.Client == nil {
			continue
		}
		found = true
		if f.Client.Bootstrap != "" {
			address = f.Client.Bootstrap
		}
		for _, topic := range f.Client.Topics {
			topics = append(topics, regexp.QuoteMeta(topic))
		}
	}
	if !found {
		return ""
	}
	slices.Sort(topics)
	command := "stalemate watch kafka --addr " + address
	switch topics = slices.Compact(topics); {
	case len(topics) == 1:
		command += " --topics '^" + topics[0] + "$'"
	case len(topics) > 1:
		command += " --topics '^(" + strings.Join(topics, "|") + ")$'"
	}
	return "A client's log does not show what each broker believed. Bring server.log and state-change.log of each broker, or ask the brokers now: " + command
}
