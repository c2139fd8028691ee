package inprocess

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// Program is a main package that nodes run unchanged. A kill ends its process, and a restart runs init and main again.
// Its working directory is [Node.Dir], in which it also finds the testdata of the test. It needs linux/amd64.
type Program struct {
	// Main is the package, in one of three forms:
	//
	//	../cmd/server                     a directory, which is built with the go.mod above it
	//	go.etcd.io/etcd/server/v3@v3.7.5  a release, with the versions in its go.mod, but without its replace directives
	//	example.com/store/cmd/server      a package that the test's go.mod provides
	Main string
	// BuildFlags are given to go build, such as "-tags=sqlite" or "-race". So is BuildEnv, such as "CGO_ENABLED=1".
	BuildFlags, BuildEnv []string
	// Args returns the arguments for a start of a node, without the name of the program. It runs within the node, so
	// it may also write a configuration to Node.Dir. No power loss drops that.
	Args func(*Node) []string
	// Env returns variables such as "PORT=7000". Of the test's own, a program gets only PATH, LD_LIBRARY_PATH, GOGC and GOMEMLIMIT.
	Env func(*Node) []string
	// Nodes names the nodes and controllers that run it. The default is all that no other program names.
	Nodes []string
	// RestartAfter is for a program that exits on purpose and relies on a supervisor, as when it loses a lease. It is
	// then started again after that time. Otherwise an exit is a finding. A panic always is.
	RestartAfter time.Duration
	// Once is for a tool that sets the cluster up, such as one that bootstraps or joins. When all nodes listen, it runs
	// on the machine of each of its Nodes in turn, by default only on the first node's. It has to exit with 0.
	Once bool
}

// virtualPrograms gives each program its nodes, and returns them as their place takes them.
func virtualPrograms(programs []Program, all []string) (converted []virtual.Program, err error) {
	rest, err := unnamedNodes(programs, all)
	if err != nil {
		return nil, err
	}
	for i, p := range programs {
		if len(p.Nodes) == 0 && p.Once {
			p.Nodes = all[:1]
		} else if len(p.Nodes) == 0 {
			p.Nodes = rest
			rest = nil
		}
		switch {
		case p.Main == "":
			return nil, fmt.Errorf("the program at index %d: expected a package in Main, such as \"../cmd/server\"", i)
		case len(p.Nodes) == 0:
			return nil, fmt.Errorf("the program %q: no node is left for it, so name those of each program in Nodes", p.Main)
		case p.Once && p.RestartAfter != 0:
			return nil, fmt.Errorf("the program %q: expected either Once or RestartAfter", p.Main)
		case p.RestartAfter < 0:
			return nil, fmt.Errorf("the program %q: expected a RestartAfter of 0 or more", p.Main)
		}
		converted = append(converted, virtual.Program{
			Source: seeded.Source{Package: p.Main, Flags: p.BuildFlags, Env: p.BuildEnv}, Nodes: p.Nodes, RestartAfter: p.RestartAfter, Once: p.Once,
			Command: func(m virtual.Machine) (args, env []string) { return p.argsAndEnv(newNode(m, all)) },
		})
	}
	return converted, nil
}

// unnamedNodes returns the nodes that no program names.
func unnamedNodes(programs []Program, all []string) ([]string, error) {
	rest := slices.Clone(all)
	for _, p := range programs {
		for _, name := range p.Nodes {
			i := slices.Index(rest, name)
			switch {
			case !slices.Contains(all, name):
				return nil, fmt.Errorf("the program %q: no node %q; %s", p.Main, name, suggest.Among(name, all))
			case p.Once:
				continue
			case i < 0:
				return nil, fmt.Errorf("the program %q: %s already has a program", p.Main, name)
			}
			rest = slices.Delete(rest, i, i+1)
		}
	}
	return rest, nil
}

func (p Program) argsAndEnv(n *Node) (args, env []string) {
	if p.Args != nil {
		args = p.Args(n)
	}
	if p.Env != nil {
		env = p.Env(n)
	}
	return args, env
}

// startByName returns the default of [Cluster.Start].
func startByName[S any](store *virtual.System) (func(context.Context, *Node) (S, error), error) {
	for _, name := range slices.Concat(store.Nodes, store.Controllers) {
		switch isOwnTool := func(p virtual.Program) bool { return p.Once && slices.Contains(p.Nodes, name) }; {
		case store.ProgramOf(name) != nil:
		case slices.ContainsFunc(store.Programs, isOwnTool):
			return nil, fmt.Errorf("the node %s: expected a program without Once too; a program with Once needs no node of its own", name)
		default:
			return nil, fmt.Errorf("the node %s: expected a program, or the function Start", name)
		}
	}
	byName := func(_ context.Context, n *Node) (string, error) { return n.Name, nil }
	start, isString := any(byName).(func(context.Context, *Node) (S, error))
	if !isString {
		return nil, errors.New("expected a function Start that makes a client, or else a Cluster[string], whose functions get the name of a node")
	}
	return start, nil
}
