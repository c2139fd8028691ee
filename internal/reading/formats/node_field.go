package formats

import (
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
)

// This file finds the field with the node that answered, if that field is not called "node".

// hostNames are the folded names of fields that may hold either the server or the client's own machine.
var hostNames = []string{"host", "hostname", "addr", "address", "ip", "machine", "pod", "target", "url", "port"}

// labelNames are the folded names of fields that may hold either the node or a label of the whole test, as in
// instance=staging or backend=redis.
var labelNames = []string{"instance", "instanceid", "backend", "broker", "upstream"}

// mayBeNodeByName reports whether a field is the node whatever its values are. Other standard names need findServerField.
func (l *layout) mayBeNodeByName(name string) bool {
	return isCalled(name, "node") || l.assignsRoleTo(name)
}

// findServerField gives the role node to a field such as server, unless operations already have a node.
func (l *layout) findServerField(s *sample) {
	operations := s.operationRecords(l)
	hasNode := slices.ContainsFunc(l.of["node"], func(name string) bool { return len(valuesIn(operations, name)) > 0 })
	if hasNode || l.isRoleGiven("node") {
		return
	}
	candidates := filterNames(s.names, func(name string) bool {
		mayBeNode := l.bestNameForRole("node", []string{name}) != "" || isCalled(name, hostNames...)
		return mayBeNode && !isCalled(name, "node") && name != l.constantLabel && l.isFree(name) && areNodeNames(valuesIn(operations, name))
	})
	server := l.bestNameForRole("node", candidates)
	if server == "" {
		server = l.findHostOfServer(operations, candidates)
		l.hostField = server
	}
	// Records of faults or leaders name nodes, so a file with them has a use for the field.
	if isCalled(server, labelNames...) && len(operations) == len(s.records) {
		l.possibleLabel = server
	}
	if server != "" {
		// Events about leaders may still use the field node.
		l.of["node"] = append([]string{server}, l.of["node"]...)
	}
}

// findConstantLabel returns the field that was read as the node, if all records show that it may be a mere label. Taking
// it for the node would turn the lag of several servers into one server that goes back. Without a role, it is left to
// suspectNode, so the result still says if the answer depends on it.
func (r *reading) findConstantLabel() string {
	if r.possibleLabel == "" || len(r.roleAnswers.all) > 0 {
		return ""
	}
	// A label may be only on the calls, or only on the returns. Where it is, no record lacks it.
	isOnSide := map[bool]bool{}
	for _, g := range r.survey.groups {
		isOnSide[g.calls] = isOnSide[g.calls] || g.fields[r.possibleLabel] != nil
	}
	values := map[histories.Value]bool{}
	for _, g := range r.survey.groups {
		if !isOnSide[g.calls] {
			continue
		}
		for _, c := range g.valueCounts(r.possibleLabel) {
			values[c.value] = true
		}
	}
	if len(values) != 1 {
		return ""
	}
	return r.possibleLabel
}

// isFree reports whether detection may still give a role to a field.
func (l *layout) isFree(name string) bool {
	return l.isIdle(name) && !l.assignsRoleTo(name) && !hasRelation(l.Ignore, name, same|within)
}

// findHostOfServer returns the field among some whose values show that it names the server, or "". For example,
// a client stays on its machine, so a field that differs between its operations names the server.
func (l *layout) findHostOfServer(operations []record, candidates []string) string {
	for _, usual := range hostNames {
		for _, name := range candidates {
			mayBeKey := len(l.of["key"]) == 0 && !isCalled(name, "host", "hostname") // as an address or a target may
			if !isCalled(name, usual) {
				continue
			}
			if areListeningAddresses(valuesIn(operations, name)) || (!mayBeKey && (l.someClientChanges(operations, name) || goesWithRoles(operations, name))) {
				return name
			}
		}
	}
	return ""
}

// goesWithRoles reports whether the roles on answers belong to the hosts in a field. A server seldom changes its role.
// Servers differ in their roles, or take over from each other. Machines of clients that all talk to the primary
// would have one role, and alternate all the time.
func goesWithRoles(operations []record, hostField string) bool {
	stateOfHost := map[histories.Value]nodeState{}
	seenStates := map[nodeState]bool{}
	var previous histories.Value
	var answers, roleChanges, hostChanges int
	for _, rec := range operations {
		host := rec.get(hostField)
		state := stateInRecord(rec)
		if state == unknownState || !isFilled(host) {
			continue
		}
		if earlier, ok := stateOfHost[host]; ok && earlier != state {
			roleChanges++
		}
		if answers > 0 && host != previous {
			hostChanges++
		}
		answers++
		stateOfHost[host] = state
		seenStates[state] = true
		previous = host
	}
	return len(stateOfHost) > 1 && 4*roleChanges <= answers && (len(seenStates) > 1 || 3*hostChanges < answers)
}

// stateInRecord returns the state that a word in a field such as role gives.
func stateInRecord(rec record) nodeState {
	for _, field := range rec.fields {
		if isRoleWord(field.Value) && isCalled(field.Name, stateNames...) {
			return stateOfWord(field.Value)
		}
	}
	return unknownState
}

// areListeningAddresses reports whether there are several values, and each is like 10.0.0.1:6379. The port of a
// client's own end would be a high one that the kernel chose.
func areListeningAddresses(values []histories.Value) bool {
	const firstEphemeralPort = 32768
	isOther := func(v histories.Value) bool {
		text := wordOf(v)
		colon := strings.LastIndexByte(text, ':')
		port, err := strconv.Atoi(text[colon+1:])
		return colon <= 0 || err != nil || port < 80 || port >= firstEphemeralPort
	}
	return !slices.ContainsFunc(values, isOther) && len(slices.Compact(values)) > 1
}

// someClientChanges reports whether a field has several values for one client, and some value comes up again.
// A port or an address that is new in each record identifies a connection.
func (l *layout) someClientChanges(operations []record, name string) bool {
	ofClient := map[histories.Value]histories.Value{}
	seen := map[histories.Value]bool{}
	changes := false
	repeats := false
	for _, rec := range operations {
		client := rec.get(l.firstField("process"))
		v := rec.get(name)
		if client.IsNil() || !isFilled(v) {
			continue
		}
		if earlier, ok := ofClient[client]; ok && earlier != v {
			changes = true
		}
		ofClient[client] = v
		repeats = repeats || seen[v]
		seen[v] = true
	}
	return changes && repeats
}

// areNodeNames reports whether some values can name servers. The flag in replica=true cannot, nor can the route
// in endpoint=/kv/a.
func areNodeNames(values []histories.Value) bool {
	isOther := func(v histories.Value) bool {
		text, isText := v.Name()
		if _, afterScheme, ok := strings.Cut(text, "://"); ok {
			text = strings.TrimSuffix(afterScheme, "/")
		}
		return !isNumber(v) && (!isText || strings.Contains(text, "/"))
	}
	isName := func(v histories.Value) bool {
		return isNumber(v) || (isFilled(v) && !isFlag(v) && stateOfWord(v) == unknownState)
	}
	return slices.ContainsFunc(values, isName) && !slices.ContainsFunc(values, isOther)
}

// operationRecords returns the records of the sample that are not about faults or leaders.
func (s *sample) operationRecords(l *layout) []record {
	process := l.bestNameForRole("process", s.names)
	return slices.DeleteFunc(slices.Clone(s.records), func(rec record) bool { return isFaultProcess(rec.get(process)) })
}

// valuesIn returns what some records have in a field, without nil.
func valuesIn(records []record, name string) (values []histories.Value) {
	for _, rec := range records {
		if v := rec.get(name); !v.IsNil() {
			values = append(values, v)
		}
	}
	return values
}

// askAboutHost doubts that a field such as host is the server, if clients overlap themselves. Each machine may then
// number its own clients from 0, which only looks like a client that moves between hosts.
func (r *reading) askAboutHost(file string) {
	if r.hostField == "" || !r.hasParallelClients {
		return
	}
	r.addQuestion(&question{
		id: "field " + r.hostField, field: r.hostField, text: hostQuestionText(r.hostField), example: example{file: file},
		choices: []choice{withRole(isServerText, "node", r.hostField), {text: isClientMachineText, Mapping: Mapping{Ignore: []string{r.hostField}}}},
	})
}

const (
	isServerText        = "it is the node that answered"
	isClientMachineText = "it is the client's machine"
)

func hostQuestionText(field string) string {
	return "the values of the field " + field + " do not show whether it is the node that answered or the client's machine"
}
