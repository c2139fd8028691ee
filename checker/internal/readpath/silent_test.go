package readpath_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestAPathThatNeverAnsweredKeepsNoPromise(t *testing.T) {
	nine := strings.Repeat("fail ", 9)
	// Each model has a write, and a read with its call and its answer.
	for model, ops := range map[string]struct{ write, call, answer string }{
		"register":    {`"f":"write","value":1`, `"f":"read"`, `"f":"read","value":1`},
		"set":         {`"f":"add","value":1`, `"f":"read"`, `"f":"read","value":[1]`},
		"counter":     {`"f":"add","value":1`, `"f":"read"`, `"f":"read","value":1`},
		"list-append": {`"f":"txn","value":[["append",1,1]]`, `"f":"txn","value":[["r",1,null]]`, `"f":"txn","value":[["r",1,[1]]]`},
	} {
		for _, test := range []struct {
			outcomes string // of the reads on the path quorum
			promise  checker.Level
			ofAll    checker.Level
			limit    time.Duration
			only     []string
			want     checker.Answer
			code     verdicts.Code
		}{
			{outcomes: nine + "info", promise: checker.Linearizable, want: checker.Undecided, code: verdicts.CodePromiseUntested},
			{outcomes: nine + "info", ofAll: checker.Linearizable, want: checker.Undecided, code: verdicts.CodePromiseUntested},
			{outcomes: nine + "info", limit: time.Second, want: checker.Undecided, code: verdicts.CodePromiseUntested},
			{outcomes: "fail", promise: checker.Linearizable, want: checker.Undecided, code: verdicts.CodePromiseUntested},
			{outcomes: nine + "info", promise: checker.None, want: checker.Holds, code: verdicts.CodePathUntested},
			{outcomes: nine + "fail", want: checker.Undecided, code: verdicts.CodePromiseUntested}, // the default level
			{outcomes: nine + "fail", ofAll: checker.None, want: checker.Holds, code: verdicts.CodePathUntested},
			{outcomes: "fail ok fail", promise: checker.Linearizable, want: checker.Holds},
			{outcomes: "", promise: checker.Linearizable, want: checker.Holds},
			{outcomes: "fail", promise: checker.Linearizable, only: []string{"get"}, want: checker.Holds},
		} {
			if test.limit > 0 && model != "register" { // the others have no staleness
				continue
			}
			var text strings.Builder
			add := func(call, outcome, answer string) {
				fmt.Fprintf(&text, "{\"process\":0,\"type\":\"invoke\",%s}\n{\"process\":0,\"type\":%q,%s}\n", call, outcome, answer)
			}
			add(ops.write, "ok", ops.write)
			add(ops.call+`,"path":"get"`, "ok", ops.answer)
			for outcome := range strings.FieldsSeq(test.outcomes) {
				answer := ops.call
				if outcome == "ok" {
					answer = ops.answer
				}
				add(ops.call+`,"path":"quorum"`, outcome, answer)
			}
			h, err := histories.ReadHistory(strings.NewReader(text.String()), histories.ReadOptions{})
			if err != nil {
				t.Fatal(err)
			}
			o := checker.Options{MaxStaleness: test.limit, Paths: test.only, Promise: test.ofAll}
			if test.promise != "" {
				o.Promises = map[string]checker.Level{"quorum": test.promise}
			}
			v, err := checker.Check(t.Context(), h, o)
			if err != nil {
				t.Fatalf("%s, %+v: %v", model, test, err)
			}
			for _, code := range []verdicts.Code{verdicts.CodePromiseUntested, verdicts.CodePathUntested} {
				if v.Answer() != test.want || v.Warns(code) != (code == test.code) {
					t.Errorf("%s, %+v: %s, with the warnings %q", model, test, v.Answer(), v.Warnings())
				}
			}
		}
	}
}
