package main

import "testing"

func TestEveryExplainedMutantExists(t *testing.T) {
	t.Chdir("../../../..")
	sources, err := readSources(roots)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := readEntries(equivalentFiles, mutantsOf(sources)); err != nil {
		t.Errorf("correct or remove these entries:\n%v", err)
	}
}
