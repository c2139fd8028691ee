package watchcmd

import (
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/text/prometheus"
)

// defaultPageAfter is how long a node may be behind or hang before an alarm is raised.
const defaultPageAfter = 45 * time.Second

// hangFinder finds the nodes that leave a request unanswered while they answer others, for every kind of watch.
type hangFinder struct {
	gate      *inflight.Gate
	pageAfter time.Duration
	// nameOf returns what a message calls a node of the gate.
	nameOf func(node string) string

	// confirmed maps the name of each node that has hung for long enough to the latest text. ever also has the hangs that have ended.
	confirmed, ever map[string]string
	// suspected are the hangs that have not lasted long enough for an alarm.
	suspected []string
}

// update is called after each round.
func (h *hangFinder) update() {
	h.confirmed = map[string]string{}
	h.suspected = nil
	for _, hang := range h.gate.Hangs() {
		name := h.nameOf(hang.Node)
		if hang.For >= h.pageAfter {
			h.confirmed[name] = hang.Describe(name)
		} else {
			h.suspected = append(h.suspected, hang.Describe(name))
		}
	}
	if h.ever == nil {
		h.ever = map[string]string{}
	}
	maps.Copy(h.ever, h.confirmed)
}

// delay makes a watch wait at its end for the hangs that may still be confirmed.
func (h *hangFinder) delay(current *step) {
	if h.suspected != nil {
		current.ready = false
		current.isPending = true
	}
}

// present returns a cause for each node that hangs now.
func (h *hangFinder) present() []kafkameta.Cause { return h.causesOf(h.confirmed) }

// sinceStart also has the hangs that have ended.
func (h *hangFinder) sinceStart() []kafkameta.Cause { return h.causesOf(h.ever) }

func (h *hangFinder) causesOf(texts map[string]string) (causes []kafkameta.Cause) {
	for _, node := range slices.Sorted(maps.Keys(texts)) {
		text := texts[node]
		if h.confirmed[node] == "" {
			text += " (this was over when the watch ended)"
		}
		causes = append(causes, kafkameta.Cause{Text: text, Nodes: []string{node}, Roots: []kafkameta.Symptom{{Kind: hungRequest, Node: node}}, IsHazard: true})
	}
	return causes
}

func writeHungNodes(out *prometheus.Writer, count int) error {
	out.Begin("hung_nodes", "gauge", "Nodes that have left a request unanswered for too long, while they answered others.").Put(float64(count))
	return out.Flush()
}
