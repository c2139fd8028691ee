package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestImportsHaveToPointDown(t *testing.T) {
	files := map[string]string{}
	for name, imports := range map[string]string{
		"checker/a.go":                 "histories checker/internal/level internal/text/shared internal/text/mine",
		"checker/a_test.go":            "experiment",
		"histories/a_windows.go":       "checker internal/text/shared",
		"checker/internal/loss/a.go":   "checker/internal/objects",
		"internal/thirteenth/a.go":     "",
		"experiment/internal/run/a.go": "places/local places",
		"nemesis/a.go":                 "systems workloads",
		"novel/a.go":                   "",
		"places/a.go":                  "systems systems/etcd places/docker",
	} {
		files[name] = "package p\n"
		for pkg := range strings.FieldsSeq(imports) {
			files[name] += fmt.Sprintf("import %q\n", modulePath+pkg)
		}
	}
	want := []string{
		"checker/internal/loss/a.go: it imports checker/internal/objects, which is not below checker/internal/loss/...",
		"histories/a_windows.go: it imports checker, which is not below histories/...",
		"internal/thirteenth/a.go: its package is in no layer",
		"nemesis/a.go: it imports workloads, which is not below nemesis",
		"novel/a.go: its package is in no layer",
		"places/a.go: it imports systems/etcd, which is not below places/...",
		"internal/text/mine: only checker uses it; move it to checker/internal",
		"experiment/internal/run: it must not depend on places/docker: experiment/internal/run imports places imports places/docker",
	}
	if got, err := layeringProblems(module(t, files)); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}
