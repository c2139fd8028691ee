package main

import (
	"fmt"
	"log"
	"os"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/cmd/internal/dev/planted"
)

// bug is the one bug that is switched on, if any.
var bug = planted.Bug(os.Getenv("BUG"))

var (
	self      string   // this node's name
	traceFile *os.File // $ZOO_TRACE, shared by all nodes; a hunt deletes the logs of trials that pass
)

// setUpBugs refuses an unknown bug, and opens the trace.
func setUpBugs(name string) {
	self = name
	if bugs := slices.Concat(planted.Given, planted.Known, planted.HeldOut); bug != planted.None && !slices.Contains(bugs, bug) {
		log.Fatalf("unknown BUG %q; there are %v", bug, bugs)
	}
	if path := os.Getenv("ZOO_TRACE"); path != "" {
		var err error
		traceFile, err = os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
		must(err)
	}
}

// note logs an event, and copies it to the trace.
func note(format string, args ...any) {
	line := fmt.Sprintf(format, args...)
	log.Print(line)
	if traceFile != nil {
		fmt.Fprintf(traceFile, "%.3f %s %s\n", float64(time.Now().UnixMilli())/1000, self, line)
	}
}

// bit says that the faulty line changed what the server did, in a way that can matter.
func bit(format string, args ...any) { note("BUG BIT "+format, args...) }

// harm says that this node saw one of Raft's invariants broken. The node goes on,
// so that a finding comes from what clients see and not from an assertion.
func harm(format string, args ...any) { note("BUG HARM "+format, args...) }

// must ends the process after an error.
func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
