package main

import "testing"

func TestEveryExplainedMutantExists(t *testing.T) {
	t.Chdir("../../../..")
	_, all, err := readSources(foldersOfChecks...)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := readEntries(equivalentFiles, all); err != nil {
		t.Errorf("correct or remove these entries:\n%v", err)
	}
}
