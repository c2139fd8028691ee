package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
)

// The tests in this file read the source of the module, for rules that the compiler cannot check.

var sourcePositions = token.NewFileSet()

// sources returns the files that the program and the library are made of, by their path in the module.
var sources = sync.OnceValues(func() (map[string]*ast.File, error) {
	root, files := os.DirFS("../.."), map[string]*ast.File{}
	return files, fs.WalkDir(root, ".", func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
		case d.IsDir() && path != "." && (d.Name()[0] == '.' || d.Name() == "testdata" || strings.HasSuffix(path, "test") || path == "cmd/internal/dev" || path == "examples" || path == "bin"):
			return fs.SkipDir
		case strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go"):
			files[path], err = parser.ParseFile(sourcePositions, filepath.Join("../..", path), nil, parser.SkipObjectResolution)
		}
		return err
	})
})

// forbid fails for each piece of source that breaks a rule, unless its path begins with an exception.
func forbid(t *testing.T, rule string, breaks func(ast.Node) bool, exceptions ...string) {
	t.Helper()
	files, err := sources()
	if err != nil {
		t.Fatal(err)
	}
	for path, file := range files {
		if slices.ContainsFunc(exceptions, func(e string) bool { return strings.HasPrefix(path, e) }) {
			continue
		}
		for n := range ast.Preorder(file) {
			if breaks(n) {
				t.Errorf("%s:%d: %s", path, sourcePositions.Position(n.Pos()).Line, rule)
			}
		}
	}
}

// assigns returns a test for assignments to what matches a pattern.
func assigns(pattern string) func(ast.Node) bool {
	target := regexp.MustCompile(pattern)
	return func(n ast.Node) bool {
		a, ok := n.(*ast.AssignStmt)
		return ok && slices.ContainsFunc(a.Lhs, func(e ast.Expr) bool { return target.MatchString(types.ExprString(e)) })
	}
}

func TestOnlyTheCheckerChangesAnAnswer(t *testing.T) {
	t.Parallel()
	forbid(t, "only package checker decides; use Verdict.Doubt", assigns(`\.(Kept|Levels(\[.*\])?|Doubts)$`),
		"checker/", "internal/verdicts/", // which has Doubt itself
		"internal/forensics/", "internal/judging/judge/subject.go") // whose Doubts are not those of a verdict
}

func TestNoCodeActsOnTheWordingOfAMessage(t *testing.T) {
	t.Parallel()
	search := regexp.MustCompile(`^strings\.(Contains|Has|Cut|Index|LastIndex|TrimPrefix|TrimSuffix)`)
	message := regexp.MustCompile(`(?i)reason|warning|\bwhy\b|\.Error\(\)|\bw\b`)
	words := regexp.MustCompile(`^".*[a-z] [a-z].*"$`)
	forbid(t, "act on a code or on the type of an error, not on its text", func(n ast.Node) bool {
		c, ok := n.(*ast.CallExpr)
		return ok && len(c.Args) == 2 && search.MatchString(types.ExprString(c.Fun)) &&
			message.MatchString(types.ExprString(c.Args[0])) && words.MatchString(types.ExprString(c.Args[1]))
	}, "internal/stored/migrate/") // whose input has only words, and no longer changes
}

func TestEveryCodeIsDocumented(t *testing.T) {
	t.Parallel()
	described := map[string]bool{}
	for _, value := range readSchema(t, verdictSchema).Definitions["histories.Code"].AnyOf {
		described[value.Const] = value.Description != ""
	}
	seen := map[string]bool{}
	forbid(t, "give this code a name of its own and a comment, and generate "+verdictSchema+" again", func(n ast.Node) bool {
		s, ok := n.(*ast.ValueSpec)
		if !ok || s.Type == nil || strings.TrimPrefix(types.ExprString(s.Type), "histories.") != "Code" || len(s.Values) != 1 {
			return false
		}
		code := strings.Trim(types.ExprString(s.Values[0]), `"`)
		twice := seen[code]
		seen[code] = true
		return twice || !described[code]
	}, "internal/histories/input_error.go", "internal/toys/", "internal/systems/") // whose codes are in no verdict
	if !seen["cut-off"] || !seen["unsettled"] || !seen["skew"] {
		t.Errorf("found only the codes %v", seen)
	}
}
