package main

import (
	"strings"
	"testing"
)

func TestTheCorrectionsFileIsValid(t *testing.T) {
	if _, err := parseCorrections(correctionsText); err != nil {
		t.Error(err)
	}
}

func TestIncompleteCorrectionsAreRefused(t *testing.T) {
	releaseLine := "release: " + releases[0].name + "\n"
	for text, want := range map[string]string{
		releaseLine + "case: a\nchange: b\n":              ":1: the entry has no reason",
		releaseLine + "case: a\nchange: b\nreason:\n":     ":1: the entry has no reason",
		releaseLine + "change: b\nreason: c\n":            ":1: the entry has no case",
		"# note\n" + releaseLine + "case: a\nreason: c\n": ":2: the entry has no change",
		"release: v9\ncase: a\nchange: b\nreason: c\n":    ":1: expected a release",
		releaseLine + releaseLine:                         ":2: the entry already has a release",
		releaseLine + "because: c\n":                      ":2: expected release:",
	} {
		if _, err := parseCorrections(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestCorrectionsExplainOnlyTheirOwnChanges(t *testing.T) {
	corrections, err := parseCorrections("release: " + releases[1].name + `
case: check logs/*
change: lost field a
change: exit code 0 became 1
reason: The old result was wrong.
`)
	if err != nil {
		t.Fatal(err)
	}
	lostField := change{"check logs/x --fail-on divergence", "lost field a"}
	newCode := change{"check logs/y", "exit code 0 became 1"}
	for _, test := range []struct {
		name         string
		release      release
		changes      []change
		isComplete   bool
		wantProblems int
		wantText     string
	}{
		{"its release", releases[1], []change{lostField, newCode}, true, 0, "2 changes have a reason"},
		{"an earlier release", releases[2], []change{newCode}, true, 0, "1 changes have a reason"},
		{"a later release", releases[0], []change{newCode}, true, 1, "check logs/y: exit code 0 became 1"},
		{"another commit", releaseNamed("HEAD"), []change{newCode}, true, 1, "since HEAD: check logs/y"},
		{"another case", releases[1], []change{{"check other/x", "lost field a"}}, false, 1, "check other/x: lost field a"},
		{"another field", releases[1], []change{{"check logs/x", "lost field a.b"}}, false, 1, "lost field a.b"},
		{"an unused line", releases[1], []change{lostField}, true, 1, `corrections.txt:4: "exit code 0 became 1" matches no change`},
		{"an unused entry", releases[1], nil, true, 3, `corrections.txt:2: "check logs/*" matches no change`},
		{"an unused entry in a sample", releases[1], nil, false, 0, ""},
	} {
		var out strings.Builder
		c := comparison{release: test.release, changes: test.changes}
		problems := c.printReport(&out, corrections, test.isComplete)
		if problems != test.wantProblems || !strings.Contains(out.String(), test.wantText) {
			t.Errorf("%s: got %d problems, want %d and %q in:\n%s", test.name, problems, test.wantProblems, test.wantText, &out)
		}
	}
}
