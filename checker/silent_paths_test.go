package checker

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/histories"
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
			promise  Level
			ofAll    Level
			limit    time.Duration
			only     []string
			want     Answer
			code     Code
		}{
			{outcomes: nine + "info", promise: Linearizable, want: Undecided, code: CodePromiseUntested},
			{outcomes: nine + "info", ofAll: Linearizable, want: Undecided, code: CodePromiseUntested},
			{outcomes: nine + "info", limit: time.Second, want: Undecided, code: CodePromiseUntested},
			{outcomes: nine, promise: Linearizable, want: Holds, code: CodePathUntested},
			{outcomes: nine + "info", promise: None, want: Holds, code: CodePathUntested},
			{outcomes: nine + "fail", want: Holds, code: CodePathUntested},
			{outcomes: "fail ok fail", promise: Linearizable, want: Holds},
			{outcomes: "", promise: Linearizable, want: Holds},
			{outcomes: "fail", promise: Linearizable, only: []string{"get"}, want: Holds},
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
			o := Options{MaxStaleness: test.limit, Paths: test.only, Promise: test.ofAll}
			if test.promise != "" {
				o.Promises = map[string]Level{"quorum": test.promise}
			}
			v, err := Check(h, o)
			if err != nil {
				t.Fatalf("%s, %+v: %v", model, test, err)
			}
			for _, code := range []Code{CodePromiseUntested, CodePathUntested} {
				if v.Answer() != test.want || v.Warns(code) != (code == test.code) {
					t.Errorf("%s, %+v: %s, with the warnings %q", model, test, v.Answer(), v.Warnings)
				}
			}
		}
	}
}
