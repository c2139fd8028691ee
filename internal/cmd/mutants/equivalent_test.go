package main

import "testing"

func TestEveryListedMutantExists(t *testing.T) {
	t.Chdir("../../..")
	known, err := readEquivalents("internal/cmd/mutants/equivalent.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range defaults {
		source, err := readSource(file)
		if err != nil {
			t.Fatal(err)
		}
		for i := range source.mutants {
			known.met[source.mutants[i].name()] = true
		}
	}
	for name, line := range known.lines {
		if !known.met[name] {
			t.Errorf("equivalent.txt:%d: no such mutant: %s", line, name)
		}
	}
}
