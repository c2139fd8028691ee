package processes

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/tcp"
)

func TestWhenAChangeWasCommitted(t *testing.T) {
	p := protocol.Partition{Topic: "t", Index: 0}
	log := []protocol.Change{
		{Partition: p, Leader: 1, Epoch: 0, Order: 3},
		{Partition: p, Leader: 2, Epoch: 1, Order: 7},
	}
	note := func(at time.Duration, what string, leader, epoch int32) tcp.Entry {
		return tcp.Entry{Time: at, Node: "b1", What: what, Key: "t-0", Leader: leader, Epoch: epoch}
	}
	tests := []struct {
		rule  string
		trace []tcp.Entry
		want  string // when the changes were committed, or part of the error
	}{
		{"a change is dated by the first node that knows it is committed", []tcp.Entry{
			note(1, "appended", 1, 0), note(5, "applied", 1, 0), note(4, "committed", 1, 0),
			note(6, "appended", 2, 1), note(9, "committed", 2, 1),
		}, "4 9"},
		{"a change that no node knew to be committed is left out", []tcp.Entry{note(4, "committed", 1, 0), note(6, "appended", 2, 1)}, "4"},
		{"a node that knows a committed record also knows the earlier ones", []tcp.Entry{note(9, "applied", 2, 1)}, "9 9"},
		{"records that are only appended do not count", []tcp.Entry{
			note(4, "committed", 1, 0), note(5, "appended", 3, 1), note(5, "appended", 3, 2), note(9, "committed", 2, 1),
		}, "4 9"},
		{"a new active controller knows everything before its epoch", []tcp.Entry{
			note(1, "appended", 1, 0), {Time: 5, Node: "c2", What: "active", Epoch: 2, Version: 7}, note(9, "applied", 2, 1),
		}, "5 9"},
		{"a node has applied a change that is not in the log", []tcp.Entry{note(4, "applied", 1, 2)}, "not in the log"},
		{"a node knows another leader than the log", []tcp.Entry{note(4, "applied", 3, 1)}, "not in the log"},
		{"other traces are ignored", []tcp.Entry{note(1, "role", 9, 9), note(4, "committed", 2, 1)}, "4 4"},
	}
	for _, test := range tests {
		t.Run(test.rule, func(t *testing.T) {
			got, err := date(append([]protocol.Change(nil), log...), test.trace)
			if err != nil {
				if !strings.Contains(err.Error(), test.want) {
					t.Errorf("got %v", err)
				}
				return
			}
			var times []string
			for _, change := range got {
				times = append(times, fmt.Sprintf("%d", change.At))
			}
			if text := strings.Join(times, " "); text != test.want {
				t.Errorf("got %s, want %s", text, test.want)
			}
		})
	}
}

func TestDisksThatAreGoneAreNotTakenForEmptyLogs(t *testing.T) {
	r := Remains{Settings: Settings{System: "kraft", Controllers: 3}.WithDefaults(), Dir: t.TempDir()}
	trace := []tcp.Entry{{Time: 1, Node: "c2", What: "committed", Key: "t-0", Leader: 1}}
	if _, err := r.kraftTruth(trace); err == nil || !strings.HasPrefix(err.Error(), "the disks of c1, c2, c3 are gone") {
		t.Errorf("without disks: %v", err)
	}
	for _, id := range r.Settings.ControllerIDs() {
		must(t, os.MkdirAll(diskIn(r.nodeDir(id)), 0o777))
	}
	if _, err := r.kraftTruth(trace); err == nil || !strings.Contains(err.Error(), "not in the log that a majority holds") {
		t.Errorf("with empty disks: %v", err)
	}
}
