package kafkalogs

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/text/logprefix"
)

// This file finds out who wrote a line. Many messages name no broker, such as the messages about a
// truncated log. If a file mixes the lines of several brokers, only the text that a log collector
// has added shows whose line it is. That text, such as the name of a host or container, is called
// the line's source.

// sourceIn returns the source in the text before a message: everything before the last timestamp,
// which is Kafka's own. It returns "" if there is no timestamp.
func sourceIn(beforeMessage string) string {
	all := logprefix.Dates().FindAllStringIndex(beforeMessage, -1)
	if all == nil {
		return ""
	}
	return logprefix.WithoutTimes(beforeMessage[:all[len(all)-1][0]])
}

// sourceFields name a host, a pod or a container in the JSON of journald, Logstash, ECS, Fluent Bit and Loki.
var sourceFields = []string{
	"_HOSTNAME", "_SYSTEMD_UNIT", "CONTAINER_NAME", "host", "hostname", "host.name", "source_host", "pod", "pod_name", "container", "container_name", "kubernetes", "labels",
}

// sourceInFields returns the source of a line in JSON. It joins the raw values of the sourceFields,
// which is enough to tell sources apart.
func sourceInFields(fields map[string]json.RawMessage) string {
	var source strings.Builder
	for _, name := range sourceFields {
		source.Write(fields[name])
	}
	return source.String()
}

// Writer identifies who wrote some lines of a file. See [Fact.Source] and [Fact.Node].
type Writer struct {
	Source string
	Node   int32
}

// maxWriters limits the size of Reading.LastTimes. With an unknown kind of prefix, every line might
// seem to have another source.
const maxWriters = 10_000

// rolesWithWriterID lists the components whose bracketed prefix, such as "[Broker id=2]", has the
// id of the node that wrote the line. The number in other prefixes may mean anything.
var rolesWithWriterID = []string{
	"Broker", "Controller", "Partition", fetcherRole, fetcherManagerRole, "KafkaServer", "BrokerServer", "RaftManager", "QuorumController", "BrokerLifecycleManager",
}

// noteWriter records that the writer of a line was still running at the line's time. s is the
// line's bracketed prefix, and f has its source and time.
func (r *reader) noteWriter(s speaker, f *Fact) {
	w := Writer{f.Source, Unknown}
	if s.name != "" && slices.Contains(rolesWithWriterID, s.role) {
		w.Node = s.id
	}
	last, isTracked := r.lastTimes[w]
	hasRoom := isTracked || len(r.lastTimes) < maxWriters
	if hasRoom && f.Time > last { // times are strings in a layout that sorts chronologically
		r.lastTimes[w] = f.Time
	}
}
