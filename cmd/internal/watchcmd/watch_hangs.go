package watchcmd

import (
	"errors"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/notify"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/text/prometheus"
)

// defaultPageAfter is how long a node may be behind or hang before an alarm is raised.
const defaultPageAfter = 45 * time.Second

// hangAlarms reports the nodes that leave a request unanswered while they answer others, for every kind of watch.
type hangAlarms struct {
	gate            *inflight.Gate
	pageAfter       time.Duration
	system, cluster string
	// nameOf returns what a message calls a node of the gate.
	nameOf func(node string) string
	// metricsWriter returns a writer with the prefix and the label of this watch's other metrics.
	metricsWriter func(io.Writer) *prometheus.Writer

	// open maps the name of each node with an open alarm to the alarm's latest text. ever also has the alarms that have ended.
	open, ever map[string]string
	// suspected are the hangs that have not lasted long enough for an alarm.
	suspected []string
}

// addToStep adds the hangs to what a watch shows after a round.
func (h *hangAlarms) addToStep(current *step) {
	wasOpen := h.open
	h.update()
	for _, node := range slices.Sorted(maps.Keys(h.open)) {
		if wasOpen[node] == "" {
			current.lines = append(current.lines, "ALARM: "+h.open[node])
			current.notices = append(current.notices, h.notice(notify.Alarm, node, h.open[node]))
		}
	}
	for _, node := range slices.Sorted(maps.Keys(wasOpen)) {
		if h.open[node] == "" {
			text := "the request that hung on " + node + " has ended"
			current.lines = append(current.lines, text)
			current.notices = append(current.notices, h.notice(notify.Resolved, node, text))
		}
	}
	if h.suspected != nil {
		current.ready = false
		current.isPending = true
	}
	// Another goroutine writes the metrics, so it gets values that do not change.
	others := *current
	hung := xslices.ValuesByKey(h.open)
	current.metrics = func(to io.Writer) error { return errors.Join(others.metrics(to), h.writeMetric(to, len(hung))) }
	current.screen = func(lasted time.Duration) string {
		return strings.Join(slices.Concat([]string{others.screen(lasted)}, hung), "\n  ")
	}
}

func (h *hangAlarms) update() {
	h.open = map[string]string{}
	h.suspected = nil
	for _, hang := range h.gate.Hangs() {
		name := h.nameOf(hang.Node)
		if hang.For >= h.pageAfter {
			h.open[name] = hang.Describe(name)
		} else {
			h.suspected = append(h.suspected, hang.Describe(name))
		}
	}
	if h.ever == nil {
		h.ever = map[string]string{}
	}
	maps.Copy(h.ever, h.open)
}

func (h *hangAlarms) notice(event notify.Event, node, text string) notify.Notice {
	key := "hung-" + strings.ReplaceAll(node, " ", "-")
	return notify.Notice{Event: event, Key: key, System: h.system, Cluster: h.cluster, Text: text, Time: time.Now()}
}

func (h *hangAlarms) writeMetric(to io.Writer, count int) error {
	out := h.metricsWriter(to)
	out.Begin("hung_nodes", "gauge", "Nodes that have left a request unanswered for too long, while they answered others.").Put(float64(count))
	return out.Flush()
}

// verdict returns the hangs that have raised an alarm, and those that had not lasted long enough when the watch ended.
func (h *hangAlarms) verdict() (wrong, open []string) {
	for _, node := range slices.Sorted(maps.Keys(h.ever)) {
		text := h.ever[node]
		if h.open[node] == "" {
			text += " (this was over when the watch ended)"
		}
		wrong = append(wrong, text)
	}
	return wrong, h.suspected
}
