package kafkalogs

import (
	"encoding/json"
	"slices"
	"strings"
)

// Many lines name no broker, such as those about a truncated log. In a file with the lines of several brokers, only
// what a collector has added shows whose they are.

// varyingPrefixParts matches the parts of a prefix that differ from line to line: times, and the line numbers of grep.
var varyingPrefixParts = lazyRegexp(`(\d{4}-\d\d-\d\d[T ]|[A-Z][a-z]{2} +\d+ )?\d\d:\d\d:\d\d([.,]\d+)?(Z|[+-]\d\d:?\d\d)?|(^|:)\d+:`)

// sourceIn returns the source in the text before a message. It ends where Kafka's own time begins.
func sourceIn(beforeMessage string) string {
	all := dates().FindAllStringIndex(beforeMessage, -1)
	if all == nil {
		return ""
	}
	return withoutTimes(beforeMessage[:all[len(all)-1][0]])
}

func withoutTimes(prefix string) string {
	if strings.Contains(prefix, ":") {
		prefix = varyingPrefixParts().ReplaceAllString(prefix, "")
	}
	return strings.Trim(prefix, " \t[]|:")
}

// sourceFields name a host, a pod or a container in the JSON of journald, Logstash, ECS, Fluent Bit and Loki.
var sourceFields = []string{
	"_HOSTNAME", "_SYSTEMD_UNIT", "CONTAINER_NAME", "host", "hostname", "host.name", "source_host", "pod", "pod_name", "container", "container_name", "kubernetes", "labels",
}

func sourceInFields(fields map[string]json.RawMessage) string {
	var source strings.Builder
	for _, name := range sourceFields {
		source.Write(fields[name])
	}
	return source.String()
}

// parseFileHeading returns the name in a line such as "==> broker-1/server.log <==", which tail puts above each file.
func parseFileHeading(text string) (name string, found bool) {
	if v, ok := match(text, "==> * <=="); ok {
		return v[0], true
	}
	return "", false
}

// Writer is a source of lines in a file. See [Fact.Source] and [Fact.Node].
type Writer struct {
	Source string
	Node   int32
}

// maxWriters limits Reading.LastTimes, since an unknown prefix may differ in each line.
const maxWriters = 10_000

// rolesWithWriterID have the id of the node that writes the line. The number in other brackets may be anything.
var rolesWithWriterID = []string{
	"Broker", "Controller", "Partition", fetcherRole, fetcherManagerRole, "KafkaServer", "BrokerServer", "RaftManager", "QuorumController", "BrokerLifecycleManager",
}

// noteWriter records that the writer of a line was running at its time.
func (r *reader) noteWriter(s speaker, f *Fact) {
	w := Writer{f.Source, Unknown}
	if s.name != "" && slices.Contains(rolesWithWriterID, s.role) {
		w.Node = s.id
	}
	if last, known := r.lastTimes[w]; f.Time > last && (known || len(r.lastTimes) < maxWriters) {
		r.lastTimes[w] = f.Time
	}
}
