package objects_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A client sees the value change three times, from 2 on, and the writes change it only twice from
// there. Only a search shows that. If the key is too long for the search of one key, the search of all
// keys finds it.
func TestALongKeyWithRepeatedValuesIsSearched(t *testing.T) {
	needs.Declare(t, needs.Slow)
	script := func(before int, versions bool) string {
		var b strings.Builder
		for n := range before + 4 {
			value := 10 + n
			if n >= before {
				value = 1 + (n-before)%2
			}
			fmt.Fprint(&b, "write ", value, " key=1")
			if versions {
				fmt.Fprint(&b, " version=", n+1)
			}
			b.WriteString("; ")
		}
		return b.String() + "1: read 2 key=1; 1: read 1 key=1; 1: read 2 key=1; 1: read 1 key=1"
	}
	long, o := script(order.MaxCalls, false), checker.Options{Promise: checker.OrderedLag}
	checktest.CheckScripts(t, []checktest.Case{
		{script(0, false), o, "violated"},
		{script(0, true), o, "violated"},
		{long, o, "violated, conflict, no monotonic-reads holds"},
		{script(order.MaxCalls, true), o, "violated, conflict, no monotonic-reads holds"},
		{long + "; 3: read 7 key=1", checker.Options{Promise: checker.OrderedLag, Allowed: []checker.Kind{verdicts.KindPhantom}}, "violated, conflict"},
	})
}

// Without versions nothing shows which write of a value a read saw, but each of them may be too old.
func TestStaleReadsOfValuesThatRepeat(t *testing.T) {
	o := checker.Options{Promise: checker.OrderedLag}
	checktest.CheckScripts(t, []checktest.Case{
		{"write 1; write 2; write 1; write 2; 1: read 1", o, "holds, 1 stale"},
		{"write 1; write 1; write 2 info; 2: read 2; 1: read 1", o, "holds, 1 stale"},
		{"write 1; write 1; write 2 info; 1: read 1; 2: read 1", o, "holds, no stale"},
		{"write 1; write 2; write 1; write 2; final-reads; 1: read 1", o, "violated, stuck"},
		{"write 1; write 2; write 1; write 2; 1: read 1; final-reads; 1: read 2", o, "holds, no stuck"},
	})
}
