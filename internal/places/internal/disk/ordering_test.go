//go:build linux && (amd64 || arm64)

package disk

import (
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

func zeros(n int) string { return strings.Repeat("\x00", n) }

func TestAChangeOfSizeKeepsTheNamesBeforeIt(t *testing.T) {
	for steps, want := range map[string]string{
		"open=wal size=0":            "new",
		"open=wal size=2":            "new",
		"open=wal size=99":           "new",
		"open=wal allocate":          "new",
		"open=wal punch":             "new",
		"open=wal remove=wal size=0": "new",
		"size=2":                     "ne",
		"reopen=empty":               "",
		"open=wal size=4":            "old",
		"open=wal write=more":        "old",
		"open=fresh size=99":         "old",
		"open=fresh allocate":        "old",
	} {
		b := newBench(t)
		b.run("write=old sync open=wal write=data sync open=tmp write=new sync rename=tmp " + steps)
		report := b.report(systems.PowerCut{Names: true})
		if b.read("f") != want {
			t.Errorf("%s: the file has %q, want %q: %s", steps, b.read("f"), want, report)
		}
	}
}

func TestAPowerLossLeavesTheSizeThatWasSet(t *testing.T) {
	for steps, want := range map[string]string{
		"pages=2 sync pwrite=y size=0 size=8192":        zeros(2 * pageSize),
		"pages=2 sync pwrite=y size=1 size=8192":        "x" + zeros(2*pageSize-1),
		"pages=2 sync pwrite=y reopen=empty allocate":   zeros(100),
		"write=ab sync write=cd size=3":                 "ab" + zeros(1),
		"write=ab sync pwrite=y size=4 write=cdef":      "ab" + zeros(2),
		"write=ab sync pages=2 size=9000 pages=1":       "ab" + zeros(8998),
		"write=ab sync write=cd size=4":                 "ab",
		"write=ab sync write=cd size=9 sync write=efgh": "abcd" + zeros(5),
	} {
		t.Run(steps, func(t *testing.T) {
			b := newBench(t)
			b.run(steps)
			b.cut("f", want)
		})
	}
}

func TestAFileThatReplacesOtherContentIsWrittenBack(t *testing.T) {
	const rewritten = "write=old sync reopen=empty write=new "
	for _, c := range []struct {
		steps        string
		age          time.Duration
		want, report string
	}{
		{steps: "write=old sync open=g write=new rename=g", want: "new", report: "replace f 3"},
		{steps: rewritten + "close open=g sync", want: "new", report: "replace f 3"},
		{steps: rewritten + "close reopen=append write=er", want: "new", report: "dropped f 2; replace f 3"},
		{steps: rewritten + "close", age: maxNameAge + time.Second, want: "new", report: "replace f 3"},
		// The journal may have been committed just before the close, and a file that is still open is not written.
		{steps: rewritten + "close", report: "dropped f 3; ext4 f 3"},
		{steps: rewritten + "open=g sync", report: "dropped f 3; ext4 f 3"},
		{steps: "write=old sync size=0 reopen threadwrite=new open=g sync", report: "dropped f 3; ext4 f 3"},
		{steps: "write=new reopen close open=g sync", report: "dropped f 3"},
	} {
		b := newBench(t)
		b.run(c.steps)
		b.age(c.age)
		if report := b.report(systems.PowerCut{}); b.read("f") != c.want || report != c.report {
			t.Errorf("%+v: the file has %q: %s", c, b.read("f"), report)
		}
	}
}
