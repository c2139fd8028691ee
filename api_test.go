package stalemate_test

import (
	"flag"
	"fmt"
	"go/types"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/tools/go/packages"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

const (
	modulePath = "github.com/stalemate-io/stalemate"
	apiFile    = "docs/reference/go-api.txt"
	// maxIdentifiers keeps the API small enough to be read, and everything else free to change.
	maxIdentifiers = 1000
)

var rewriteAPI = flag.Bool("rewrite", false, "write "+apiFile+" again")

// publicFolders have the packages that users may import.
var publicFolders = []string{".", "./checker", "./experiment", "./experiment/inprocess", "./fromporcupine", "./histories"}

// Go would let users import the packages in these folders too, but they are not meant for that.
var privateFolders = []string{"cmd", "examples", "nemesis", "workloads"}

func TestTheAPIIsAsListed(t *testing.T) {
	needs.Declare(t, needs.Slow)
	var names []string
	for _, p := range load(t, packages.NeedName|packages.NeedTypes, publicFolders...) {
		names = append(names, exportedNames(p.Types)...)
	}
	slices.Sort(names)
	if len(names) > maxIdentifiers {
		t.Errorf("the public packages export %d identifiers, and may export %d", len(names), maxIdentifiers)
	}

	text := strings.Join(names, "\n") + "\n"
	if *rewriteAPI {
		if err := os.WriteFile(apiFile, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	listed, err := os.ReadFile(apiFile)
	if err != nil {
		t.Fatal(err)
	}
	if difference := cmp.Diff(string(listed), text); difference != "" {
		t.Errorf("the API differs from %s; if that is intended, run this test with -rewrite (-listed +exported):\n%s", apiFile, difference)
	}
}

func TestNoOtherPackageIsPublic(t *testing.T) {
	for _, p := range load(t, packages.NeedName, "./...") {
		folder := "." + strings.TrimPrefix(p.PkgPath, modulePath)
		parts := strings.Split(folder, "/")
		isPrivate := slices.Contains(parts, "internal") || (len(parts) > 1 && slices.Contains(privateFolders, parts[1]))
		if !isPrivate && !slices.Contains(publicFolders, folder) {
			t.Errorf("users can import %s; move it below internal", folder)
		}
	}
}

// load returns some packages of the module as they are on linux/amd64, where inprocess offers the most.
func load(t *testing.T, mode packages.LoadMode, patterns ...string) []*packages.Package {
	t.Helper()
	config := &packages.Config{Mode: mode, Env: append(os.Environ(), "GOOS=linux", "GOARCH=amd64", "CGO_ENABLED=0")}
	loaded, err := packages.Load(config, patterns...)
	if err != nil || packages.PrintErrors(loaded) > 0 {
		t.Fatal("cannot load the packages: ", err)
	}
	return loaded
}

// exportedNames returns what a package exports, with the fields and methods of its types. The fields and methods
// of an alias count too, since users can call them.
func exportedNames(p *types.Package) (names []string) {
	for _, name := range p.Scope().Names() {
		object := p.Scope().Lookup(name)
		if !object.Exported() {
			continue
		}
		names = append(names, p.Name()+"."+name)
		if _, isType := object.(*types.TypeName); !isType {
			continue
		}
		for _, member := range membersOf(types.Unalias(object.Type())) {
			if member.Exported() {
				names = append(names, fmt.Sprintf("%s.%s.%s", p.Name(), name, member.Name()))
			}
		}
	}
	return names
}

// membersOf returns the fields and methods that a type declares.
func membersOf(t types.Type) (members []types.Object) {
	if named, ok := t.(*types.Named); ok {
		for method := range named.Methods() {
			members = append(members, method)
		}
	}
	switch underlying := t.Underlying().(type) {
	case *types.Struct:
		for field := range underlying.Fields() {
			members = append(members, field)
		}
	case *types.Interface:
		for method := range underlying.Methods() {
			members = append(members, method)
		}
	}
	return members
}
