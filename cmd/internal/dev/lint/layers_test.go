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
		"checker/a.go":                    "internal/histories checker/internal/catalog internal/text/shared",
		"checker/a_test.go":               "experiment",
		"internal/histories/a_windows.go": "checker internal/text/shared",
		"checker/internal/loss/a.go":      "checker/internal/objects",
		"internal/thirteenth/a.go":        "",
		"internal/experiment/run/a.go":    "internal/places/local internal/places",
		"nemesis/a.go":                    "internal/systems workloads",
		"novel/a.go":                      "",
		"internal/places/a.go":            "internal/systems internal/systems/etcd internal/places/docker",
	} {
		files[name] = "package p\n"
		for pkg := range strings.FieldsSeq(imports) {
			files[name] += fmt.Sprintf("import %q\n", modulePath+pkg)
		}
	}
	want := []string{
		"checker/internal/loss/a.go: it imports checker/internal/objects, which is not below checker/internal/loss/...",
		"internal/histories/a_windows.go: it imports checker, which is not below internal/histories",
		"internal/places/a.go: it imports internal/systems/etcd, which is not below internal/places/...",
		"internal/thirteenth/a.go: its package is in no layer",
		"nemesis/a.go: it imports workloads, which is not below nemesis",
		"novel/a.go: its package is in no layer",
		"internal/experiment/run: it must not depend on internal/places/docker: internal/experiment/run imports internal/places imports internal/places/docker",
	}
	if got, err := layeringProblems(module(t, files)); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}
