package migrate

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
)

// This file gives stored settings the names of their flags. Releases up to c6db57f7 stored some settings under another
// name, and accepted that name as a flag too.
//
// For example, --size 3 was stored as "servers": "3" for ZooKeeper, and as "standbys": "2" for PostgreSQL.
//
// Stored files have settings in several forms: as the fields of an object, as objects with a name and a value, as
// "name=value", and in a command line. This file has one function for each.

// renaming says what has become of a stored name.
type renaming struct {
	// flag is the current name of the setting.
	flag string
	// uncountedNodes is added to the stored number to get the flag's value. It is 1 if the stored number left out the primary.
	uncountedNodes int
}

// renamings is indexed by the name of a system, and then by the stored name of a setting.
var renamings = map[string]map[string]renaming{
	"etcd":        {"members": {flag: "size"}, "etcd-image": {flag: "image"}},
	"kafka-kraft": {"brokers": {flag: "size"}},
	"kafka-zk":    {"brokers": {flag: "size"}},
	"kraft":       {"brokers": {flag: "size"}, "nodes": {flag: "addr"}},
	"nats":        {"servers": {flag: "size"}, "nats-image": {flag: "image"}},
	"postgres":    {"standbys": {flag: "size", uncountedNodes: 1}, "postgres-image": {flag: "image"}},
	"push":        {"brokers": {flag: "size"}, "nodes": {flag: "addr"}},
	"redis":       {"replicas": {flag: "size", uncountedNodes: 1}, "redis-image": {flag: "image"}},
	"zookeeper":   {"servers": {flag: "size"}, "zookeeper-image": {flag: "image"}},
}

// convert returns the flag's value for a stored value. A value that is not a number stays as it is.
func (r renaming) convert(value string) string {
	count, err := strconv.Atoi(value)
	if r.uncountedNodes == 0 || err != nil {
		return value
	}
	return strconv.Itoa(count + r.uncountedNodes)
}

// convertJSON is convert for a value in JSON. One that is not a string stays as it is, so that decoding reports it.
func (r renaming) convertJSON(stored json.RawMessage) json.RawMessage {
	var value string
	if json.Unmarshal(stored, &value) != nil {
		return stored
	}
	converted, _ := json.Marshal(r.convert(value)) // a string cannot fail
	return converted
}

// renameSettings renames the fields of an object such as {"servers": "3"}.
func renameSettings(system string, settings object) {
	for stored, r := range renamings[system] {
		if settings.has(stored) {
			settings[r.flag] = r.convertJSON(settings[stored])
			delete(settings, stored)
		}
	}
}

// renameFlag renames a flag such as {"name": "servers", "value": "3"}.
func renameFlag(system string, flag object) {
	if r, isRenamed := renamings[system][field[string](flag, "name")]; isRenamed {
		setField(flag, "name", r.flag)
		flag["value"] = r.convertJSON(flag["value"])
	}
}

// renamedAssignment returns "size=3" for "servers=3". Any other text stays as it is.
func renamedAssignment(system, assignment string) string {
	stored, value, hasValue := strings.Cut(assignment, "=")
	r, isRenamed := renamings[system][stored]
	if !isRenamed || !hasValue {
		return assignment
	}
	return r.flag + "=" + r.convert(value)
}

// renamedCommand renames the flags of a command line, so that it can still be run.
func renamedCommand(system string, words []string) []string {
	words = slices.Clone(words)
	for i, word := range words {
		flag, isFlag := strings.CutPrefix(word, "--")
		if !isFlag {
			continue
		}
		r, isRenamed := renamings[system][flag]
		if isRenamed && i+1 < len(words) { // as in --servers 3
			words[i] = "--" + r.flag
			words[i+1] = r.convert(words[i+1])
		} else { // as in --servers=3
			words[i] = "--" + renamedAssignment(system, flag)
		}
	}
	return words
}
