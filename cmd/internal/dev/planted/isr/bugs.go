package main

import (
	"fmt"
	"log"
	"os"
	"time"
)

var bugs = []string{
	"hw-truncate", // a restarted follower cuts its log to the high watermark (before KIP-101)
	"unclean",     // a broker outside the ISR is elected
	"no-repush",   // a restarted controller assumes that its last decision was delivered

	"old-push",      // a broker obeys a push that arrives after later ones
	"old-proposal",  // the controller accepts an ISR that rests on old metadata
	"early-shrink",  // a leader commits with a smaller ISR before the controller has agreed
	"early-read",    // a new leader reads before its high watermark has reached its own epoch
	"early-join",    // a follower joins the ISR before it has reached the leader's epoch
	"skipped-epoch", // a follower keeps entries of an epoch that its leader never saw
}

var planted = os.Getenv("BUG")

// bug reports whether the bug is on. Call it only where the faulty line changes what the server does.
func bug(name string) bool {
	if planted != name {
		return false
	}
	trace("BUG BIT %s", name)
	return true
}

// harm notes a broken invariant. The server carries on.
func harm(format string, args ...any) { trace("BUG HARM "+format, args...) }

// trace writes to the file ISR_TRACE if that is set, so that a hunt cannot take hints from the log.
func trace(format string, args ...any) {
	line := fmt.Sprintf(format, args...)
	file, err := os.OpenFile(os.Getenv("ISR_TRACE"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		log.Print(line)
		return
	}
	defer file.Close()
	fmt.Fprintln(file, time.Now().UTC().Format("15:04:05.000"), os.Args[2], line)
}
