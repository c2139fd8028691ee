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
// below it that belongs to no other part. It may import only the parts of later layers.
var layers = []string{
	"cmd/internal/dev/...",
	"cmd/...",
	"experiment/... internal/testing/accesstest internal/testing/owntest",
	"toys/... fromfile fromporcupine",
	"systems/... reports/...",
	"workloads/... nemesis policy internal/formats internal/release internal/serverlog",
	"places/...",
	"systems checker/... runs",
	"systems/clock systems/protocol internal/former internal/repeat internal/testing/reference",
	"histories/...",
	"internal/...",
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

// misplaced returns the imports that do not point down, and the packages of internal that only one other top
// directory uses. It reads the files of all platforms. Tests may import anything.
func misplaced(dir string) (problems []string, err error) {
	files, err := goFiles(dir)
	if err != nil {
		return nil, err
	}
	users := map[string][]string{} // the top directories that import a package
	for _, name := range files {
		if within(name, "examples") || strings.Contains(name, "/testdata/") {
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
		top, _, _ := strings.Cut(name, "/")
		for _, spec := range f.Imports {
			pkg, ours := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), modulePath)
			if !ours || pkg == path.Dir(name) {
				continue
			}
			if !slices.Contains(users[pkg], top) {
				users[pkg] = append(users[pkg], top)
			}
			if to, lower := partOf(pkg); to != from && lower <= upper && !strings.HasSuffix(name, "_test.go") {
				problems = append(problems, fmt.Sprintf("%s: it imports %s, which is not below %s", name, pkg, from))
			}
		}
	}
	for _, pkg := range slices.Sorted(maps.Keys(users)) {
		if by := users[pkg]; within(pkg, "internal") && len(by) == 1 && by[0] != "internal" {
			problems = append(problems, fmt.Sprintf("%s: only %s uses it; move it to %[2]s/internal", pkg, by[0]))
		}
	}
	return problems, nil
}

func within(name, dir string) bool { return strings.HasPrefix(name, dir+"/") }
