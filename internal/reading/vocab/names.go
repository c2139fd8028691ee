package vocab

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// Roles lists the folded names under which each part of a record is found, the best first.
var Roles = map[string][]string{
	"process":   {"process", "client", "clientid", "processid", "thread", "threadid", "worker", "workerid", "vu"},
	"type":      {"type", "kind", "event", "eventtype", "outcome", "status", "ok", "success"},
	"outcome":   {"outcome", "status", "ok", "success", "succeeded", "type", "kind", "code", "swapped", "applied"},
	"id":        {"id", "opid", "operationid", "callid", "requestid"},
	"f":         {"f", "op", "operation", "optype", "function", "action", "method", "command", "cmd"},
	"key":       {"key", "k", "keyname", "register", "reg", "znode"},
	"value":     {"value", "val", "v", "arg", "argument"},
	"expected":  {"expected", "expect", "expectedvalue", "old", "oldvalue", "from", "cmp", "compare"},
	"new":       {"new", "newvalue", "to"},
	"input":     {"input", "request", "inputvalue"},
	"output":    {"output", "result", "response", "outputvalue", "returnvalue", "readvalue", "returned"},
	"found":     {"found", "exists", "isfound", "present", "hasvalue"},
	"missing":   {"missing", "notfound", "absent", "isnil", "isnull"},
	"unknown":   {"unknown", "timedout"},
	"failed":    {}, // by its name alone it could also mean unknown
	"condition": {},
	"scope":     {},
	"group":     {}, // of consumers
	"each":      {},
	"list":      {"operations", "ops", "history", "events"},
	"time":      {"time", "timestamp", "ts", Fold(CollectorTime)},
	"call":      {"call", "calltime", "start", "starttime", "invoke", "invoketime", "begin", "begintime", "started", "startedat", "startts", "starttimestamp", "tstart", "tsstart", "sentat"},
	"return":    {"return", "returntime", "end", "endtime", "complete", "completetime", "finish", "ret", "finishtime", "ended", "endedat", "finished", "finishedat", "completedat", "endts", "endtimestamp", "tend", "tsend"},
	"duration":  {"duration", "latency", "elapsed", "took", "dur", "lat", "rtt", "elapsedtime", "responsetime", "timetaken"},
	"error":     {"error", "err", "errno"},
	"index":     {"index"},
	"node": {
		"node", "servedby", "answeredby", "handledby", "server", "serverid", "servername", "serveraddr", "serveraddress", "serverhost", "nodeid", "nodename",
		"broker", "brokerid", "replica", "replicaid", "replicaname", "memberid", "backend", "upstream", "endpoint", "dbhost", "instance", "instanceid",
	},
	"role":     append([]string{"isleader", "isprimary", "ismaster", "iswritableprimary", "leader", "primary", "master"}, StateNames...),
	"follower": {"isfollower", "isreplica", "isslave", "issecondary", "isstandby", "inrecovery", "isinrecovery", "pgisinrecovery", "follower", "replica", "standby"},
	"leader":   {"leader", "leaderid", "leadername", "currentleader", "primary", "master"},
	"epoch":    {"epoch", "term", "leaderepoch", "leaderterm", "raftterm", "currentterm"},
	"path":     {"path"},
	"version":  {"version"},
	"revision": {},
	"token":    tokenNames,
	"lease":    leaseNames,
}

// StateNames are the folded names of fields that hold the role only if their values are words for one.
var StateNames = []string{
	"role", "noderole", "serverrole", "replicarole", "brokerrole", "instancerole", "hostrole", "dbrole", "raftrole", "replicationrole",
	"state", "nodestate", "serverstate", "raftstate", "mode", "servermode",
}

var (
	// Contents are the names under which an enum or a message has its fields.
	Contents = []string{"data", "c", "content", "args", "params", "payload", "body", "fields"}
	// Results are the names under which an answer has its value.
	Results = []string{"value", "val", "result", "values"}
	// Tags are the names under which an enum has its variant.
	Tags = []string{"type", "kind", "t", "tag"}
)

// HostNames are the folded names of fields that may hold either the server or the client's own machine.
var HostNames = []string{"host", "hostname", "addr", "address", "ip", "machine", "pod", "container", "target", "url", "port"}

// LabelNames are the folded names of fields that may hold either the node or a label of the whole test, as in
// instance=staging or backend=redis.
var LabelNames = []string{"instance", "instanceid", "backend", "broker", "upstream"}

// These names give a field its role, although it is not detected: the field is a measurement, or the
// node. A name with a unit of time counts as a measurement too.
var (
	measurementNames = []string{"latency", "duration", "elapsed", "attempt", "attempts", "retries", "retried"}
	ServerNames      = []string{"server", "replica", "host", "endpoint", "dc", "datacenter"}
)

// OtherTimeNames are the folded names of times that only flat logs may use.
var OtherTimeNames = []string{"t", "at", "when", "date", "datetime", "asctime", "polledat", "polltime", "loggedat", "observedat", "eventtime", "epochms"}

// CollectorTime is the field with the time that a collector has put before a line.
const CollectorTime = "collector_time"

// NamesTimeOfLine reports whether a field may say when its line was logged.
func NamesTimeOfLine(name string) bool {
	return IsCalled(name, Roles["time"]...) || IsCalled(name, OtherTimeNames...) || slices.Contains(Roles["time"], cmp.Or(lexicon.Words(name)...))
}

// PlainSuccessNames are the names of flags that say only whether a request got its answer. A flag
// such as applied says more: whether the change took effect.
var PlainSuccessNames = []string{"ok", "isok", "success", "succeeded", "successful", "status", "outcome", "type", "kind", "acked", "ack", "acknowledged", "done", "completed"}

// Fold keeps only the letters and digits of a name, in lower case.
func Fold(name string) string { return lexicon.Fold(name) }

// LastPart returns the name of a field without the names of the enclosing objects: "key" for
// "input.key".
func LastPart(name string) string { return name[strings.LastIndexByte(name, '.')+1:] }

// IsCalled reports whether a field has one of some folded names.
func IsCalled(name string, usual ...string) bool {
	var buffer [32]byte
	folded := lexicon.AppendFolded(buffer[:0], LastPart(name))
	return slices.ContainsFunc(usual, func(other string) bool { return other == string(folded) })
}

// FilterNames returns a new list with the names that keep accepts.
func FilterNames(names []string, keep func(string) bool) (kept []string) {
	for _, name := range names {
		if keep(name) {
			kept = append(kept, name)
		}
	}
	return kept
}

// ListFirstNames joins names for a message, and cuts the list off after 300 characters.
func ListFirstNames(names []string) string {
	return cmp.Or(fmt.Sprintf("%.300s", strings.Join(names, ", ")), "no field")
}

// IsMeasurement reports whether a field has a name such as latency, or a unit of time.
func IsMeasurement(name string) bool {
	return IsCalled(name, measurementNames...) || lexicon.Unit(LastPart(name)) != 0
}

// IsDigits reports whether a text has digits, and nothing else.
func IsDigits(text string) bool {
	for i := range len(text) {
		if text[i]-'0' > 9 {
			return false
		}
	}
	return text != ""
}
