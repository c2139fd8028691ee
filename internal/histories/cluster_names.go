package histories

import (
	"net"
	"net/url"
	"slices"
	"strings"
)

// Events about faults and leaders are often recorded by another program than the operations, and
// may spell the same node or key differently: n2 instead of n2:2379, or "7" instead of 7. The
// methods in this file read such events, and translate their names into the spelling that the
// operations use.
//
// Despite its name, History.Faults holds every event that is not from a client: faults, changes of
// leader, lists of members, and markers such as "final-reads".

// FaultSpans returns the faults of the history, as the function [FaultSpans] does for h.Faults. A
// target that names only a host is replaced by all nodes on that host.
func (h *History) FaultSpans() []FaultSpan {
	spans := slices.Clone(h.derived().spans())
	nodes := newNodeSpellings(h)
	for i := range spans {
		spans[i].Targets = nodes.resolveAll(spans[i].Targets)
	}
	return spans
}

// TargetsOf returns the nodes that an event of the nemesis names, spelled as in FaultSpans.
func (h *History) TargetsOf(e *Event) []string {
	targets := parseFault("", e, traitGuessCache{"": 0}).Targets
	if len(targets) == 0 {
		return nil
	}
	return newNodeSpellings(h).resolveAll(targets)
}

// Groups returns the members of the cluster by role, as the function [Groups] does for h.Faults.
func (h *History) Groups() []Group {
	groups := Groups(h.Faults)
	nodes := newNodeSpellings(h)
	for i := range groups {
		groups[i].Nodes = nodes.resolveAll(groups[i].Nodes)
	}
	return groups
}

// Terms returns the leaders' terms of office, as the function [Terms] does for h.Faults.
func (h *History) Terms() []Term { return slices.Clone(h.derived().terms()) }

// RoleReports returns every recorded election, claim to leadership and resignation, in order. Each
// election begins one of the [History.Terms].
func (h *History) RoleReports() []RoleReport {
	if h.faults == nil { // without a cache, nobody else has the list
		return h.findRoleReports()
	}
	return slices.Clone(h.derived().reports())
}

func (h *History) findRoleReports() (reports []RoleReport) {
	nodes := newNodeSpellings(h)
	spellings := map[string][]string{}
	var keys map[Value]Value // computed only if some report has a key
	for i := range h.Faults {
		e := &h.Faults[i]
		r, ok := parseRoleReport(e)
		if !ok {
			continue
		}
		if _, isResolved := spellings[r.Node]; !isResolved {
			spellings[r.Node] = nodes.resolve(r.Node)
		}
		if matches := spellings[r.Node]; len(matches) == 1 {
			r.Node = matches[0]
		}
		if !r.Key.IsNil() && keys == nil {
			keys = h.keySpellings()
		}
		if key, used := keys[LogKey(r.Key)]; used {
			r.Key = key
		}
		if r.Key.IsNil() { // the event may name a shard (a group of keys) instead
			r.Key = shardKey(e.extraField(fieldShard))
		}
		if reports == nil { // an election has little else
			reports = make([]RoleReport, 0, len(h.Faults)-i)
		}
		reports = append(reports, r)
	}
	markRepeatedClaims(reports, h.FaultSpans)
	return reports
}

// keySpellings returns all keys that operations and transactions use, indexed by their normalized
// form (LogKey), in which "7" and 7 are equal.
func (h *History) keySpellings() map[Value]Value {
	keys := map[Value]Value{}
	for _, packed := range h.Data.StepKeys() {
		key := h.Data.Unpack(packed)
		keys[LogKey(key)] = key
	}
	for _, key := range h.Keys {
		keys[LogKey(key)] = key
	}
	return keys
}

// nodeSpellings translates a node's name in a fault or leader event into the names that operations
// use.
type nodeSpellings struct {
	used   map[string]bool     // the node names in operations
	byHost map[string][]string // the same names, grouped by host
}

func newNodeSpellings(h *History) nodeSpellings {
	s := nodeSpellings{used: map[string]bool{}, byHost: map[string][]string{}}
	if len(h.Faults) == 0 {
		return s
	}
	for _, node := range h.Nodes {
		host, _ := splitAddress(node)
		s.used[node] = true
		s.byHost[host] = append(s.byHost[host], node)
	}
	return s
}

// resolve returns the nodes that name refers to. An exact match wins. Otherwise a node matches if
// it is on the same host, unless both names have ports and the ports differ. For example, "n2"
// matches "n2:2379", but "n2:2380" does not. If no node matches, the result is name itself.
func (s nodeSpellings) resolve(name string) []string {
	if s.used[name] {
		return []string{name}
	}
	host, port := splitAddress(name)
	matches := slices.DeleteFunc(slices.Clone(s.byHost[host]), func(node string) bool {
		_, other := splitAddress(node)
		return port != "" && other != "" && port != other
	})
	if len(matches) == 0 {
		return []string{name}
	}
	return matches
}

func (s nodeSpellings) resolveAll(names []string) (nodes []string) {
	for _, name := range names {
		nodes = append(nodes, s.resolve(name)...)
	}
	return nodes
}

// splitAddress returns the host and the port of a node that is named by a URL or by host:port. Any
// other name is a host without a port.
func splitAddress(node string) (host, port string) {
	if u, err := url.Parse(node); err == nil && u.Host != "" {
		return strings.ToLower(u.Hostname()), u.Port()
	}
	if host, port, err := net.SplitHostPort(node); err == nil && host != "" {
		return strings.ToLower(host), port
	}
	return strings.ToLower(node), ""
}
