package own

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/stalemate-io/stalemate/internal/driving/rolelines"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/places/kubernetes"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/internal/text/yamltext"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// file is the content of an experiment file.
type file struct {
	path    string
	outline *yaml.Node // what a run keeps of it
	mask    func() mask
	line    map[string]int // of each key

	name         string
	nodes        []node
	foreign      bool           // the nodes run elsewhere
	compose      composeProject // whose services the nodes are, if it has files
	containers   bool           // the nodes are containers that run already
	pods         []string       // the words that choose pods as the nodes
	ssh          []string       // the hosts that are the nodes, as ssh takes them
	ports        []string       // names of the ports of each process
	client       string         // the command of a client, or redisClient
	http         *requests      // instead of a client
	reads        []systems.Path
	writes       []string      // nodes
	leader       string        // a node, or a command that prints one
	leaderWrites bool          // writes: leader
	keyLeader    string        // a command that prints the leader of a key
	role         *roleQuestion // nil unless nodes are asked whether they lead
	leaderOnly   []string      // read paths
	roles        map[systems.NodeRole]nodesWithRole
	serves       []string // roles
	setup, ready string   // commands
	inOrder      bool     // start: in-order
	faults       []fault
	given        []Given
	startWithin  time.Duration // 0 for the default
	application

	foundPods *kubernetes.Pods // see System.UsePods
}

// node is a node of the file and its command.
type node struct {
	name    string
	command string // for a process
	address string // for a node that runs elsewhere
	service string // for one of several containers of a service
	line    int
}

// Given is a key of a file that is not about the system: a setting of the experiment,
// named like its flag.
type Given struct {
	Name, Value string
	Line        int
}

// keys are the keys about the system.
var keys = map[string]func(*file, *yaml.Node) error{
	"name": func(f *file, n *yaml.Node) error { return f.word(n, "a name", &f.name) },
	"processes": func(f *file, n *yaml.Node) error {
		return f.entries(n, func(key, value *yaml.Node) error {
			p := node{name: key.Value, line: value.Line}
			err := f.nodeName(key)
			if err == nil {
				err = f.scalar(value, "the command of "+p.name, &p.command)
			}
			f.nodes = append(f.nodes, p)
			return err
		})
	},
	"addresses": func(f *file, n *yaml.Node) error {
		f.foreign = true
		return f.entries(n, func(key, value *yaml.Node) error {
			p := node{name: key.Value, address: value.Value, line: value.Line}
			err := f.nodeName(key)
			if err == nil && (systems.Foreign{p.address}).Check() != nil {
				err = f.fail(value.Line, "expected the host:port of %s, found %s", p.name, found(value))
			}
			f.nodes = append(f.nodes, p)
			return err
		})
	},
	"compose": func(f *file, n *yaml.Node) error {
		if n.Kind == yaml.SequenceNode && len(n.Content) == 0 {
			return f.fail(n.Line, "expected at least one Compose file")
		}
		return f.words(n, "a Compose file", &f.compose.files)
	},
	"project-name": func(f *file, n *yaml.Node) error { return f.word(n, "the name of a Compose project", &f.compose.name) },
	"profile":      func(f *file, n *yaml.Node) error { return f.words(n, "a Compose profile", &f.compose.profiles) },
	"env-file":     func(f *file, n *yaml.Node) error { return f.words(n, "a file with variables", &f.compose.envFiles) },
	"services":     (*file).nodeNames,
	"containers": func(f *file, n *yaml.Node) error {
		f.containers = true
		return f.nodeNames(n)
	},
	"pods": func(f *file, n *yaml.Node) error {
		if err := f.words(n, "statefulset/NAME, a selector or the name of a pod", &f.pods); err != nil {
			return err
		}
		if err := (kubernetes.Choice{Pods: f.pods}).Check(); err != nil {
			return f.fail(n.Line, "pods: %v", err)
		}
		return nil
	},
	"ssh":    (*file).readSSH,
	"faults": (*file).readFaults,
	"ports": func(f *file, n *yaml.Node) error {
		if n.Kind == yaml.SequenceNode && len(n.Content) == 0 {
			return f.fail(n.Line, "expected at least one port, at which the nodes listen for clients")
		}
		return f.words(n, "the name of a port", &f.ports)
	},
	"client": func(f *file, n *yaml.Node) error {
		if n.Kind == yaml.MappingNode {
			return f.requests(n)
		}
		return f.scalar(n, "the command of a client", &f.client)
	},
	"reads": func(f *file, n *yaml.Node) error {
		return f.entries(n, func(key, value *yaml.Node) error {
			if _, err := verdicts.ParseLevel(value.Value); err != nil {
				return f.fail(value.Line, "no promise %s; %s", quoteName(value.Value), suggest.Listed(value.Value, verdicts.Levels(), "stalemate help levels"))
			}
			f.reads = append(f.reads, systems.Path{Name: key.Value, Promise: value.Value})
			return nil
		})
	},
	"writes": func(f *file, n *yaml.Node) error { return f.words(n, "the name of a node", &f.writes) },
	"setup":  func(f *file, n *yaml.Node) error { return f.scalar(n, "a command that sets up the cluster", &f.setup) },
	"ready": func(f *file, n *yaml.Node) error {
		return f.scalar(n, "a command that succeeds once a node is ready", &f.ready)
	},
	"start": func(f *file, n *yaml.Node) error {
		if f.inOrder = n.Value == "in-order"; !f.inOrder && n.Value != "together" {
			return f.fail(n.Line, "start: %s", suggest.Or(n.Value, []string{"together", "in-order"}, "expected together or in-order, found "+found(n)))
		}
		return nil
	},
	"key-leader": func(f *file, n *yaml.Node) error {
		return f.scalar(n, "a command that prints the leader of ${key}", &f.keyLeader)
	},
	"instances": (*file).readInstances,
	"command":   func(f *file, n *yaml.Node) error { return f.scalar(n, "the command of an instance", &f.command) },
	"store":     (*file).readStore,
	"leads":     func(f *file, n *yaml.Node) error { return f.readPattern(n, &f.patterns.Leads, rolelines.CheckPattern) },
	"resigns": func(f *file, n *yaml.Node) error {
		return f.readPattern(n, &f.patterns.Resigns, rolelines.CheckPattern)
	},
	"works":       func(f *file, n *yaml.Node) error { return f.readPattern(n, &f.patterns.Works, rolelines.CheckWorks) },
	"terminal":    (*file).readTerminal,
	"log-file":    func(f *file, n *yaml.Node) error { return f.scalar(n, "the path of an instance's log", &f.logFile) },
	"role":        (*file).readRole,
	"leader-only": func(f *file, n *yaml.Node) error { return f.words(n, "a read path", &f.leaderOnly) },
	"roles":       (*file).readRoles,
	"serves":      func(f *file, n *yaml.Node) error { return f.words(n, "a role", &f.serves) },
	"leader": func(f *file, n *yaml.Node) error {
		return f.scalar(n, "a node, or a command that prints one", &f.leader)
	},
}

// nodeNames reads one name of a node, or a list of them.
func (f *file) nodeNames(n *yaml.Node) error {
	for _, one := range itemsOf(n) {
		if err := f.nodeName(one); err != nil {
			return err
		}
		f.nodes = append(f.nodes, node{name: meant(one).Value, line: one.Line})
	}
	return nil
}

// refuseCompose returns an error if a document is a Compose file.
func (f *file) refuseCompose(document *yaml.Node) error {
	for i := 0; i+1 < len(document.Content); i += 2 {
		if key := document.Content[i]; key.Value == "services" && meant(document.Content[i+1]).Kind == yaml.MappingNode {
			return f.fail(key.Line, "this is a Compose file, not an experiment. For a built-in system, such as zookeeper, etcd or kafka, use\n"+
				"  stalemate run SYSTEM --compose %s --faults isolate-leader\nFor another, write an experiment with compose: %s", f.path, filepath.Base(f.path))
		}
	}
	return nil
}

// maxFile is the maximum size of a file: nobody writes more by hand.
const maxFile = 1 << 20

func readFile(path string) (*file, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return parse(path, text)
}

// parse parses the text of a file. Keys that are not about the system are kept for
// the experiment.
func parse(path string, text []byte) (*file, error) {
	f := &file{path: path, line: map[string]int{}, ports: []string{"port"}}
	f.mask = sync.OnceValue(f.findSecrets)
	f.name = strings.TrimSuffix(filepath.Base(path), filepath.Ext(path))
	if len(text) > maxFile {
		return nil, f.fail(0, "expected at most %d bytes, found %d", maxFile, len(text))
	}
	text, err := yamltext.Decode(text)
	if err != nil {
		return nil, f.syntax(err)
	}
	var document yaml.Node
	if err := yaml.NewDecoder(bytes.NewReader(text)).Decode(&document); err != nil {
		return nil, f.syntax(err)
	}
	if err := f.refuseCompose(document.Content[0]); err != nil {
		return nil, err
	}
	err = f.entries(document.Content[0], func(key, value *yaml.Node) error {
		f.line[key.Value] = key.Line
		if read, ok := keys[key.Value]; ok {
			return read(f, value)
		}
		g := Given{Name: key.Value, Line: key.Line}
		var all []string
		err := f.words(value, "a value of "+key.Value, &all)
		g.Value = strings.Join(all, ",")
		f.given = append(f.given, g)
		return err
	})
	if err == nil {
		f.outline = outlineOf(document.Content[0])
		err = cmp.Or(f.checkProject(), f.checkPods(), f.checkSSH(), f.completeApplication())
	}
	if slices.Equal(f.writes, []string{"leader"}) && !slices.Contains(f.names(), "leader") {
		f.writes, f.leaderWrites = nil, true
	}
	return f, err
}

// syntax adds the position in the file to an error of the YAML parser.
func (f *file) syntax(err error) error {
	message := strings.TrimPrefix(err.Error(), "yaml: ")
	if message == "EOF" {
		return f.fail(0, "expected processes, client and reads, found nothing")
	}
	if strings.HasSuffix(message, "expected ',' or '}'") {
		message += "; within { }, a text that holds ${…} needs quotes"
	}
	if rest, ok := strings.CutPrefix(message, "line "); ok {
		number, what, _ := strings.Cut(rest, ": ")
		if line, err := strconv.Atoi(number); err == nil {
			return f.fail(line, "%s", what)
		}
	}
	return f.fail(0, "%s", message)
}

// fail returns an error about a line, 0 for the whole file.
func (f *file) fail(line int, format string, a ...any) error {
	return &histories.InputError{File: f.path, Line: line, Message: fmt.Sprintf(format, a...)}
}

// nameCommand returns what messages call the command under a key. They never quote it, since it may have a secret.
func (f *file) nameCommand(key string, line int) string {
	return fmt.Sprintf("the command %s (%s:%d)", key, f.path, line)
}

// entries reads a mapping, in which each key may occur only once.
func (f *file) entries(n *yaml.Node, read func(key, value *yaml.Node) error) error {
	n = meant(n)
	if n.Kind == yaml.ScalarNode && n.Tag == "!!str" && n.Value != "" { // it may be a command or a header
		return f.fail(n.Line, "expected names with values (name: value), found a single text")
	}
	if n.Kind != yaml.MappingNode {
		return f.fail(n.Line, "expected names with values (name: value), found %s", found(n))
	}
	seen := map[string]bool{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key := n.Content[i]
		if key.Kind != yaml.ScalarNode || key.Value == "" || key.Value == "<<" {
			return f.fail(key.Line, "expected a name, found %s", found(key))
		}
		if seen[key.Value] {
			return f.fail(key.Line, "%s is there twice", key.Value)
		}
		seen[key.Value] = true
		if err := read(key, meant(n.Content[i+1])); err != nil {
			return err
		}
	}
	return nil
}

// scalar reads a single text that is not empty.
func (f *file) scalar(n *yaml.Node, what string, to *string) error {
	n = meant(n)
	if n.Kind != yaml.ScalarNode || n.Tag == "!!null" || strings.TrimSpace(n.Value) == "" {
		return f.fail(n.Line, "expected %s, found %s", what, found(n))
	}
	*to = n.Value
	return nil
}

// plain matches valid names: they become folders, and parts of placeholders.
var plain = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_-]*$`)

func (f *file) word(n *yaml.Node, what string, to *string) error {
	err := f.scalar(n, what, to)
	if err == nil && !plain.MatchString(*to) {
		err = f.fail(n.Line, "expected %s of letters, digits, - and _, found %s", what, quoteIfPlain(*to))
	}
	return err
}

// itemsOf returns the items of a list. Any other value counts as a list of one.
func itemsOf(n *yaml.Node) []*yaml.Node {
	if n.Kind == yaml.SequenceNode {
		return n.Content
	}
	return []*yaml.Node{n}
}

// words reads one text or a list of texts.
func (f *file) words(n *yaml.Node, what string, to *[]string) error {
	all := itemsOf(n)
	*to = make([]string, len(all))
	for i, one := range all {
		if err := f.scalar(one, what, &(*to)[i]); err != nil {
			return err
		}
	}
	return nil
}

// reserved are names of placeholders that do not stand for a node.
var reserved = []string{"address", "dir", "node", "path", "port", "self", "stalemate"}

func (f *file) nodeName(key *yaml.Node) error {
	var name string
	if err := f.word(key, "the name of a node", &name); err != nil {
		return err
	}
	if slices.Contains(reserved, name) {
		return f.fail(key.Line, "%s cannot be the name of a node, since ${%s} means something else", name, name)
	}
	return nil
}

// meant resolves an alias.
func meant(n *yaml.Node) *yaml.Node {
	for n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	return n
}

// found describes a node of the YAML file for error messages.
func found(n *yaml.Node) string {
	switch {
	case n.Kind == yaml.MappingNode:
		return "names with values"
	case n.Kind == yaml.SequenceNode:
		return "a list"
	case n.Tag == "!!null" || strings.TrimSpace(n.Value) == "":
		return "nothing"
	}
	return quoteIfPlain(n.Value)
}
