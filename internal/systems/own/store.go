package own

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/etcd"
	"github.com/stalemate-io/stalemate/internal/systems/internal/launch"
	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// store is what the instances of an application elect their leader through:
//
//	store: zookeeper               the run starts it
//	store: {etcd: [e1, e2, e3]}    nodes of the file, which can be asked for their leader
//	store: [db]                    nodes of any other system
//	store: 127.0.0.1:6443          a server that runs already, from which instances can only be cut off
//	store: kubernetes              likewise, the API server of pods
type store struct {
	storeKind
	// system is nil unless the store is a built-in one.
	system systems.System
	// nodes names the nodes of the file that make up the store. For pods, it has the words that select
	// them until UsePods is called.
	nodes []string
	// outside is the name of a server that runs already, and address is where processes reach it.
	outside, address string
}

type storeKind struct {
	title string
	// prefix begins the names that the system gives its servers.
	prefix    string
	newSystem func() systems.System
}

var storeKinds = map[string]storeKind{
	"zookeeper": {"ZooKeeper", "zk", func() systems.System { return zookeeper.NewSystem() }},
	"etcd":      {"etcd", "e", func() systems.System { return etcd.NewSystem() }},
}

// storeFlags are the settings of a store that the run starts. Each gets the prefix store-.
var storeFlags = []string{"size", "set", "tick-time", "election-timeout"}

const (
	storeName     = "store"
	apiServerName = "kubernetes"
)

func (f *file) readStore(n *yaml.Node) error {
	const what = "zookeeper, etcd, kubernetes, a host:port or the name of a node"
	if n.Kind != yaml.MappingNode {
		return f.words(n, what, &f.store.nodes)
	}
	if len(n.Content) != 2 {
		return f.fail(n.Line, "expected one system with its nodes, such as\n  store: {etcd: [e1, e2, e3]}")
	}
	kind, known := storeKinds[n.Content[0].Value]
	if !known {
		return f.fail(n.Line, "store: %s; for another system, only list its nodes", suggest.Among(n.Content[0].Value, slices.Sorted(maps.Keys(storeKinds))))
	}
	f.store.setKind(kind)
	return f.words(meant(n.Content[1]), "the name of a node", &f.store.nodes)
}

func (s *store) setKind(kind storeKind) {
	s.storeKind = kind
	s.system = kind.newSystem()
}

// completeStore finds out what a single word means.
func (f *file) completeStore() error {
	s := &f.store
	if f.line[storeName] > 0 && len(s.nodes) == 0 {
		return f.fail(f.line[storeName], "expected at least one node of the store")
	}
	if len(s.nodes) != 1 || s.system != nil || slices.Contains(f.names(), s.nodes[0]) {
		return nil
	}
	word := s.nodes[0]
	kind, isBuiltIn := storeKinds[word]
	_, port, _ := net.SplitHostPort(word)
	switch {
	case word == apiServerName && f.pods != nil:
		s.outside = apiServerName
		s.title = "the API server"
	case word == apiServerName:
		return f.fail(f.line[storeName], "the store kubernetes is for pods; for processes, give the host:port of the API server")
	case f.usesUsersHosts() || f.foreign:
		return nil
	case isBuiltIn:
		s.setKind(kind)
	case portNumber(port) != 0:
		s.outside = storeName
		s.address = word
		s.title = "the store"
	default:
		known := append(slices.Sorted(maps.Keys(storeKinds)), f.names()...)
		return f.fail(f.line[storeName], "no store %s; %s", quoteName(word), suggest.Or(word, known, "expected zookeeper, etcd, a host:port, or nodes under processes"))
	}
	s.nodes = nil
	return nil
}

// isStarted reports whether the run starts the store as a built-in system.
func (s *store) isStarted() bool { return s.system != nil && s.nodes == nil }

// serverNames lists all that the instances have links to.
func (s *store) serverNames() []string {
	switch {
	case s.outside != "":
		return []string{s.outside}
	case s.isStarted():
		return launch.Names(s.prefix, max(0, s.system.Shape(systems.Processes).Nodes))
	}
	return slices.Clone(s.nodes)
}

// otherServers lists the store's servers that are not nodes of the file.
func (s *store) otherServers() []string {
	if s.nodes != nil {
		return nil
	}
	return s.serverNames()
}

func (s *store) name() string { return cmp.Or(s.title, english.List(s.nodes)) }

func (s *store) storeSettings() (all []systems.Setting) {
	if !s.isStarted() {
		return nil
	}
	for _, setting := range s.system.Settings() {
		if slices.Contains(storeFlags, setting.Name) {
			all = append(all, systems.Setting{Name: "store-" + setting.Name, To: setting.To, Group: systems.GroupCluster, Usage: setting.Usage})
		}
	}
	return all
}

// placeholderValues returns the placeholders of the store, given where each server is reached.
func (s *store) placeholderValues(address func(server string) string) map[string]string {
	var addresses []string
	for _, server := range s.serverNames() {
		addresses = append(addresses, address(server))
	}
	if addresses == nil {
		return nil
	}
	host, port, _ := net.SplitHostPort(addresses[0])
	return map[string]string{
		storeName: strings.Join(addresses, ","), "store.urls": "http://" + strings.Join(addresses, ",http://"), "store.host": host, "store.port": port,
	}
}

// namesStore reports whether the command of some node has a placeholder of the store.
func (f *file) namesStore() bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(f.store.placeholderValues(func(string) string { return "" }))), f.nodesUse)
}

func (f *file) checkStore() error {
	s := &f.store
	line := f.line[storeName]
	if s.isStarted() {
		if err := s.system.Check(systems.Processes); err != nil {
			return fmt.Errorf("the store %s: %w", s.title, err)
		}
	}
	taken := f.nodesWhere(func(node string) bool { return slices.Contains(s.otherServers(), node) })
	switch {
	case line == 0 || f.usesUsersHosts() || f.foreign:
	case len(taken) > 0:
		return f.fail(line, "%s is the name of a server of the store, so no node can have it", taken[0])
	case s.nodes == nil && f.ownAddresses():
		return f.fail(line, "nodes with their own addresses cannot reach %s; leave out ${ip} and the number under ports, and let them listen on ${port}", s.title)
	case !f.ownAddresses() && !f.namesStore() && (s.nodes == nil || !f.nodesNamePeers()):
		return f.fail(line, "no command has ${store}, the address at which the instances must reach %s, so that they can be cut off from it", s.name())
	}
	return nil
}
