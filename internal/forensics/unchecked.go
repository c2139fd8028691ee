package forensics

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

func (a *analysis) notChecked(format string, args ...any) {
	a.report.NotChecked = append(a.report.NotChecked, fmt.Sprintf(format, args...))
}

// ofServerLog reports whether Kafka writes facts of a kind to server.log by default.
func ofServerLog(k kafkalogs.Kind) bool {
	return k == kafkalogs.Joined || (ofReplication(k) && k != logfact.ReplicasStopped)
}

// lineCoverage says which brokers and which files have lines of one sort.
type lineCoverage struct {
	brokers map[int32]bool
	files   map[string]bool
}

func (a *analysis) coverageOf(sort func(kafkalogs.Kind) bool) lineCoverage {
	c := lineCoverage{map[int32]bool{}, map[string]bool{}}
	for broker, t := range a.timelines {
		for _, f := range t.facts {
			if sort(f.Kind) && (f.Kind != kafkalogs.Fetching || f.Correlation == kafkalogs.Unknown) { // not a request, from state-change.log
				c.brokers[broker] = true
				c.files[f.File] = true
			}
		}
	}
	return c
}

// brokersWithoutLines names the brokers for which no such lines were found, or returns "". given lists the input
// files that are named like usualName but have no such lines either, provided that there are enough of
// them to be these brokers' files.
func (c lineCoverage) brokersWithoutLines(brokers []int32, usualName string, files []File) (names string, given []string) {
	var all []string
	for _, broker := range brokers {
		if !c.brokers[broker] {
			all = append(all, nodeName(broker))
		}
	}
	for _, f := range files {
		if !c.files[f.Name] && strings.Contains(filepath.Base(f.Name), usualName) {
			given = append(given, f.Name)
		}
	}
	if len(given) < len(all) {
		given = nil
	}
	return some(all), given
}

// brokersIn returns the brokers that the lines of logs name as holders of a partition.
func brokersIn(facts []kafkalogs.Fact) []int32 {
	named := map[int32]bool{}
	for i := range facts {
		f := &facts[i]
		if f.Node == kafkalogs.Unknown || f.Kind == kafkalogs.Shown || f.Kind == kafkalogs.FetcherRemoved {
			continue
		}
		named[f.State.Leader] = true
		for _, broker := range f.State.ISR {
			named[broker] = true
		}
		if f.Kind == kafkalogs.Stale {
			named[f.To[0]] = true
		} else if ofOwnState(f.Kind) && f.Kind != kafkalogs.Joined { // which a mere controller logs too
			named[f.Node] = true
		}
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(named)), func(broker int32) bool { return broker < 0 })
}

// listBlindSpots says what the facts about Kafka cannot show, and which lines are missing.
func (a *analysis) listBlindSpots(facts []kafkalogs.Fact) {
	a.notChecked("what clients read, what came before and after these lines, and deposed leaders that left no truncation in a server.log; `stalemate watch kafka` asks the brokers themselves")
	brokers := brokersIn(facts)
	roles := a.coverageOf(func(k kafkalogs.Kind) bool { return k == kafkalogs.Role })
	for i := range facts {
		if facts[i].Kind == kafkalogs.Cached { // which is what state-change.log has instead, up to Kafka 2.5
			roles.brokers[facts[i].Node] = true
			roles.files[facts[i].File] = true
		}
	}
	if names, given := roles.brokersWithoutLines(brokers, "state-change", a.report.Files); names != "" {
		where := "state-change.log"
		if given != nil {
			where = "before what is in " + some(given)
		}
		a.wanted = fmt.Sprintf(`add the lines "starts at leader epoch" of %s, from %s`, names, where)
		a.notChecked(`the roles of %s; add the lines "starts at leader epoch" from %s`, names, where)
	}
	if names, given := a.coverageOf(ofServerLog).brokersWithoutLines(brokers, "server", a.report.Files); names != "" && given == nil {
		a.notChecked("truncations and restarts of %s, which are in server.log", names)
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
		address = cmp.Or(f.Client.Bootstrap, address)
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

// linesMissing is ErrNothing for files that are logs, so that it would not help to ask for these.
type linesMissing struct{}

func (linesMissing) Unwrap() error { return ErrNothing }

func (linesMissing) Error() string {
	return `no line tells of leadership: expected the lines "starts at leader epoch" of each broker's state-change.log, ` +
		"and those of its server.log that name the partition, also at the level INFO"
}
