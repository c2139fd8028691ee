package runcheck

import (
	"bytes"
	"reflect"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
)

func TestWhatAPowerLossDidReachesTheWarnings(t *testing.T) {
	log := histories.FileCount{Files: 3, Bytes: 1 << 40, Names: []string{"log"}}
	for _, c := range []struct {
		fault  string
		loss   histories.DiskLoss
		passed bool
		want   string
	}{
		{"power-loss-node", histories.DiskLoss{Dropped: log}, true, ""},
		{"power-loss-node", histories.DiskLoss{Spared: []histories.Spared{{Reason: histories.SparedMmap, FileCount: log}}}, true, "log and 2 more on n1 (written through mmap)"},
		{"power-loss-node", histories.DiskLoss{Spared: []histories.Spared{{Reason: "newer"}}}, true, "files on n1 (newer)"},
		{"power-loss-node", histories.DiskLoss{Dropped: log, Ext4Keeps: log}, true, ""},
		{"power-loss-node", histories.DiskLoss{Dropped: log, Ext4Keeps: log}, false, "auto_da_alloc"},
		{"power-loss-node", histories.DiskLoss{Dropped: log, LeftEmpty: log}, true, ""},
		{"power-loss-node", histories.DiskLoss{Dropped: log, LeftEmpty: log}, false, "left log and 2 more on n1 empty"},
		{"torn-power-loss-node", histories.DiskLoss{Dropped: log}, true, "none was long enough to tear"},
		{"torn-power-loss-node", histories.DiskLoss{Dropped: log, Torn: log}, true, ""},
	} {
		c.loss.Node = "n1"
		var text bytes.Buffer
		var events []histories.Event
		note := func(e histories.Event) {
			e.Index = len(events)
			events = append(events, e)
		}
		f := histories.Fault{Name: c.fault, Targets: []string{"n1"}, What: "it is off"}
		_ = f.Begin(note, nil)
		f.Disks = []histories.DiskLoss{c.loss}
		_ = f.End(note, nil)
		if err := histories.WriteEvents(&text, events); err != nil {
			t.Fatal(err)
		}
		h, err := histories.ReadHistory(&text, histories.ReadOptions{})
		if err != nil {
			t.Fatal(err)
		}
		tested := checker.NewTested(h, checker.Model{})
		if got := tested.Faults[0].Disks; !reflect.DeepEqual(got, f.Disks) {
			t.Errorf("the verdict has %+v, want %+v", got, f.Disks)
		}
		if got := strings.Join(histories.Texts(diskWarnings(tested, c.passed)), "\n"); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
