// Command gotest runs go test with its usual output, and keeps a list of the tests that were
// skipped, which go test shows only among all others.
//
//	gotest FILE go test ARGUMENTS...   adds the skipped tests to the file
//	gotest FILE                        prints them, by reason
package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
)

func main() {
	err := run(os.Args[1:])
	if failed, ok := errors.AsType[*exec.ExitError](err); ok {
		os.Exit(failed.ExitCode())
	} else if err != nil {
		fmt.Fprintln(os.Stderr, "gotest:", err)
		os.Exit(2)
	}
}

func run(args []string) error {
	if len(args) == 0 || len(args) == 2 {
		return errors.New("expected a file, and then go test with its arguments or nothing")
	}
	list, err := os.OpenFile(args[0], os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o666)
	if err != nil {
		return err
	}
	defer list.Close()
	if len(args) == 1 {
		return summarize(os.Stdout, list)
	}
	test := exec.Command(args[1], slices.Insert(args[2:], 1, "-json")...)
	test.Stderr = os.Stderr
	events, err := test.StdoutPipe()
	if err != nil {
		return err
	}
	if err := test.Start(); err != nil {
		return err
	}
	err = follow(events, os.Stdout, list)
	return cmp.Or(test.Wait(), err)
}

// event is a line of go test -json.
type event struct{ Action, Package, Test, Output string }

// progress matches the lines that only go test -v prints about tests that did not fail.
var progress = regexp.MustCompile(`^(=== (RUN|PAUSE|CONT|NAME) |\s*--- (PASS|SKIP): |PASS\n)`)

// follow prints the output of each package when it ends, without that of the tests that passed
// or were skipped. The latter are written to skipped, one a line.
func follow(events io.Reader, out, skipped io.Writer) (failed error) {
	said := map[string][]event{} // by package
	for lines := bufio.NewReader(events); ; {
		line, err := lines.ReadBytes('\n')
		var e event
		switch {
		case len(line) == 0:
			for _, name := range slices.Sorted(maps.Keys(said)) { // go test was killed
				show(out, said[name])
			}
			if err == io.EOF {
				return failed
			}
			return err
		case json.Unmarshal(line, &e) != nil:
			fmt.Fprintf(out, "%s", line)
		case e.Action == "build-output":
			fmt.Fprint(out, e.Output)
		case e.Action == "output" && !progress.MatchString(e.Output):
			said[e.Package] = append(said[e.Package], e)
		case e.Action != "pass" && e.Action != "skip" && e.Action != "fail":
		case e.Test == "":
			all := said[e.Package]
			if e.Action == "fail" {
				show(out, all)
			} else {
				show(out, all[max(0, len(all)-1):])
			}
			delete(said, e.Package)
		case e.Action != "fail":
			its := func(o event) bool { return o.Test == e.Test }
			if e.Action == "skip" {
				_, err := fmt.Fprintf(skipped, "%s\t%s.%s\n", reason(said[e.Package], its), path.Base(e.Package), e.Test)
				failed = cmp.Or(failed, err)
			}
			said[e.Package] = slices.DeleteFunc(said[e.Package], its)
		}
	}
}

func show(out io.Writer, events []event) {
	var text strings.Builder // one write, since several of these programs share the output
	for _, e := range events {
		text.WriteString(e.Output)
	}
	fmt.Fprint(out, &text)
}

// logged matches the first line of a test's message.
var logged = regexp.MustCompile(`^\s+\S+\.go:\d+: (.+)`)

// reason returns the last message of a test.
func reason(events []event, its func(event) bool) string {
	for _, e := range slices.Backward(events) {
		if m := logged.FindStringSubmatch(e.Output); m != nil && its(e) {
			return strings.Join(strings.Fields(m[1]), " ")
		}
	}
	return "no reason given"
}

// summarize prints each reason with its tests. Subtests are listed by their test.
func summarize(out io.Writer, list io.Reader) error {
	text, err := io.ReadAll(list)
	if err != nil {
		return err
	}
	tests := map[string][]string{}
	for line := range strings.Lines(string(text)) {
		why, test, _ := strings.Cut(strings.TrimSpace(line), "\t")
		if parent, _, ok := strings.Cut(test, "/"); ok {
			test = parent + "/…"
		}
		tests[why] = append(tests[why], test)
	}
	fmt.Fprintf(out, "\nSkipped tests: %d\n", strings.Count(string(text), "\n"))
	for _, why := range slices.Sorted(maps.Keys(tests)) {
		slices.Sort(tests[why])
		fmt.Fprintf(out, "  %s\n    %s\n", why, strings.Join(slices.Compact(tests[why]), " "))
	}
	return nil
}
