package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/format"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"slices"
)

// One statement does one thing. This file finds two ways to break that rule:
//
//	if c.Watches++; !o.notified {    // the condition does not use what the statement sets
//	if a && b || c {                 // write (a && b) || c

// styleFinding is one such place.
type styleFinding struct {
	position token.Pos
	message  string
	edits    []edit // that correct it; none if that needs a person
}

// edit replaces a range of a file.
type edit struct {
	from, to token.Pos
	text     string
}

// checkStyle returns the findings in some files below dir. With fix, it corrects what it can, and returns
// the rest.
func checkStyle(dir string, files []string, fix bool) (problems []string, err error) {
	for _, name := range files {
		path := filepath.Join(dir, name)
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		if fix {
			if text, err = fixStyle(path, text); err != nil {
				return nil, err
			}
		}
		file, findings, err := styleOf(name, text)
		if err != nil {
			return nil, err
		}
		for _, f := range findings {
			problems = append(problems, fmt.Sprintf("%s:%d: %s", name, file.Line(f.position), f.message))
		}
	}
	return problems, nil
}

// fixStyle corrects a file, and returns its new text.
func fixStyle(path string, text []byte) ([]byte, error) {
	file, findings, err := styleOf(path, text)
	if err != nil {
		return nil, err
	}
	var edits []edit
	for _, f := range findings {
		edits = append(edits, f.edits...)
	}
	if len(edits) == 0 {
		return text, nil
	}
	slices.SortStableFunc(edits, func(a, b edit) int { return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to)) })
	for _, e := range slices.Backward(edits) {
		text = slices.Concat(text[:file.Offset(e.from)], []byte(e.text), text[file.Offset(e.to):])
	}
	if text, err = format.Source(text); err != nil {
		return nil, fmt.Errorf("%s:%w", path, err)
	}
	return text, os.WriteFile(path, text, 0o666)
}

// styleOf returns the findings in the text of a file.
func styleOf(name string, text []byte) (*token.File, []styleFinding, error) {
	positions := token.NewFileSet()
	parsed, err := parser.ParseFile(positions, name, text, parser.SkipObjectResolution)
	if err != nil {
		return nil, nil, err
	}
	var findings []styleFinding
	ast.PreorderStack(parsed, nil, func(n ast.Node, parents []ast.Node) bool {
		switch n := n.(type) {
		case *ast.IfStmt:
			if n.Init != nil && !usesAny(n.Cond, setBy(n.Init)) {
				findings = append(findings, unrelatedStatement(n, parents[len(parents)-1]))
			}
		case *ast.BinaryExpr:
			findings = append(findings, mixedOperators(n)...)
		}
		return true
	})
	return positions.File(parsed.Pos()), findings, nil
}

// setBy returns what a statement assigns to.
func setBy(statement ast.Stmt) []ast.Expr {
	switch s := statement.(type) {
	case *ast.AssignStmt:
		return s.Lhs
	case *ast.IncDecStmt:
		return []ast.Expr{s.X}
	}
	return nil
}

// usesAny reports whether a condition contains one of some expressions, as they are written.
func usesAny(condition ast.Expr, some []ast.Expr) bool {
	for n := range ast.Preorder(condition) {
		part, ok := n.(ast.Expr)
		if ok && slices.ContainsFunc(some, func(e ast.Expr) bool { return types.ExprString(e) == types.ExprString(part) }) {
			return true
		}
	}
	return false
}

// unrelatedStatement returns the finding for the statement of an if. The correction moves it to the
// line before. That would change the meaning after an else or a label, or if it declares a name.
func unrelatedStatement(n *ast.IfStmt, parent ast.Node) styleFinding {
	f := styleFinding{position: n.Pos(), message: "the condition does not use what the statement before it sets; give that a line of its own"}
	if assignment, ok := n.Init.(*ast.AssignStmt); ok && assignment.Tok == token.DEFINE {
		return f
	}
	switch parent.(type) {
	case *ast.BlockStmt, *ast.CaseClause, *ast.CommClause:
		f.edits = []edit{{n.Pos(), n.Init.Pos(), ""}, {n.Init.End(), n.Cond.Pos(), "\nif "}}
	}
	return f
}

// mixedOperators returns a finding for each operand of an || that is an && without parentheses.
func mixedOperators(n *ast.BinaryExpr) (findings []styleFinding) {
	if n.Op != token.LOR {
		return nil
	}
	for _, operand := range []ast.Expr{n.X, n.Y} {
		if and, ok := operand.(*ast.BinaryExpr); ok && and.Op == token.LAND {
			findings = append(findings, styleFinding{
				position: and.Pos(), message: "&& and || are mixed; put the && in parentheses",
				edits: []edit{{and.Pos(), and.Pos(), "("}, {and.End(), and.End(), ")"}},
			})
		}
	}
	return findings
}
