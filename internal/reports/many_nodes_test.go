package reports

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestATableOfManyNodesHasTheWorst(t *testing.T) {
	v := &verdicts.Verdict{}
	for n := range mostNodes + 7 {
		v.Nodes = append(v.Nodes, verdicts.Share{Name: fmt.Sprint("n", n), Reads: 100, StaleReads: n})
	}
	if text := NodeTable(v, &v.PathResult).String(); !strings.Contains(text, "n56 ") || strings.Contains(text, "n6 ") || !strings.Contains(text, "7 more") {
		t.Errorf("want the worst nodes and the number of the others in\n%s", text)
	}
}
