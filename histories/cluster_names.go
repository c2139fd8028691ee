package histories

import (
	"net"
	"net/url"
	"slices"
	"strings"
)

// The events of faults and leaders often come from another program than the operations do, and spell
// the same node or key in another way: n2 beside n2:2379, or "7" beside 7. The methods in this file
// return them as the operations spell them.

// FaultSpans is like the function of that name for h.Faults. A target that is a host stands for all
// nodes at that host.
func (h *History) FaultSpans() []FaultSpan {
	spans := h.spans.faultSpans(h.Faults)
	nodes := newNodeSpellings(h)
	for i := range spans {
		spans[i].Targets = nodes.resolveAll(spans[i].Targets)
	}
	return spans
}

// Groups is like the function of that name for h.Faults.
func (h *History) Groups() []Group {
	groups := Groups(h.Faults)
	nodes := newNodeSpellings(h)
	for i := range groups {
		groups[i].Nodes = nodes.resolveAll(groups[i].Nodes)
	}
	return groups
}

// Terms is like the function of that name for h.Faults.
func (h *History) Terms() []Term { return buildTerms(h.RoleReports()) }

// RoleReports returns all that h.Faults says about the roles of nodes, in order. Each election among them begins one
// of the Terms.
func (h *History) RoleReports() (reports []RoleReport) {
	nodes := newNodeSpellings(h)
	var keys map[Value]Value
	for i := range h.Faults {
		e := &h.Faults[i]
		r, ok := parseRoleReport(e)
		if !ok {
			continue
		}
		if matches := nodes.resolve(r.Node); len(matches) == 1 {
			r.Node = matches[0]
		}
		if !r.Key.IsNil() && keys == nil {
			keys = h.keySpellings()
		}
		if key, used := keys[LogKey(r.Key)]; used {
			r.Key = key
		}
		if r.Key.IsNil() {
			r.Key = shardKey(e.extraField(fieldShard))
		}
		reports = append(reports, r)
	}
	markRepeatedClaims(reports, h.FaultSpans)
	return reports
}

// keySpellings returns the keys of operations and of their steps, by their LogKey.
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

// nodeSpellings finds the nodes of operations that a name stands for.
type nodeSpellings struct {
	used   map[string]bool
	byHost map[string][]string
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

// resolve returns the nodes that have the host of a name and no other port. If there are none, it returns
// the name.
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
