package isolation

import (
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
)

func TestATableKeepsItsNumbersWhenItGrows(t *testing.T) {
	var numbers table
	numbers.reset(0)
	for round := range 2 {
		for n := range 100 {
			if got := numbers.number(histories.Datum(7 * n)); got != n {
				t.Fatalf("round %d: element %d has the number %d", round, n, got)
			}
		}
	}
	if got := numbers.look(1); got != -1 {
		t.Errorf("an element that is not there has the number %d", got)
	}
}
