package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/text/inert"
)

// This file sets up stdout and stderr. Commands print names and values from files that anyone may
// have written, and control characters in them could manipulate the terminal. So all output goes
// through an inert.Writer, which escapes such characters.
//
// Formats for machines and the cursor movements of the progress display bypass the escaping with
// inert.Raw. Completion scripts bypass it too, because cobra writes them to the output that it had
// when it was set up.

// EscapeOutput makes root and all its subcommands write to stdout and stderr through an
// inert.Writer.
func EscapeOutput(root *cobra.Command, stdout, stderr io.Writer) {
	root.SetOut(inert.NewWriter(asStandardStream(stdout)))
	root.SetErr(inert.NewWriter(asStandardStream(stderr)))
}

// terminalDescriptor returns the file descriptor behind an output. ok is set only if it is a
// terminal.
func terminalDescriptor(w io.Writer) (fd int, ok bool) {
	f, ok := inert.Unwrap(w).(interface{ Fd() uintptr })
	if !ok {
		return 0, false
	}
	return int(f.Fd()), term.IsTerminal(int(f.Fd()))
}

// PrintJSON writes a value as indented JSON, for --json.
func PrintJSON(w io.Writer, v any) error {
	text, err := json.MarshalIndent(v, "", "  ")
	if err == nil {
		_, err = inert.Raw(w).Write(append(inert.JSON(text), '\n'))
	}
	return err
}

// SurviveClosedPipes keeps the process alive when the reader of its output exits, as in "stalemate
// run | head". Later output is dropped. Commands need this if they still have to heal faults or
// write files.
func SurviveClosedPipes() {
	// Use a handler instead of signal.Ignore, because child processes would inherit an ignored signal.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
}

// standardStream wraps stdout or stderr, and reports success for writes to a closed pipe. That only
// matters after SurviveClosedPipes: without it, the first such write ends the program with SIGPIPE.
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

// WritesFiles reports whether a command writes runs or reports and then ends by itself. Only such
// commands survive a closed pipe. A command such as watch would otherwise run forever.
func WritesFiles(c *cobra.Command) bool {
	return slices.Contains([]string{"run", "hunt", "check", "compare", "demo", "diff", "report"}, TopCommandName(c))
}

// TopCommandName returns the name of the top-level command that c belongs to: "run" for "run etcd".
func TopCommandName(c *cobra.Command) string {
	for c.HasParent() && c.Parent().HasParent() {
		c = c.Parent()
	}
	return c.Name()
}

// TextStyle returns the color setting and line width for an output. Only a terminal gets either.
func TextStyle(out io.Writer) reports.TextOptions {
	fd, ok := terminalDescriptor(out)
	if !ok {
		return reports.TextOptions{}
	}
	o := reports.TextOptions{Color: os.Getenv("NO_COLOR") == ""}
	if width, _, err := term.GetSize(fd); err == nil {
		o.Width = min(width, 100)
	}
	return o
}

// PrintMessage prints an error, a warning or a notice with the prefix "stalemate: ". On a terminal,
// it wraps long lines between words.
func PrintMessage(w io.Writer, text string) error {
	lines := strings.Split("stalemate: "+text, "\n")
	if o := TextStyle(w); o.Width > 0 {
		for i, line := range lines {
			if !strings.HasPrefix(line, " ") { // an indented line may be a command to copy
				lines[i] = strings.TrimSuffix(reports.Wrap(line, o), "\n")
			}
		}
	}
	_, err := fmt.Fprintln(w, strings.Join(lines, "\n"))
	return err
}
