package main

import (
	"slices"
	"strings"
	"testing"
)

// These are a few cases of TestNoRemovalGivesASilentPass in package checker, as the command answers them.
func TestTheCommandGivesNoSilentPassWithoutAColumn(t *testing.T) {
	t.Parallel()
	rows := []string{
		"client,node,op,key,value,start_ms,end_ms",
		"1,a,put,x,1,0,10",
		"1,a,put,x,2,20,30",
		"2,b,get,x,2,40,50",
		"1,b,get,x,1,60,70",
		"2,b,get,x,2,80,90",
	}
	namedBy := map[string]string{"client": `"no-clients"`, "node": `"no-nodes"`}
	for _, flags := range []string{
		"--require sequential", "--require causal", "--require ordered-lag",
		"--require none --fail-on divergence", "--require none --max-staleness 5ms",
	} {
		args := strings.Fields("check - --json " + flags)
		if out, code := stalemate(t, strings.Join(rows, "\n")+"\n", args...); code != exitViolated {
			t.Fatalf("%s: exit code %d:\n%s", flags, code, out)
		}
		for at, column := range strings.Split(rows[0], ",") {
			rest := ""
			for _, row := range rows {
				rest += strings.Join(slices.Delete(strings.Split(row, ","), at, at+1), ",") + "\n"
			}
			out, code := stalemate(t, rest, args...)
			if warning := namedBy[column]; code == exitHolds && (warning == "" || !strings.Contains(out, warning)) {
				t.Errorf("%s passes without %s:\n%s", flags, column, out)
			}
		}
	}
}
