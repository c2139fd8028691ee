package scenarios

import (
	"fmt"
	"strings"

	"github.com/clipperhouse/displaywidth"

	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// lanes draws a space-time diagram: each node has a column, and time increases from top to
// bottom. Its times are those of the history, and so of the proofs.
type lanes struct {
	stage stage
	from  int // index of the next entry of the trace
	nodes []node.ID
	heads bool
	// failed has the pushes that were drawn as failed. Their further attempts are left out.
	failed map[pushID]bool
}

type pushID struct {
	from, to node.ID
	number   uint64
}

const laneWidth = 11

func newLanes(s stage, nodes []node.ID) (lanes, error) {
	trace, err := s.trace()
	return lanes{stage: s, from: len(trace), nodes: nodes, failed: map[pushID]bool{}}, err
}

// flush draws what was traced since the last call.
func (l *lanes) flush(out *strings.Builder) error {
	trace, err := l.stage.trace()
	if err != nil {
		return err
	}
	for ; l.from < len(trace); l.from++ {
		e := &trace[l.from]
		cell := l.cell(e)
		if cell == "" {
			continue
		}
		if !l.heads {
			l.heads = true
			l.row(out, "", func(id node.ID) string { return string(id) })
		}
		l.row(out, fmt.Sprintf("%.3fs", e.At.Seconds()), func(id node.ID) string {
			if id == e.Node {
				return cell
			}
			return ""
		})
	}
	return nil
}

func (l *lanes) row(out *strings.Builder, head string, cell func(node.ID) string) {
	var b strings.Builder
	fmt.Fprintf(&b, "%9s  ", head)
	for _, id := range l.nodes {
		c := cell(id)
		b.WriteString(c)
		if c == "" {
			b.WriteString("·")
			c = "."
		}
		b.WriteString(strings.Repeat(" ", max(1, laneWidth-displaywidth.String(c))))
	}
	out.WriteString(strings.TrimRight(b.String(), " ") + "\n")
}

// cell returns the text for an entry of the trace, or "" for entries that are not shown.
func (l *lanes) cell(e *sim.Entry) string {
	t := &e.Trace
	state := func() string {
		if t.Leader == protocol.Deleted {
			return t.Key + " gone"
		}
		return t.Key + "=" + leadership.Text(t.Leader, t.Epoch)
	}
	switch e.Kind {
	case sim.Crashed:
		return "CRASHES"
	case sim.Booted:
		return "starts"
	case sim.Paused:
		return "PAUSED"
	case sim.Resumed:
		return "resumes"
	case sim.Noted:
	default:
		return ""
	}
	switch t.What {
	case "store-write", "store-delete":
		return "W " + state()
	case "store-refused":
		return "W REJECTED"
	case "elected", "active":
		return fmt.Sprintf("ACTIVE e%d", t.Epoch)
	case "resigned":
		return "resigns"
	case "push-applied":
		if t.Why == "UpdateMetadata" {
			return state()
		}
	case "push-unanswered", "push-dropped":
		id := pushID{e.Node, t.Peer, t.ID}
		if strings.HasPrefix(t.Why, "UpdateMetadata") && !l.failed[id] {
			l.failed[id] = true
			return "MISSES " + string(t.Peer)
		}
	case "push-refused":
		if strings.HasPrefix(t.Why, "UpdateMetadata") {
			return "rejects " + string(t.Peer)
		}
	case "appended":
		return "A " + state()
	case "committed":
		return "C " + state()
	case "applied":
		return state()
	case "fenced":
		return "fences " + string(t.Peer)
	}
	return ""
}

// wrap writes a text in lines of fewer than 80 columns.
func wrap(out *strings.Builder, indent, text string) {
	for line := range strings.Lines(reports.Wrap(text, reports.TextOptions{Width: 79 - len(indent)})) {
		out.WriteString(indent + line)
	}
}
