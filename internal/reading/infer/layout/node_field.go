package layout

import (
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// This file finds the field with the node that answered, if that field is not called "node".

// mayBeNodeByName reports whether a field is the node whatever its values are. Other standard names need findServerField.
func (l *Layout) mayBeNodeByName(name string) bool {
	return vocab.IsCalled(name, "node") || l.AssignsRoleTo(name)
}

// findServerField gives the role node to a field such as server, unless operations already have a node.
func (l *Layout) findServerField(s *Sample) {
	operations := s.operationRecords(l)
	hasNode := slices.ContainsFunc(l.Of["node"], func(name string) bool { return len(split.ValuesIn(operations, name)) > 0 })
	if hasNode || l.IsRoleGiven("node") {
		return
	}
	candidates := vocab.FilterNames(s.Names, func(name string) bool {
		mayBeNode := l.BestNameForRole("node", []string{name}) != "" || vocab.IsCalled(name, vocab.HostNames...)
		return mayBeNode && !vocab.IsCalled(name, "node") && name != l.ConstantLabel && l.isFree(name) && areNodeNames(split.ValuesIn(operations, name))
	})
	server := l.BestNameForRole("node", candidates)
	if server == "" {
		server = l.findHostOfServer(operations, candidates)
		l.HostField = server
	}
	// Records of faults or leaders name nodes, so a file with them has a use for the field.
	if vocab.IsCalled(server, vocab.LabelNames...) && len(operations) == len(s.Records) {
		l.PossibleLabel = server
	}
	if server != "" {
		// Events about leaders may still use the field node.
		l.Of["node"] = append([]string{server}, l.Of["node"]...)
	}
}

// isFree reports whether detection may still give a role to a field.
func (l *Layout) isFree(name string) bool {
	return l.isIdle(name) && !l.AssignsRoleTo(name) && !mapping.HasRelation(l.Ignore, name, mapping.Same|mapping.Within)
}

// findHostOfServer returns the field among some whose values show that it names the server, or "". For example,
// a client stays on its machine, so a field that differs between its operations names the server.
func (l *Layout) findHostOfServer(operations []split.Record, candidates []string) string {
	for _, usual := range vocab.HostNames {
		for _, name := range candidates {
			mayBeKey := len(l.Of["key"]) == 0 && !vocab.IsCalled(name, "host", "hostname") // as an address or a target may
			if !vocab.IsCalled(name, usual) {
				continue
			}
			if areListeningAddresses(split.ValuesIn(operations, name)) || (!mayBeKey && ((!l.IsCollected && l.someClientChanges(operations, name)) || goesWithRoles(operations, name))) {
				return name
			}
		}
	}
	return ""
}

// goesWithRoles reports whether the roles on answers belong to the hosts in a field. A server seldom changes its role.
// Servers differ in their roles, or take over from each other. Machines of clients that all talk to the primary
// would have one role, and alternate all the time.
func goesWithRoles(operations []split.Record, hostField string) bool {
	stateOfHost := map[histories.Value]histories.Role{}
	seenStates := map[histories.Role]bool{}
	var previous histories.Value
	var answers, roleChanges, hostChanges int
	for _, rec := range operations {
		host := rec.Get(hostField)
		state := stateInRecord(rec)
		if state == histories.UnknownRole || !cell.IsFilled(host) {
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
func stateInRecord(rec split.Record) histories.Role {
	for _, field := range rec.Fields {
		if cell.IsRoleWord(field.Value) && vocab.IsCalled(field.Name, vocab.StateNames...) {
			return cell.StateOfWord(field.Value)
		}
	}
	return histories.UnknownRole
}

// areListeningAddresses reports whether there are several values, and each is like 10.0.0.1:6379. The port of a
// client's own end would be a high one that the kernel chose.
func areListeningAddresses(values []histories.Value) bool {
	const firstEphemeralPort = 32768
	isOther := func(v histories.Value) bool {
		text := cell.Word(v)
		colon := strings.LastIndexByte(text, ':')
		port, err := strconv.Atoi(text[colon+1:])
		return colon <= 0 || err != nil || port < 80 || port >= firstEphemeralPort
	}
	return !slices.ContainsFunc(values, isOther) && len(slices.Compact(values)) > 1
}

// someClientChanges reports whether a field has several values for one client, and some value comes up again.
// A port or an address that is new in each record identifies a connection.
func (l *Layout) someClientChanges(operations []split.Record, name string) bool {
	ofClient := map[histories.Value]histories.Value{}
	seen := map[histories.Value]bool{}
	changes := false
	repeats := false
	for _, rec := range operations {
		client := rec.Get(l.FirstField("process"))
		v := rec.Get(name)
		if client.IsNil() || !cell.IsFilled(v) {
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
		return !cell.IsNumber(v) && (!isText || strings.Contains(text, "/"))
	}
	isName := func(v histories.Value) bool {
		return cell.IsNumber(v) || (cell.IsFilled(v) && !cell.IsFlag(v) && cell.StateOfWord(v) == histories.UnknownRole)
	}
	return slices.ContainsFunc(values, isName) && !slices.ContainsFunc(values, isOther)
}

// operationRecords returns the records of the sample that are not about faults or leaders.
func (s *Sample) operationRecords(l *Layout) []split.Record {
	process := l.BestNameForRole("process", s.Names)
	return slices.DeleteFunc(slices.Clone(s.Records), func(rec split.Record) bool { return cell.IsFaultProcess(rec.Get(process)) })
}
