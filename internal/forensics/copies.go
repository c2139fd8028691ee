package forensics

import (
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// metadataCopy is one copy of Kafka's metadata in the files, and where it comes from.
type metadataCopy struct {
	// SavedCopy is a shallow clone, so that its name and its maps can be changed.
	logfact.SavedCopy
	// dump is set if the copy was built from a dump of the metadata log.
	dump *logfact.Dump
	// isFromLogs means that the copy has the newest states that the nodes logged.
	isFromLogs bool
	// hasGaps means that records may be missing in a dump, so that its epochs may be too low.
	hasGaps bool
	// quotes has the lines of a copy that was built from several files. They replace the Lines.
	quotes map[logfact.Subject]Quote
	// transcript is the transcript of the file that holds the copy, or nil.
	transcript *logfact.Transcript
	// listener is the number that assignListeners gave a broker's answer, or 0.
	listener int
	// series is the result of seriesKey.
	series seriesKey
}

// savedIn returns the saved copies and the dumps to which some facts belong.
func savedIn(facts []kafkalogs.Fact) (copies []*logfact.SavedCopy, dumps []*logfact.Dump) {
	isListed := map[*logfact.Detail]bool{}
	for i := range facts {
		detail := facts[i].Detail
		if detail == nil || isListed[detail] {
			continue
		}
		isListed[detail] = true
		if detail.Copy != nil {
			copies = append(copies, detail.Copy)
		}
		if detail.Dump != nil {
			dumps = append(dumps, detail.Dump)
		}
	}
	return copies, dumps
}

// hasSeveralCopies reports whether there is saved output to compare, even if none of it names a leader.
func hasSeveralCopies(facts []kafkalogs.Fact) bool {
	copies, dumps := savedIn(facts)
	return len(copies)+len(dumps) > 1
}

func copyOfSaved(saved *logfact.SavedCopy, transcript *logfact.Transcript) *metadataCopy {
	c := &metadataCopy{SavedCopy: *saved, transcript: transcript}
	if c.Broker == kafkameta.Unknown {
		c.Broker = c.brokerAtHost()
	}
	c.Topics = maps.Clone(saved.Topics)
	c.HasAllBrokers = saved.HasAllBrokers && !saved.IsMigrating
	if saved.IsMigrating {
		c.AbsentBrokers = nil
	}
	for name := range saved.RefusedTopics {
		if c.HasAllTopics && c.Topics[name] == nil {
			c.Topics[name] = &kafkameta.Topic{} // it is in the list of all topics, only without its details
		}
	}
	return c
}

// loopback matches an address that means another server on each machine.
var loopback = regexp.MustCompile(`^(?:localhost\b|127\.|0\.0\.0\.0|\[?::1)`)

// askedAddress returns the address at which the copy was read, or "" if that is unknown or says nothing about the server.
func (c *metadataCopy) askedAddress() string {
	address := c.Host
	if _, afterProtocol, found := strings.Cut(address, "://"); found {
		address = afterProtocol
	}
	if loopback.MatchString(address) {
		return ""
	}
	return address
}

// brokerAtHost returns the one broker that an answer lists at the address at which it was asked, or kafkameta.Unknown. kcat
// prints no id if the answer came through its first connection.
func (c *metadataCopy) brokerAtHost() int32 {
	var found []int32
	asked := c.askedAddress()
	for id, r := range c.Brokers {
		if asked != "" && r.Addresses[""] == asked {
			found = append(found, id)
		}
	}
	if len(found) != 1 {
		return kafkameta.Unknown
	}
	return found[0]
}

// lacksTopic reports whether the copy is known to lack a topic.
func (c *metadataCopy) lacksTopic(name string) bool {
	topic, hasEntry := c.Topics[name]
	return topic == nil && (hasEntry || c.HasAllTopics)
}

// dropAssumedTopics keeps a copy from claiming that a topic exists if it does not show that, and another copy lacks it.
func dropAssumedTopics(copies []*metadataCopy) {
	for _, c := range copies {
		for name := range c.AssumedTopics {
			if slices.ContainsFunc(copies, func(other *metadataCopy) bool { return other.lacksTopic(name) }) {
				delete(c.Topics, name)
			}
		}
	}
}

// quoteOf returns the line that shows the copy's value for an item.
func (c *metadataCopy) quoteOf(item kafkameta.Item) (q Quote, found bool) {
	if c.quotes != nil {
		q, found = c.quotes[subjectOf(item)]
		return q, found
	}
	line, found := c.LineOf(item)
	return Quote{c.File, line.Number, line.Text}, found
}

func isOfPartition(item kafkameta.Item) bool {
	return item.Field == kafkameta.FieldLeader || item.Field == kafkameta.FieldReplicas || item.Field == kafkameta.FieldISR
}

func subjectOf(item kafkameta.Item) logfact.Subject {
	if isOfPartition(item) || item.Field == kafkameta.FieldBroker {
		return logfact.Subject{Topic: item.Topic, Number: item.Number}
	}
	return logfact.TopicSubject(item.Topic)
}

// possibleNames returns what a copy may be called, the shortest name first.
func (c *metadataCopy) possibleNames() []string {
	role := ""
	switch {
	case c.isFromLogs:
		return []string{c.Name}
	case c.IsEdited:
		role = "ZooKeeper after the set"
	case c.Kind == kafkameta.ZooKeeper:
		role = "ZooKeeper"
	case c.dump != nil && c.dump.IsSnapshot && c.dump.EndOffset > 0:
		role = fmt.Sprint("snapshot ", c.dump.EndOffset)
	case c.dump != nil && c.dump.IsSnapshot:
		role = "snapshot"
	case c.dump != nil:
		role = "metadata log"
	case c.Broker != kafkameta.Unknown:
		role = nodeName(c.Broker)
	case c.IsFromAnyBroker && c.Host != "":
		role = "a broker via " + c.Host
	}
	base := filepath.Base(c.File)
	places := []string{c.Host, base, c.File, fmt.Sprintf("%s:%d", base, c.FirstLine), fmt.Sprintf("%s:%d", c.File, c.FirstLine)}
	if c.Broker != kafkameta.Unknown || c.IsFromAnyBroker || c.Host == "" {
		places = places[1:]
	}
	if role == "" {
		return places
	}
	names := []string{role}
	for _, place := range places {
		names = append(names, fmt.Sprintf("%s (%s)", role, place))
	}
	return names
}

// nameCopies gives each copy the shortest name that fits no other copy.
func nameCopies(copies []*metadataCopy) {
	users := map[string]int{}
	for _, c := range copies {
		for _, name := range slices.Compact(c.possibleNames()) {
			users[name]++
		}
	}
	for i, c := range copies {
		names := c.possibleNames()
		position := slices.IndexFunc(names, func(name string) bool { return users[name] == 1 })
		if position >= 0 {
			c.Name = names[position]
		} else { // kcat ends its JSON without a newline, so one line may have several answers
			c.Name = fmt.Sprintf("%s #%d", names[0], i+1)
		}
	}
}
