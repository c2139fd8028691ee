package main

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestOnlyFailuresAreShownAndSkipsAreListed(t *testing.T) {
	var events, out, skipped, summary strings.Builder
	for _, e := range []event{
		{"build-output", "", "", "c.go:1: undefined: x\n"},
		{"output", "m/a", "TestQuiet", "=== RUN   TestQuiet\n"},
		{"output", "m/a", "TestQuiet", "    a_test.go:3: a log\n"},
		{"output", "m/b", "TestWrong", "    b_test.go:5: got 1\n"},
		{"output", "m/a", "TestQuiet", "--- PASS: TestQuiet (0.00s)\n"},
		{"pass", "m/a", "TestQuiet", ""},
		{"output", "m/a", "TestServer/x", "    a_test.go:8: a log\n"},
		{"output", "m/a", "TestServer/x", "    a_test.go:9: no server: get it\n"},
		{"output", "m/a", "TestServer/x", "--- SKIP: TestServer/x (0.00s)\n"},
		{"skip", "m/a", "TestServer/x", ""},
		{"output", "m/b", "TestWrong", "--- FAIL: TestWrong (0.00s)\n"},
		{"fail", "m/b", "TestWrong", ""},
		{"output", "m/a", "", "PASS\n"},
		{"output", "m/a", "", "ok  \tm/a\t0.1s\n"},
		{"pass", "m/a", "", ""},
		{"output", "m/b", "TestHangs", "panic: test timed out\n"},
		{"output", "m/b", "", "FAIL\tm/b\t9s\n"},
		{"fail", "m/b", "", ""},
	} {
		if err := json.NewEncoder(&events).Encode(e); err != nil {
			t.Fatal(err)
		}
	}
	if err := follow(strings.NewReader(events.String()+"not JSON"), &out, &skipped); err != nil {
		t.Fatal(err)
	}
	want := "c.go:1: undefined: x\nok  \tm/a\t0.1s\n    b_test.go:5: got 1\n--- FAIL: TestWrong (0.00s)\npanic: test timed out\nFAIL\tm/b\t9s\nnot JSON"
	if out.String() != want {
		t.Errorf("printed:\n%s\nwant:\n%s", &out, want)
	}
	want = "\nSkipped tests: 1\n  no server: get it\n    a.TestServer/…\n"
	if err := summarize(&summary, strings.NewReader(skipped.String())); err != nil || summary.String() != want {
		t.Errorf("the summary is %q, %v; want %q", &summary, err, want)
	}
}
