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
		"checker/a.go":                 "histories checker/internal/b internal/shared internal/mine",
		"checker/a_test.go":            "experiment",
		"histories/a_windows.go":       "checker internal/shared",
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
		"histories/a_windows.go: it imports checker, which is not below histories/...",
		"nemesis/a.go: it imports workloads, which is not below nemesis",
		"novel/a.go: its package is in no layer",
		"places/a.go: it imports systems/etcd, which is not below places/...",
		"internal/mine: only checker uses it; move it to checker/internal",
		"experiment/internal/run: it must not depend on places/docker: experiment/internal/run imports places imports places/docker",
	}
	if got, err := layeringProblems(module(t, files)); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}
