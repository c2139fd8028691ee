package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"strings"
)

// mutant is one change of one source file.
type mutant struct {
	number   int // among the mutants of all files
	file     string
	function string // that it is in
	line     int
	old, new string
	argument string // why no test can catch it, if an equivalentEntry explains that

	passed   int    // the tests that passed although it differed in them
	caughtBy string // the test that failed, if any did
}

// describeChange describes a mutant without its place.
func (m *mutant) describeChange() string { return oneLine(m.old) + " -> " + oneLine(m.new) }

// name identifies a mutant, and does not change when lines above it do. The same change in two
// places of a function has one name.
func (m *mutant) name() string { return m.file + " " + m.function + ": " + m.describeChange() }

func oneLine(s string) string { return strings.Join(strings.Fields(s), " ") }

// comparisons has for each operator its opposite. An ordering also has the operator with the
// other boundary, and the function of package choice that replaces it.
var comparisons = map[token.Token]struct{ opposite, neighbour, function string }{
	token.EQL: {opposite: "!="},
	token.NEQ: {opposite: "=="},
	token.LSS: {">=", "<=", "Less"},
	token.LEQ: {">", "<", "AtMost"},
	token.GTR: {"<=", ">=", "Greater"},
	token.GEQ: {"<", ">", "AtLeast"},
}

// source is a file with all its mutants.
type source struct {
	file    string
	text    string
	set     *token.FileSet
	tree    *ast.File
	mutants []*mutant
	// The mutant that makes a condition false, and the first mutant of a comparison.
	dropped, compared map[ast.Expr]*mutant
}

// readSource lists the mutants of a file, numbered from first on: each comparison inverted, the
// boundary of each ordering moved, and the condition of each if statement made false.
func readSource(file string, first int) (*source, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	s := &source{file: file, text: string(text), set: token.NewFileSet(), dropped: map[ast.Expr]*mutant{}, compared: map[ast.Expr]*mutant{}}
	if s.tree, err = parser.ParseFile(s.set, file, text, parser.SkipObjectResolution); err != nil {
		return nil, err
	}
	function := ""
	add := func(n ast.Node, text string) *mutant {
		m := &mutant{number: first + len(s.mutants), file: file, function: function, line: s.set.Position(n.Pos()).Line, old: s.textOf(n), new: text}
		s.mutants = append(s.mutants, m)
		return m
	}
	for _, declaration := range s.tree.Decls {
		function = "var"
		if f, ok := declaration.(*ast.FuncDecl); ok {
			function = f.Name.Name
		}
		ast.Inspect(declaration, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.GenDecl:
				return n.Tok != token.CONST // a constant cannot call a function
			case *ast.BinaryExpr:
				if c, ok := comparisons[n.Op]; ok {
					s.compared[n] = add(n, s.textOf(n.X)+" "+c.opposite+" "+s.textOf(n.Y))
					if c.neighbour != "" && !neverEqual(n.X, n.Y) {
						add(n, s.textOf(n.X)+" "+c.neighbour+" "+s.textOf(n.Y))
					}
				}
			case *ast.IfStmt:
				s.dropped[n.Cond] = add(n.Cond, "("+s.textOf(n.Cond)+") && false")
			}
			return true
		})
	}
	return s, nil
}

// neverEqual reports whether one side is the position of an invocation, and the other the position of a
// completion. Every event has a position of its own, so their comparison has no boundary to move.
func neverEqual(a, b ast.Expr) bool {
	is := func(e ast.Expr, field string) bool {
		s, ok := e.(*ast.SelectorExpr)
		return ok && s.Sel.Name == field
	}
	return is(a, "Invoked") && is(b, "Completed") || is(a, "Completed") && is(b, "Invoked")
}

// textOf returns the source of a node.
func (s *source) textOf(n ast.Node) string { return s.text[s.offset(n.Pos()):s.offset(n.End())] }

func (s *source) offset(p token.Pos) int { return s.set.Position(p).Offset }

// textWithMutants returns the source with every mutant in it, each behind a call of package choice.
func (s *source) textWithMutants() string {
	clause := s.offset(s.tree.Name.End())
	const imports = `; import mutantChoice "github.com/stalemate-io/stalemate/` + choiceDirectory + `"`
	return s.text[:clause] + imports + s.mutatedRange(s.tree, clause, len(s.text))
}

// mutatedRange returns the source from one offset to another, with the mutants below a node.
func (s *source) mutatedRange(n ast.Node, from, to int) string {
	var out strings.Builder
	ast.Inspect(n, func(child ast.Node) bool {
		e, ok := child.(ast.Expr)
		if !ok || child == n || s.dropped[e] == nil && s.compared[e] == nil {
			return true
		}
		out.WriteString(s.text[from:s.offset(e.Pos())])
		out.WriteString(s.mutatedExpression(e))
		from = s.offset(e.End())
		return false
	})
	out.WriteString(s.text[from:to])
	return out.String()
}

// mutatedExpression returns the source of an expression with its own mutants and the mutants of its subexpressions.
func (s *source) mutatedExpression(e ast.Expr) string {
	text := s.mutatedRange(e, s.offset(e.Pos()), s.offset(e.End()))
	if m := s.compared[e]; m != nil {
		b := e.(*ast.BinaryExpr)
		if f := comparisons[b.Op].function; f != "" && !neverEqual(b.X, b.Y) {
			text = fmt.Sprintf("mutantChoice.%s(%d, %s, %s)", f, m.number, s.mutatedExpression(b.X), s.mutatedExpression(b.Y))
		} else {
			text = fmt.Sprintf("mutantChoice.Invert(%d, %s)", m.number, text)
		}
	}
	if m := s.dropped[e]; m != nil {
		text = fmt.Sprintf("mutantChoice.If(%d, %s)", m.number, text)
	}
	return text
}
