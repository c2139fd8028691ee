package prepare_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
)

func TestKeysWithDeletesAreRegisters(t *testing.T) {
	lag := checker.Options{Promise: checker.OrderedLag}
	checktest.CheckScripts(t, []checktest.Case{
		// The samples lag-and-a-delete and lag-beside-delete.
		{"n1 write x 1; n2 read x nil; n1 write y 1; n1 delete y nil; final-reads; n1 read x 1; n1 read y nil; n2 read x 1; n2 read y nil", lag, "holds, model key-value, 1 stale"},
		{"a write y 1; a delete y nil; a write x 1; a write x 2; b read x 1", lag, "holds, model key-value, 1 stale"},
		// The samples skip-and-a-delete and skip-beside-delete.
		{"n1 write x 1; n1 write x 2; n1 write y 7; n2 read y 7; n2 read x 1; n1 delete z nil", lag, "violated, model key-value, fork"},
		{"a write z 1; a delete z nil; a write x 1; a write x 2; a write y 1; b read y 1; b read x 1", lag, "violated, fork"},
		// The sample final-beside-delete.
		{"a write y 0; a delete y nil; a write x 0; a write x 1; a write x 2; start-kill a; stop-kill a; final-reads; a read x 1; b read x 1", lag, "violated, stuck, 1 writes lost"},

		{"a write x 1; a delete x nil; a write y 1; b read y 1; b read x 1", lag, "violated, fork, says delete of x"},
		{"a write x 1; a delete x nil; b read x 1", lag, "holds, says though a delete had been acknowledged"},
		{"a write x 1; a delete x nil; final-reads; b read x 1", lag, "violated, stuck"},
		{"a write x 1; a delete x x; a read x nil", checker.Options{}, "holds"},
		{"a write x 1; a delete x nil; a cas x [nil 2]; b read x nil; b read x 1", lag, "holds"},
		{"a write x 1; a delete x nil", checker.Options{}, "nothing"},
		{"a write x 1; a delete x nil; b read x 1; final-reads; a read x nil; b read x nil", checker.Options{Promise: checker.Eventual}, "holds"},
		{`a append x "a"; final-reads; a read x "a"`, checker.Options{Promise: checker.Eventual}, "refused: eventual is not checked in a key-value history with appends"},
		{"a write x 1; a delete x nil; a read x 1", checker.Options{Promise: checker.Causal}, "violated, says deleted x"},
		{"0s a write x 1; 1s a delete x nil; 2s a write x 2; 2.1s b read x nil", checker.Options{Promise: checker.None, MaxStaleness: time.Second}, "holds"},
		{"0s a write x 1; 1s a delete x nil; 2s a write x 2; 4s b read x nil", checker.Options{Promise: checker.None, MaxStaleness: time.Second}, "violated"},
	})
}

func TestOneOrderSpansAllKeys(t *testing.T) {
	lag := checker.Options{Promise: checker.OrderedLag}
	checktest.CheckScripts(t, []checktest.Case{
		// The sample two-sets.
		{"n1 add x 1; n2 read x []; n1 add y 2; final-reads; n1 read x [1]; n1 read y [2]; n2 read x [1]; n2 read y [2]", lag, "holds"},
		{"a add x 1; a add y 2; b read y [2]; b read x []", lag, "violated, fork"},
		{"a add x 1; a add y 2; b read x 0; b read y 2; b read x 1", lag, "holds, model counter"},
		{"a add x 1; a add y 2; b read y 2; b read x 0", lag, "violated, fork"},
		{`a "add-and-get" 1 -> 1 key=x; a "add-and-get" 2 -> 2 key=y; b read y 2; b read x 0`, lag, "violated, fork"},
		{`a "add-and-get" 1 -> 1 key=x; a "add-and-get" 2 -> 2 key=y; b read y 0; b read x 0`, lag, "holds"},
		{`a append x "a"; a write y 1; b read y 1; b read x nil`, lag, "violated, fork"},
		{`a append x "a"; a write y 1; a delete y nil; b read y 1; b read x "a"`, lag, "holds"},
		// Both nil of x are older than the write of 1.
		{"a delete x nil; a write x 1; a write y 1; b read y 1; b read x nil", lag, "violated, fork"},
		// Only the second nil of x fits.
		{"a write x 1; a write y 1; a delete x nil; a write y 2; b read y 1; b read x nil", lag, "holds"},
		// An ambiguous read of z hides nothing about x and y.
		{"a write z 1; a delete z nil; b read z nil; a write x 1; a write y 1; b read y 1; b read x nil", lag, "violated, fork, says each of these must come before the next"},
		{"ordered-per-key p; a add x 1; a add y 2; b read y [2] path=p; b read x [] path=p", lag, "no fail"},
	})
}

func TestVersionsOfKeysWithDeletes(t *testing.T) {
	lag := checker.Options{Promise: checker.OrderedLag}
	checktest.CheckScripts(t, []checktest.Case{
		{"a write x 1 version=1; a delete x nil version=2; a write x 2 version=3; b read x 1 version=1; b read x nil version=0", lag, "holds, no warning versions-unused"},
		{"a write x 1 version=2; b write x 2 version=2; a delete y nil", lag, "violated, conflict"},
		// Each read returns the revision of the store.
		{"write x 1 version=1; delete y nil version=2; read x 1 version=2; read y nil version=2", checker.Options{}, "holds, warning versions-unused"},
		// The count starts again after a delete.
		{"write x 1 version=0; write x 2 version=1; delete x nil; write x 3 version=0; read x 3 version=0", checker.Options{}, "refused: expected no field version"},
		{"write x 1 version=0; delete x nil; write x 1 version=0; read x 1 version=0", checker.Options{}, "refused: expected no field version"},
		// An update that changes nothing keeps its version.
		{"write x 1 version=1; write x 1 version=1; delete x nil version=2; read x nil", checker.Options{}, "holds, no warning versions-unused"},
		{"write x 1 version=1; cas x [1 1] version=1; delete x nil; read x nil", checker.Options{}, "holds, no warning versions-unused"},
		{"write x 1 version=0; write x 2 version=1; delete x nil; write x 3 info; read x 3 version=0", checker.Options{}, "refused: expected no field version"},
	})
}

func TestWitnessKeepsTheNameOfADelete(t *testing.T) {
	v, err := checker.Check(t.Context(), checktest.Scripted(t, "a write x 1; a delete x nil; b read x 1"), checker.Options{})
	if err != nil {
		t.Fatal(err)
	}
	var functions []string
	for _, w := range v.Anomalies[0].Witness {
		functions = append(functions, w.F)
	}
	if got := strings.Join(functions, " "); got != "write delete read" {
		t.Errorf("the witness has the functions %q, want write, delete and read", got)
	}
}
