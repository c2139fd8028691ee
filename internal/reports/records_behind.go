package reports

import (
	"fmt"
	"strings"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// RecordsBehind says how far each node was behind the metadata log at worst. It is empty if none is known to have been.
func RecordsBehind(v *verdicts.Verdict) string {
	var nodes []string
	maxBehind := map[string]int64{}
	for _, r := range v.RecordsBehind {
		if r.Max > 0 {
			nodes = append(nodes, r.Node)
			maxBehind[r.Node] = max(maxBehind[r.Node], r.Max)
		}
	}
	nodes = unique(nodes)
	for i, node := range nodes {
		nodes[i] = fmt.Sprint(node, " by ", maxBehind[node])
	}
	return prefixed("the metadata log, in records: ", strings.Join(nodes, ", "))
}
