package main

import (
	"fmt"
	"go/parser"
	"go/token"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

const modulePath = "github.com/stalemate-io/stalemate/"

// layers has the parts of the module from top to bottom. A part is a package, or with /... a directory and all
// below it that belongs to no other part. It may import only the parts of later layers. A new package in cmd or
// checker, and a new folder of internal, is in no layer until it is added here.
var layers = slices.Concat(
	[]string{
		"cmd/internal/dev/...",
		// Only tests import these.
		"checker/internal/checktest checker/internal/modeltest internal/experiment/place/placetest " +
			"checker/internal/divergencetest checker/internal/prooftest checker/internal/requirementtest checker/internal/storytest cmd/internal/migrationtest",
		"internal/testing/...",
	},
	commandLayers,
	[]string{
		"experiment experiment/inprocess/...",
		"internal/hunt/...",
		"internal/experiment/...",
		"fromporcupine",
		". internal/toys/scenarios",
		"histories internal/judging/... internal/simfaults",
		"internal/toys/...",
		"internal/systems/... internal/reports/...",
		"internal/troubles internal/crashimage",
		"workloads/... nemesis internal/judging/finding internal/judging/diff",
		"internal/driving/...",
		"internal/policy internal/places/... internal/reading/...",
		"internal/systems internal/runs internal/forensics internal/text/known",
	},
	checkerLayers,
	[]string{
		"internal/stored/...",
		"internal/verdicts",
		"internal/divergence internal/words internal/kafkalogs internal/systems/protocol",
		"internal/histories",
		"internal/metadata/... internal/machine/...",
		"internal/text/... internal/systems/clock",
		"internal/algorithms/...",
		"internal/testing/needs", // last, since helpers for tests on all layers use it
	},
)

var commandLayers = []string{
	"cmd/stalemate",
	"cmd/internal/rootcmd",
	"cmd/internal/comparecmd",
	"cmd/internal/checkcmd cmd/internal/runcmd cmd/internal/watchcmd cmd/internal/labcmd",
	"cmd/internal/commandline",
	"cmd/internal/cli cmd/internal/notify cmd/internal/zkcompare",
}

var checkerLayers = []string{
	"checker",
	"checker/internal/objects checker/internal/transactions checker/internal/messages checker/internal/coordination " +
		"checker/internal/loss/... checker/internal/hints checker/internal/drawing checker/internal/deadend",
	"checker/internal/findings checker/internal/ownlog",
	"checker/internal/readpath checker/internal/explain",
	"checker/internal/prepare",
	"checker/internal/catalog",
	"checker/internal/causal checker/internal/incident checker/internal/narrate checker/internal/outage checker/internal/isolation checker/internal/logs",
	"checker/internal/order checker/internal/leaders",
	"checker/internal/linear checker/internal/written",
	"checker/internal/recorded",
	"checker/internal/model",
	"checker/internal/verify", // last, so that it shares no code with the checks
}

// keptFrom has the parts that a package must not import, not even through other packages. A run knows no
// place, so that a new place is one package, and compiles without the clients of the others.
// Who only checks histories, or only tests in virtual time, compiles no such client either.
var keptFrom = map[string][]string{
	".":                    clientPackages,
	"experiment/inprocess": clientPackages,
	"internal/experiment/run": {
		"internal/places/docker", "internal/places/kubernetes", "internal/places/ssh", "internal/toys", "internal/systems/own",
		"internal/experiment/place/started", "internal/experiment/place/connected", "internal/experiment/place/guest",
	},
}

// clientPackages import the clients of Docker and of the built-in systems.
var clientPackages = []string{
	"internal/places/docker", "internal/places/kubernetes", "internal/places/ssh", "internal/toys", "internal/systems/own",
	"internal/systems/etcd", "internal/systems/kafka", "internal/systems/nats", "internal/systems/postgres", "internal/systems/redis", "internal/systems/zookeeper",
}

// forbiddenImport returns a chain of imports from a package to one of some directories, or nil. seen has
// the packages that lead to none.
func forbiddenImport(pkg string, forbidden []string, imports map[string][]string, seen map[string]bool) []string {
	if slices.ContainsFunc(forbidden, func(dir string) bool { return pkg == dir || isBelow(pkg, dir) }) {
		return []string{pkg}
	}
	if seen[pkg] {
		return nil
	}
	seen[pkg] = true
	for _, next := range imports[pkg] {
		if chain := forbiddenImport(next, forbidden, imports, seen); chain != nil {
			return append([]string{pkg}, chain...)
		}
	}
	return nil
}

// partOf returns the smallest part that has a package, and its layer. The part is empty if there is none.
func partOf(pkg string) (part string, layer int) {
	parts := []string{pkg}
	for dir := pkg; dir != "."; dir = path.Dir(dir) {
		parts = append(parts, dir+"/...")
	}
	for _, part := range parts {
		if i := slices.IndexFunc(layers, func(layer string) bool { return slices.Contains(strings.Fields(layer), part) }); i >= 0 {
			return part, i
		}
	}
	return "", 0
}

// layeringProblems returns the imports that do not point down or that keptFrom forbids. It reads the files of all
// platforms. Tests may import anything.
func layeringProblems(dir string) (problems []string, err error) {
	files, err := goFiles(dir)
	if err != nil {
		return nil, err
	}
	imports := map[string][]string{} // of each package, without its tests
	for _, name := range files {
		if isBelow(name, "examples") || strings.Contains(name, "/testdata/") {
			continue
		}
		f, err := parser.ParseFile(token.NewFileSet(), filepath.Join(dir, name), nil, parser.ImportsOnly)
		if err != nil {
			return nil, err
		}
		from, upper := partOf(path.Dir(name))
		if from == "" {
			problems = append(problems, name+": its package is in no layer")
			continue
		}
		for _, spec := range f.Imports {
			pkg, ours := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), modulePath)
			if !ours || pkg == path.Dir(name) {
				continue
			}
			if strings.HasSuffix(name, "_test.go") {
				continue
			}
			imports[path.Dir(name)] = append(imports[path.Dir(name)], pkg)
			if to, lower := partOf(pkg); to != from && lower <= upper {
				problems = append(problems, fmt.Sprintf("%s: it imports %s, which is not below %s", name, pkg, from))
			}
		}
	}
	for _, pkg := range slices.Sorted(maps.Keys(keptFrom)) {
		if chain := forbiddenImport(pkg, keptFrom[pkg], imports, map[string]bool{}); chain != nil {
			problems = append(problems, fmt.Sprintf("%s: it must not depend on %s: %s", pkg, chain[len(chain)-1], strings.Join(chain, " imports ")))
		}
	}
	return problems, nil
}

func isBelow(name, dir string) bool { return strings.HasPrefix(name, dir+"/") }
