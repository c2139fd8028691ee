package checker_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestEachCodeIsADoubtOrSaysWhyAPassStands(t *testing.T) {
	t.Parallel()
	for _, path := range []string{"../internal/verdicts/codes.go", "../internal/histories/notes.go"} {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		codes := 0
		for _, declaration := range file.Decls {
			group, ok := declaration.(*ast.GenDecl)
			if !ok || group.Tok != token.CONST {
				continue
			}
			for _, spec := range group.Specs {
				codes++
				code := spec.(*ast.ValueSpec)
				excusesPass := strings.Contains(strings.Join(strings.Fields(code.Doc.Text()), " "), "A pass stands")
				isDoubt := strings.HasPrefix(group.Doc.Text(), "Doubts ") && !excusesPass
				isWarning := strings.HasPrefix(group.Doc.Text(), "Warnings ") && excusesPass
				if !isDoubt && !isWarning {
					t.Errorf(`%s: put %s among the doubts, or among the warnings with a sentence "A pass stands, because ..."`, path, code.Names[0])
				}
			}
		}
		if codes == 0 {
			t.Errorf("%s has no codes", path)
		}
	}
}

func TestAFileThatIsKnownToLackEventsDoesNotPass(t *testing.T) {
	t.Parallel()
	for story, answerIfIncomplete := range map[string]checker.Answer{
		"write 1; read 1 path=a; read 1 path=b; read 1 path=a":   checker.Undecided,
		"write 1; read nil path=a; read 1 path=b; read 1 path=a": checker.Violated,
	} {
		whole := script.JSONL(t, story)
		events := whole[:strings.LastIndex(whole, `{"end"`)]
		for _, o := range []checker.Options{{}, {Paths: []string{"a"}}} {
			for code, text := range map[verdicts.Code]string{
				histories.CodeTruncated:  events[:len(events)-5],
				histories.CodeMiscounted: events + `{"end":true,"events":99}` + "\n",
			} {
				if v := checktest.CheckJSONL(t, text, nil, o); v.Kept != answerIfIncomplete || !v.Warns(code) {
					t.Errorf("%s, %s: got %s with %v", story, code, v.Kept, v.Notes)
				}
			}
			// Other tools write no closing line.
			if got, want := checktest.CheckJSONL(t, events, nil, o).Kept, checktest.CheckJSONL(t, whole, nil, o).Kept; got != want || got == checker.Undecided {
				t.Errorf("%s: got %s without the closing line, and %s with it", story, got, want)
			}
		}
	}
}

func TestMissingEvidenceWithholdsAPass(t *testing.T) {
	t.Parallel()
	const before = "write x 1; read x 1; write x 2; write y 3; final-reads"
	silentPath := "write 1; read 1 path=local" + strings.Repeat("; read nil fail path=quorum", 10)
	checktest.CheckScripts(t, []checktest.Case{
		{Script: before, Want: "undecided, doubt no-final-answer"},
		{Script: before + "; read x nil info", Want: "undecided, doubt no-final-answer"},
		{Script: before + "; read x 2; read y nil fail", Want: "undecided, doubt no-final-answer, says such as y"},
		{Script: before + "; a read x nil fail; b read x 2; b read y 3", Want: "holds"},
		{Script: before + "; read x 1; read y nil fail", Want: "violated"},
		{Script: "txn [[:append 1 5]]; txn [[:r 1 [5]]]; final-reads; txn [[:r 1 nil]] fail", Want: "undecided, doubt no-final-answer"},
		{Script: "enqueue 1; dequeue 1; final-reads; dequeue nil fail", Want: "holds"},
		{Script: "write 1; read 1; a leads; a works", Want: "undecided, doubt unchecked-work"},
		{Script: silentPath, Want: "undecided, doubt promise-untested"},
		{Script: silentPath, Options: checker.Options{Promises: map[string]checker.Level{"quorum": checker.None}}, Want: "holds, warning path-untested"},
	})
}
