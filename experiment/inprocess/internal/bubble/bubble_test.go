package bubble

import (
	"flag"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual"
)

func TestWorkersGetTheFlagsAsTheyWereGiven(t *testing.T) {
	known := flag.NewFlagSet("", flag.ContinueOnError)
	known.Func("mode", "", func(string) error { return nil })
	known.Bool("fast", false, "")
	known.Bool("test.short", false, "")
	known.String("test.run", "", "")
	got := workerArguments(known, strings.Fields("-test.run X -mode a -fast --mode=-b -test.short -- -rest"))
	if want := "-mode=a -fast=true -mode=-b -test.short=true -- -rest"; strings.Join(got, " ") != want {
		t.Errorf("expected %s, found %s", want, got)
	}
}

func TestGoroutinesOfEachGoAreRead(t *testing.T) {
	for _, header := range []string{
		`goroutine 7 [sync.Mutex.Lock, synctest bubble 1 labels:{"stalemate.node": "n1", "stalemate.start": "3"}]:`,
		`goroutine 7 [sync.Mutex.Lock, 2 minutes, synctest bubble 1] {stalemate.node: n1, stalemate.start: 3}:`,
		`goroutine 7 gp=0x1 m=nil [sync.Mutex.Lock, synctest bubble 1] {own: "[x]", stalemate.node: "n1", stalemate.start: 3}:`,
	} {
		g := parseGoroutine(header + "\nexample.com/store.Put(0x1)\n\t/src/node.go:17 +0x45\n")
		if waitOf(g) != onMutex || !g.inBubble || g.start != (virtual.IncarnationID{Node: "n1", Number: 3}) || len(g.frames) != 1 {
			t.Errorf("%s: %#v", header, g)
		}
	}
}
