package main

import (
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/stalemate-io/stalemate/internal/inert"
)

// Commands print names and values from files that anyone may have written. So all that they write
// to their outputs is escaped. The exceptions use inert.Raw: formats for machines, and the cursor
// movements of progress. Cobra writes completion scripts to the output that it had when it was set up.

// escapeOutput gives a command and all below it their outputs.
func escapeOutput(root *cobra.Command, stdout, stderr io.Writer) {
	root.SetOut(inert.NewWriter(asStandardStream(stdout)))
	root.SetErr(inert.NewWriter(asStandardStream(stderr)))
}

// terminalDescriptor returns the file descriptor of an output, if it is a terminal.
func terminalDescriptor(w io.Writer) (fd int, ok bool) {
	f, ok := inert.Unwrap(w).(interface{ Fd() uintptr })
	if !ok {
		return 0, false
	}
	return int(f.Fd()), term.IsTerminal(int(f.Fd()))
}

// printJSON writes a value as indented JSON, for --json.
func printJSON(w io.Writer, v any) error {
	text, err := json.MarshalIndent(v, "", "  ")
	if err == nil {
		_, err = inert.Raw(w).Write(append(inert.JSON(text), '\n'))
	}
	return err
}

// surviveClosedPipes keeps a command from ending when the reader of its output goes away, as head does. What it prints
// after that is dropped. It is for commands that have faults to heal or files to write.
func surviveClosedPipes() {
	// Processes would inherit an ignored signal, but not a handler.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
}

// standardStream is an output whose reader may go away. Without surviveClosedPipes, the first write after that ends the
// program.
type standardStream struct{ file *os.File }

func asStandardStream(w io.Writer) io.Writer {
	if file, ok := w.(*os.File); ok {
		return standardStream{file}
	}
	return w
}

func (s standardStream) Fd() uintptr { return s.file.Fd() }

func (s standardStream) Write(text []byte) (int, error) {
	n, err := s.file.Write(text)
	if errors.Is(err, syscall.EPIPE) {
		return len(text), nil
	}
	return n, err
}

// writesFiles reports whether a command writes runs or reports, and then ends by itself.
func writesFiles(c *cobra.Command) bool {
	for c.HasParent() && c.Parent().HasParent() {
		c = c.Parent()
	}
	return slices.Contains([]string{"run", "hunt", "check", "compare", "demo", "diff", "report"}, c.Name())
}
