package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

const (
	modulePath   = "github.com/stalemate-io/stalemate"
	needsPackage = "internal/testing/needs"
)

// A symbol is a function, method or variable at the top level of the package in dir.
type symbol struct{ dir, name string }

func (s symbol) String() string { return s.dir + "." + s.name }

// A test is a function that go test runs.
type test struct {
	symbol
	file string
	// needs has all that the test, its subtests and its helpers may declare. required has the needs that the test itself
	// declares without a condition.
	needs, required []needs.Need
}

var testName = regexp.MustCompile(`^(Test|Fuzz|Example)($|\P{Ll})`)

// findTests returns the tests of all modules and platforms. It reads their needs from the source, so that a step builds and
// starts only its own tests. It follows names and not types. If it misses a need, results.add notices that.
func findTests(tree fs.FS) ([]test, error) {
	var tests []test
	uses := map[symbol][]symbol{}
	err := fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || name == ".":
			return err
		case entry.IsDir() && isIgnoredDir(name):
			return fs.SkipDir
		case entry.IsDir() || path.Ext(name) != ".go":
			return nil
		}
		text, err := fs.ReadFile(tree, name)
		if err != nil {
			return err
		}
		found, err := scanFile(name, string(text), uses)
		tests = append(tests, found...)
		return err
	})
	for i, t := range tests {
		tests[i].needs = reachableNeeds(t.symbol, uses, map[symbol]bool{})
	}
	return tests, err
}

// isIgnoredDir reports whether the go command ignores a folder, or whether it only has our output.
func isIgnoredDir(dir string) bool {
	base := path.Base(dir)
	return base[0] == '.' || base[0] == '_' || base == "testdata" || slices.Contains([]string{"bin", "dist", "store"}, dir)
}

// scanFile returns the tests of a file, and adds the symbols that each of its declarations refers to to uses.
func scanFile(name, text string, uses map[symbol][]symbol) (tests []test, err error) {
	hasTests := strings.HasSuffix(name, "_test.go")
	if !hasTests && !strings.Contains(text, needsPackage) {
		return nil, nil
	}
	file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	scope := scopeOf(path.Dir(name), file)
	ast.Inspect(file, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.FuncDecl:
			function := symbol{scope.dir, node.Name.Name}
			uses[function] = append(uses[function], scope.symbolsIn(node)...)
			if hasTests && node.Recv == nil && testName.MatchString(function.name) && function.name != "TestMain" {
				tests = append(tests, test{symbol: function, file: name, required: scope.unconditionalNeeds(node.Body)})
			}
		case *ast.ValueSpec:
			variable := symbol{scope.dir, node.Names[0].Name}
			uses[variable] = append(uses[variable], scope.symbolsIn(node)...)
		default:
			return true
		}
		return false
	})
	return tests, nil
}

// fileScope resolves the names in one file.
type fileScope struct {
	dir     string
	imports map[string]string // the folder or foreign path of each imported package, by its name
}

func scopeOf(dir string, file *ast.File) fileScope {
	scope := fileScope{dir, map[string]string{}}
	for _, spec := range file.Imports {
		imported := strings.TrimPrefix(strings.Trim(spec.Path.Value, `"`), modulePath+"/")
		name := path.Base(imported)
		if spec.Name != nil {
			name = spec.Name.Name
		}
		scope.imports[name] = imported
	}
	return scope
}

// resolve returns the symbol that an expression such as f, pkg.F or value.method may name.
func (s fileScope) resolve(expression ast.Node) symbol {
	switch e := expression.(type) {
	case *ast.Ident:
		return symbol{s.dir, e.Name}
	case *ast.SelectorExpr:
		if pkg, ok := e.X.(*ast.Ident); ok && s.imports[pkg.Name] != "" {
			return symbol{s.imports[pkg.Name], e.Sel.Name}
		}
		return symbol{s.dir, e.Sel.Name}
	}
	return symbol{}
}

// declaredBy returns the arguments that name needs if a node is a call of needs.Declare.
func (s fileScope) declaredBy(node ast.Node) (declared []symbol) {
	if call, ok := node.(*ast.CallExpr); ok && s.dir != needsPackage && s.resolve(call.Fun) == (symbol{needsPackage, "Declare"}) {
		for _, argument := range call.Args[min(1, len(call.Args)):] {
			declared = append(declared, symbol{name: s.resolve(argument).name})
		}
	}
	return declared
}

// symbolsIn returns what a declaration refers to, except for its local variables. A need is a symbol without a folder.
func (s fileScope) symbolsIn(declaration ast.Node) (used []symbol) {
	isLocal := map[symbol]bool{{}: true}
	for node := range ast.Preorder(declaration) {
		if assignment, ok := node.(*ast.AssignStmt); ok && assignment.Tok == token.DEFINE {
			for _, variable := range assignment.Lhs {
				isLocal[s.resolve(variable)] = true
			}
		}
		if name := s.resolve(node); !isLocal[name] {
			used = append(used, name)
		}
		used = append(used, s.declaredBy(node)...)
	}
	return used
}

// unconditionalNeeds returns the needs that are declared by the calls with which a function begins.
func (s fileScope) unconditionalNeeds(body *ast.BlockStmt) (required []needs.Need) {
	for _, statement := range body.List {
		call, ok := statement.(*ast.ExprStmt)
		if !ok {
			break
		}
		for _, need := range s.declaredBy(call.X) {
			required = append(required, needs.Need(need.name))
		}
	}
	return required
}

func reachableNeeds(from symbol, uses map[symbol][]symbol, seen map[symbol]bool) (found []needs.Need) {
	if seen[from] {
		return nil
	}
	seen[from] = true
	if from.dir == "" {
		return []needs.Need{needs.Need(from.name)}
	}
	for _, next := range uses[from] {
		found = append(found, reachableNeeds(next, uses, seen)...)
	}
	return found
}
