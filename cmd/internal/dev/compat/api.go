package main

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/gcexportdata"
	"golang.org/x/tools/go/packages"
)

// apiSuffix ends the name of a description: export data without positions, compressed.
const apiSuffix = ".api.gz"

// loadPublicAPI returns the packages that other modules can import, as they are on Linux.
func loadPublicAPI(dir string, patterns ...string) (*apidiff.Module, error) {
	if len(patterns) == 0 {
		patterns = []string{"./..."}
	}
	found, err := packages.Load(&packages.Config{
		Dir:  dir,
		Mode: packages.NeedName | packages.NeedTypes | packages.NeedModule,
		Env:  append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux"),
	}, patterns...)
	if err != nil {
		return nil, err
	}
	m := &apidiff.Module{}
	for _, p := range found {
		if len(p.Errors) > 0 {
			return nil, p.Errors[0]
		}
		if p.Name != "main" && p.Module != nil && !isInternal(p.Types) {
			m.Path = p.Module.Path
			m.Packages = append(m.Packages, p.Types)
		}
	}
	if len(m.Packages) == 0 {
		return nil, fmt.Errorf("%s: expected public packages, found none", dir)
	}
	return m, nil
}

// recordAPI writes the description of the module in dir to a file.
func recordAPI(dir, file string, patterns ...string) error {
	m, err := loadPublicAPI(dir, patterns...)
	if err != nil {
		return err
	}
	for _, p := range m.Packages {
		for _, name := range p.Scope().Names() {
			if t, ok := p.Scope().Lookup(name).Type().(*types.Named); ok && t.TypeParams() == nil {
				dropPrivateFields(t)
			}
		}
	}
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	if err := errors.Join(gcexportdata.WriteBundle(w, token.NewFileSet(), m.Packages), w.Close()); err != nil {
		return err
	}
	return os.WriteFile(file, b.Bytes(), 0o666)
}

// dropPrivateFields keeps the types of whole libraries out of a description. All that users see
// of a private field is whether it can be compared.
func dropPrivateFields(t *types.Named) {
	s, ok := t.Underlying().(*types.Struct)
	if !ok {
		return
	}
	fields := slices.DeleteFunc(slices.Collect(s.Fields()), func(f *types.Var) bool { return !f.Exported() && !f.Embedded() })
	if !types.Comparable(s) {
		fields = append(fields, types.NewField(token.NoPos, t.Obj().Pkg(), "_", types.NewSlice(types.Typ[types.Int]), false))
	}
	t.SetUnderlying(types.NewStruct(fields, nil))
}

func readAPI(file string) ([]*types.Package, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	r, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	return gcexportdata.ReadBundle(r, token.NewFileSet(), map[string]*types.Package{})
}

// incompatibleChanges returns the changes of the module in dir that break a release described in a
// folder, except for the changes listed in the folder's accepted.txt.
func incompatibleChanges(dir, folder string) (problems []string, err error) {
	files, _ := filepath.Glob(filepath.Join(folder, "*"+apiSuffix))
	if len(files) == 0 {
		return nil, fmt.Errorf("%s: expected descriptions of releases, found none", folder)
	}
	accepted, err := readLines(filepath.Join(folder, "accepted.txt"))
	if err != nil {
		return nil, err
	}
	now, err := loadPublicAPI(dir)
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		then, err := readAPI(file)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		for _, c := range compareModules(&apidiff.Module{Path: now.Path, Packages: then}, now) {
			problem := "since " + strings.TrimSuffix(filepath.Base(file), apiSuffix) + ": " + c.Message
			if !c.Compatible && !slices.Contains(accepted, problem) {
				problems = append(problems, problem)
			}
		}
	}
	slices.Sort(problems)
	return problems, nil
}
