package systems

import (
	"slices"
	"strings"
	"testing"
)

var testPaths = []Path{
	{Name: "get", Promise: "ordered-lag"}, {Name: "sync", Promise: "linearizable"},
	{Name: "watch", Promise: "ordered-lag", Across: "monotonic-reads"},
}

func TestParsePaths(t *testing.T) {
	tests := []struct {
		rule, list string
		want       []string
		err        string
	}{
		{"one", "sync", []string{"sync"}, ""},
		{"several come in the order of the table", "watch, get", []string{"get", "watch"}, ""},
		{"all", "all", []string{"get", "sync", "watch"}, ""},
		{"an unknown one is named", "get,quorum", nil, `"quorum"; expected get, sync, watch, `},
		{"none is an error", "", nil, `""`},
	}
	for _, test := range tests {
		t.Run(test.rule, func(t *testing.T) {
			paths, err := ParsePaths(test.list, testPaths)
			if test.err != "" {
				if err == nil || !strings.Contains(err.Error(), test.err) {
					t.Fatalf("got %v, want an error with %s", err, test.err)
				}
				return
			}
			var names []string
			for _, p := range paths {
				names = append(names, p.Name)
			}
			if err != nil || !slices.Equal(names, test.want) {
				t.Errorf("got %q, %v, want %q", names, err, test.want)
			}
		})
	}
}

func TestAPathMayPromiseLessAcrossSeveralKeys(t *testing.T) {
	one, two := Promises(testPaths, 1), Promises(testPaths, 2)
	if one["watch"] != "ordered-lag" || two["watch"] != "monotonic-reads" || one["sync"] != "linearizable" || two["sync"] != "linearizable" {
		t.Errorf("of one key %v, of two %v", one, two)
	}
}
