package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// What Kafka does to messages, which is a table of its own: settings of clients by failures of
// brokers.

var generations = []string{"kafka-zk", "kafka-kraft"}

// producers are the flags of a row, with what Kafka's documentation says of them.
var producers = []struct{ flags, documented string }{
	{"--acks 0", "no guarantee that the server has received the message"},
	{"--acks 1", "lost if the leader fails before the followers have copied it"},
	{"--acks all --enable-idempotence false", "not lost while an in-sync replica is alive; tries again, which may write it twice or out of order"},
	{"--acks all", "not lost while an in-sync replica is alive; written once, in order"},
	{"--acks all --min-insync-replicas 2", "the same, and never acknowledged by one replica alone"},
	{"--acks all --min-insync-replicas 2 --isolation-level read_uncommitted", "the same; also gives messages of aborted transactions"},
	{"--acks all --min-insync-replicas 2 --unclean-leader-election-enable true", "may lose data"},
}

// failures are the columns, with how long a run has to be for one of them.
var failures = []struct{ name, length string }{
	{"broker-cut", "15s"}, {"broker-behind", "25s"}, {"broker-kill", "15s"}, {"broker-pause", "15s"},
}

// harms are what is counted, by kinds of anomalies.
var harms = []struct {
	name  string
	kinds []verdicts.Kind
}{
	{"lost", []verdicts.Kind{"lost-write", "partial-write"}},
	{"twice", []verdicts.Kind{"duplicate"}},
	{"out of order", []verdicts.Kind{"int-nonmonotonic-send"}}, // among messages that were sent at once: other messages only follow lost ones
	{"replaced", []verdicts.Kind{"inconsistent-offsets"}},
	{"uncommitted", []verdicts.Kind{"aborted-read", "precommitted-read", "read-cycle"}},
	{"polled again or passed over", []verdicts.Kind{"poll-skip", "int-poll-skip", "nonmonotonic-poll", "int-nonmonotonic-poll"}},
	{"unreadable", []verdicts.Kind{"unseen"}},
	{"unknown", []verdicts.Kind{"unsent"}},
}

// messagesTable tells of each cell in how many of its runs something went wrong. A generation
// without any runs has no table.
func messagesTable(done tallies) string {
	var b strings.Builder
	for _, g := range generations {
		if !sentMessages(done, g) {
			continue
		}
		fmt.Fprintf(&b, "\n| %s |", g)
		for _, f := range failures {
			fmt.Fprintf(&b, " `%s` |", f.name)
		}
		b.WriteString(" documented |\n|---|" + strings.Repeat("---|", len(failures)+1) + "\n")
		for _, s := range producers {
			fmt.Fprintf(&b, "| `%s` |", s.flags)
			for _, f := range failures {
				fmt.Fprintf(&b, " %s |", describeHarms(done.forTrial(messagesTrial(g, s.flags, f.name, f.length))))
			}
			fmt.Fprintf(&b, " %s |\n", s.documented)
		}
	}
	return b.String()
}

// sentMessages reports whether any cell of a generation has a run.
func sentMessages(done tallies, generation string) bool {
	return slices.ContainsFunc(messagesTrials(), func(t trial) bool {
		return strings.HasPrefix(t.what, generation+" ") && len(done.forTrial(t).Seeds) > 0
	})
}

// describeHarms tells what happened to messages in runs.
func describeHarms(runs tally) string {
	var parts []string
	for _, h := range harms {
		if harm, ok := runs.Harms[h.name]; ok {
			parts = append(parts, fmt.Sprintf("%s %d/%d", h.name, harm.Runs, len(runs.Seeds)))
		}
	}
	switch {
	case len(runs.Seeds) == 0:
		return notRun
	case parts == nil:
		return fmt.Sprintf("nothing in %d", len(runs.Seeds))
	}
	return strings.Join(parts, ", ")
}

func messagesTrial(generation, flags, fault, length string) trial {
	return trial{generation + " --workload log " + flags, fault, length, "kafka"}
}

// messagesTrials lists all that is run for the table.
func messagesTrials() (all []trial) {
	for _, f := range failures {
		for _, s := range producers {
			for _, g := range generations {
				all = append(all, messagesTrial(g, s.flags, f.name, f.length))
			}
		}
	}
	return all
}
