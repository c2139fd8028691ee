//go:build unix

package main

import (
	"bufio"
	"fmt"
)

// failoverStore is five registers whose leader changes again and again. Each old leader serves stale reads for a while.
type failoverStore struct {
	// every is the number of operations in a term, and overlap how many of them the old leader outlasts its takeover.
	every, overlap int
	// unrecorded leaves out all events about leaders.
	unrecorded bool
	// polled records the partitions, and after every second operation each node that says that it leads, without
	// epochs.
	polled bool
}

func (s failoverStore) write(out *bufio.Writer, of sample) error {
	random := of.newRandom()
	var values, oldValues [5]int
	for i := range of.Size {
		now := int64(i) * 100e6
		term := i / s.every
		if i%s.every == 0 {
			oldValues = values
		}
		if !s.unrecorded {
			s.writeRoles(out, now, term, i%s.every)
		}
		key := random.IntN(len(values))
		node := term % 3
		function := "read"
		value := values[key]
		switch {
		case random.IntN(2) == 0 || oldValues[key] == 0:
			function = "write"
			value = i + 1
			values[key] = value
		case i%s.every < s.overlap && random.IntN(3) == 0:
			node = (term - 1) % 3
			value = oldValues[key]
		}
		for delay, kind := range []string{"invoke", "ok"} {
			fmt.Fprintf(out, `{"time":%d,"process":%d,"type":"%s","f":"%s","key":"k%d","value":%d,"node":"n%d"}`+"\n",
				now+int64(delay), i%7, kind, function, key, value, node)
		}
	}
	return nil
}

// writeRoles writes the events that come before the nth operation of a term.
func (s failoverStore) writeRoles(out *bufio.Writer, now int64, term, n int) {
	event := func(applies bool, process, function string, ofTerm int, more string) {
		if applies && ofTerm >= 0 {
			fmt.Fprintf(out, `{"time":%d,"process":"%s","type":"info","f":"%s","node":"n%d"%s}`+"\n", now, process, function, ofTerm%3, more)
		}
	}
	if !s.polled {
		event(n == 0, "cluster", "leads", term, fmt.Sprint(`,"epoch":`, term+1))
		event(n == s.overlap, "cluster", "resigns", term-1, "")
		return
	}
	event(n == 0, "nemesis", "start-isolate", term-1, "")
	event(n%2 == 0, "cluster", "leads", term, "")
	event(n%2 == 0 && n <= s.overlap, "cluster", "leads", term-1, "")
	event(n == s.overlap, "nemesis", "stop-isolate", term-1, "")
}
