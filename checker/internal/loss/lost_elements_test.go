package loss_test

import (
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
)

func TestLostElementsNameTheirNodeAndFault(t *testing.T) {
	const (
		kept  = "a add 1; "
		lost  = "a add 2; a add 3; a read [1 2 3]; "
		later = "a read [1]; start-pause a; stop-pause a; final-reads; a read [1]; b read [1]"
		count = "violated, 2 writes lost, says a acknowledged 2 of the lost writes, "
	)
	o := checker.Options{Model: checker.Set}
	checktest.CheckScripts(t, []checktest.Case{
		{kept + "start-isolate a; " + lost + "stop-isolate a; " + later, o, count + "says during the fault isolate a"},
		{kept + lost + "start-kill a; stop-kill a; " + later, o, count + "says before the fault kill a"},
		{kept + lost + "start-kill b; stop-kill b; " + later, o, count + "no says 11 ms; "},
	})
}
