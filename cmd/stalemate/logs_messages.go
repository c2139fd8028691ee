package main

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/reading/messagelog"
	"github.com/stalemate-io/stalemate/internal/reading/serverlog"
	"github.com/stalemate-io/stalemate/runs"
)

// messageEvent is the sending of a message, or its late delivery.
type messageEvent struct {
	*messagelog.Message
	at         time.Duration
	isDelivery bool
}

// maxPromptDelivery is the time after which the line of its sending is too far away to explain what a message causes.
const maxPromptDelivery = 100 * time.Millisecond

// readMessageEvents returns those of a run in the order of time. Its errors are those of messagelog.Read.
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

// precedesLine reports whether the event is printed before a line of a log. That has whole milliseconds, within
// which a delivery more likely came before it, and a sending after it.
func (e messageEvent) precedesLine(logged time.Duration) bool {
	at := e.at.Round(time.Millisecond)
	return at < logged || (at == logged && e.isDelivery)
}

// line returns the event as a line of the node at which it happened, and the other node.
func (e messageEvent) line() (l serverlog.Line, peer string) {
	at := e.at.Round(time.Millisecond)
	if e.isDelivery {
		text := fmt.Sprintf("← %s %s (sent at %.3f s): %s", e.From, e.Service(), e.Sent.Round(time.Millisecond).Seconds(), e.Content())
		return serverlog.Line{At: at, Node: e.To, Text: text}, e.From
	}
	text := fmt.Sprintf("→ %s %s (%s): %s", e.To, e.Service(), e.Journey(), e.Content())
	return serverlog.Line{At: at, Node: e.From, Text: text}, e.To
}
