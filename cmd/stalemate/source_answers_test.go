package main

import (
	"go/ast"
	"path/filepath"
	"testing"
)

func TestOneFileOfTheCheckerConcludes(t *testing.T) {
	t.Parallel()
	concludes := assigns(`\.(Verdict|Kept|Reason|Doubts|StrongestHeld)$`)
	forbid(t, "return findings, and let conclude.go draw the conclusion", func(n ast.Node) bool {
		return concludes(n) && filepath.Base(filepath.Dir(sourcePositions.Position(n.Pos()).Filename)) == "checker"
	}, "checker/conclude.go", "checker/deprecated.go")
}

func TestCommandsLeaveThePolicyToTheJudge(t *testing.T) {
	t.Parallel()
	forbid(t, "get the final answer from internal/judging/judge", func(n ast.Node) bool {
		s, ok := n.(*ast.SelectorExpr)
		return ok && (s.Sel.Name == "JudgeWith" || s.Sel.Name == "JudgeLogs")
	}, "internal/judging/judge/", "internal/policy/")
}
