package checkcmd

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/reading/messagelog"
	"github.com/stalemate-io/stalemate/internal/reading/serverlog"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
)

// This file implements "logs --messages", which interleaves the messages between nodes with the
// nodes' log lines. Only in-process tests (package inprocess) record their messages.

// messageEvent is the sending of a message, or its late delivery.
type messageEvent struct {
	*messagelog.Message
	at         time.Duration
	isDelivery bool
}

// maxPromptDelivery is the longest delay for which a message is printed only once, when it is sent.
// A slower message is printed again on delivery, so that it appears next to the log lines that it
// causes.
const maxPromptDelivery = 100 * time.Millisecond

// readMessageEvents returns the message events of a run, sorted by time. A message that a fault
// held back always gets an event for its delivery. The error comes from messagelog.Read, and may
// accompany a partial result.
func readMessageEvents(run *runs.Run, dir string) (events []messageEvent, err error) {
	all, err := messagelog.Read(os.DirFS(run.Dir), dir)
	for i := range all {
		m := &all[i]
		events = append(events, messageEvent{m, m.Sent, false})
		if m.Fate == messagelog.Delivered && (m.HeldBy != "" || m.Ended-m.Sent > maxPromptDelivery) {
			events = append(events, messageEvent{m, m.Ended, true})
		}
	}
	slices.SortStableFunc(events, func(a, b messageEvent) int { return cmp.Compare(a.at, b.at) })
	return events, err
}

// precedesLine reports whether the event is printed before a log line with the given time. Log
// lines have only millisecond precision. Within one millisecond, a delivery more likely came before
// the line, and a send after it.
func (e messageEvent) precedesLine(logged time.Duration) bool {
	at := e.at.Round(time.Millisecond)
	return at < logged || (at == logged && e.isDelivery)
}

// line formats the event as a log line of the node where it happened: the sender, or for a delivery
// the receiver. peer is the node at the other end.
func (e messageEvent) line() (l serverlog.Line, peer string) {
	at := e.at.Round(time.Millisecond)
	if e.isDelivery {
		text := fmt.Sprintf("← %s %s (sent at %s): %s", e.From, e.Service(), timetext.Timestamp(e.Sent.Round(time.Millisecond)), e.Content())
		return serverlog.Line{At: at, Node: e.To, Text: text}, e.From
	}
	text := fmt.Sprintf("→ %s %s (%s): %s", e.To, e.Service(), e.Journey(), e.Content())
	return serverlog.Line{At: at, Node: e.From, Text: text}, e.To
}
