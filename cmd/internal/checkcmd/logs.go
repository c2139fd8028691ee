package checkcmd

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/reading/serverlog"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/inert"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
)

// This file implements "stalemate logs". During a run, stalemate merges the output of all nodes
// into one log (package serverlog), with times counted from the start of the load. This command
// filters and prints that log. logs_messages.go adds the messages between nodes.

type logsFlags struct {
	from, to, grep string
	nodes          []string
	all, messages  bool
}

func NewLogs() *cobra.Command {
	var f logsFlags
	c := &cobra.Command{
		Use:   "logs RUN",
		Short: "Print the logs of all nodes, merged on the run's clock",
		Long: `logs prints what the nodes of a run logged, in the order in which it arrived.
Each line begins with its node and its time in seconds. These are the times that
reports use: 0 is when the load began, so the nodes start at negative times.

Two kinds of repeats are folded: the lines that stalemate's own polling and
reconnecting cause, and the frames of a stack trace that the node has printed
before. --all prints them too, and --grep searches them.

--messages adds what the nodes sent each other, which a replay in go test records.
Each message is printed when it was sent, with what became of it. One that was
held or took over 0.1 s is printed again when it was delivered. --node chooses
the messages from and to a node.`,
		Example: `  stalemate logs store/latest --from 9.5s --to 10s
  stalemate logs store/latest --node zk2 --grep 'WARN|ERROR'
  stalemate logs store/latest --messages --grep 'held|dropped'`,
		Args: cli.ExpectArguments(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			return cli.ExitOnError(cli.ExitUsage, f.printLogs(c, args[0]))
		},
	}
	c.Flags().StringVar(&f.from, "from", "", "first `time` to print, such as 9.8 or 9.8s (default: the start of the nodes)")
	c.Flags().StringVar(&f.to, "to", "", "last `time` to print (default: the end)")
	c.Flags().StringSliceVar(&f.nodes, "node", nil, "print only the lines of these `nodes`, separated by commas")
	c.Flags().StringVar(&f.grep, "grep", "", "print only the lines that match this regular `expression`")
	c.Flags().BoolVar(&f.all, "all", false, "also print repeated probes and stack traces")
	c.Flags().BoolVar(&f.messages, "messages", false, "also print the messages between nodes")
	return c
}

// parseRunTime parses the value of --from or --to. It accepts times as reports print them, such as
// "9.8 s", and takes a bare number as seconds. It returns fallback if text is empty.
func parseRunTime(flag, text string, fallback time.Duration) (time.Duration, error) {
	if text == "" {
		return fallback, nil
	}
	compact := strings.ReplaceAll(text, " ", "")
	if _, err := strconv.ParseFloat(compact, 64); err == nil {
		compact += "s"
	}
	at, err := time.ParseDuration(compact)
	if err != nil {
		return 0, fmt.Errorf("--%s %s: expected a time since the load began, such as 9.8s", flag, text)
	}
	return at, nil
}

// printLogs prints the selected lines of the run in dir.
func (f *logsFlags) printLogs(c *cobra.Command, dir string) error {
	from, badFrom := parseRunTime("from", f.from, math.MinInt64)
	to, badTo := parseRunTime("to", f.to, math.MaxInt64)
	if err := errors.Join(badFrom, badTo); err != nil {
		return err
	}
	if from > to {
		return fmt.Errorf("--from %s is after --to %s", f.from, f.to)
	}
	pattern, err := regexp.Compile(f.grep)
	if err != nil {
		return fmt.Errorf("--grep: %w", err)
	}
	run, err := runs.Open(dir)
	if err != nil {
		return err
	}
	// If the file of messages is damaged, print what could be read, and return the error at the
	// end.
	var messages []messageEvent
	var messagesErr error
	if f.messages {
		messages, messagesErr = readMessageEvents(run, dir)
	}
	if errors.Is(messagesErr, fs.ErrNotExist) {
		return fmt.Errorf("%s has no messages: only plays of package inprocess with the seeded runtime record them, and the trials of a hunt do not", dir)
	}
	if f.messages && messagesErr == nil && len(messages) == 0 {
		fmt.Fprintln(c.ErrOrStderr(), "the nodes sent each other no messages")
	}
	out := bufio.NewWriter(c.OutOrStdout())
	// nodes has every node that occurs in the log, to detect a misspelt --node.
	nodes := map[string]bool{}
	// Folding means leaving out repeated probes and stack traces.
	folds := !f.all && f.grep == ""
	var printed, folded int
	var first, last time.Duration // the times of the first and the last line, printed or not
	// show prints a line if it passes the filters, and returns false if the output has failed. For
	// a message, peer is the node at its other end. For a log line, it is the line's own node.
	show := func(l serverlog.Line, peer string, fold serverlog.Fold) bool {
		if len(nodes) == 0 { // this is the first line
			first = l.At
		}
		last = l.At
		nodes[l.Node] = true
		nodes[peer] = true
		matchesNode := len(f.nodes) == 0 || slices.Contains(f.nodes, l.Node) || slices.Contains(f.nodes, peer)
		matchesTime := from <= l.At && l.At <= to
		if !matchesNode || !matchesTime || !pattern.MatchString(l.Text) {
			return true
		}
		if folds && fold != serverlog.Unfolded {
			folded++
			return true
		}
		printed++
		_, failed := fmt.Fprintf(out, "%8.3f %s  %s\n", l.At.Seconds(), inert.Text(l.Node), inert.Text(strings.ReplaceAll(l.Text, "\t", "    ")))
		return failed == nil
	}
	showMessagesBefore := func(at time.Duration) {
		for ; len(messages) > 0 && messages[0].precedesLine(at); messages = messages[1:] {
			line, peer := messages[0].line()
			show(line, peer, serverlog.Unfolded) // out.Flush reports a write error later
		}
	}
	err = serverlog.In(os.DirFS(run.Dir), dir).EachWithFold(func(l serverlog.Line, fold serverlog.Fold) bool {
		showMessagesBefore(l.At)
		return show(l, l.Node, fold)
	})
	if errors.Is(err, fs.ErrNotExist) {
		if !f.messages {
			return explainMissingLog(run, dir)
		}
		err = nil // there are still the messages to print
	}
	showMessagesBefore(math.MaxInt64)
	if err := errors.Join(err, messagesErr, out.Flush()); err != nil {
		return err
	}
	for _, node := range f.nodes {
		if !nodes[node] {
			return fmt.Errorf("--node %s: it logged nothing; expected %s", node, systems.Either(slices.Sorted(maps.Keys(nodes))))
		}
	}
	switch {
	case folded == 1:
		fmt.Fprintln(c.ErrOrStderr(), "folded 1 line of a repeated probe or stack trace; --all prints it")
	case folded > 1:
		fmt.Fprintf(c.ErrOrStderr(), "folded %d lines of repeated probes and stack traces; --all prints them\n", folded)
	case printed == 0:
		fmt.Fprintf(c.ErrOrStderr(), "no line matches; the logs go from %s to %s\n", timetext.Timestamp(first), timetext.Timestamp(last))
	}
	return nil
}

// explainMissingLog returns an error that says why a run has no merged log, and where to look
// instead.
func explainMissingLog(run *runs.Run, dir string) error {
	switch began := run.Info.HistoryBegan; {
	case run.Info.Deployment == string(systems.Simulator):
		return fmt.Errorf("%s: simulated nodes write no logs; use --on local", dir)
	case !began.IsZero():
		return fmt.Errorf("%s: its nodes printed nothing on this machine; in their own logs, 0 s is %s", dir, began.Format("2006-01-02 15:04:05.000 MST"))
	}
	return fmt.Errorf("%s has no %s; see the logs in %s", dir, runs.ServersFile, run.Path(runs.NodesDir))
}
