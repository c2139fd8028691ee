//go:build unix

package main

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// registerHistory is a history of one register of which every write is read at
// once, but for the stale-th, whose read returns the value before; 0 for none.
func registerHistory(writes, stale int) []histories.Event {
	var events []histories.Event
	add := func(e histories.Event) {
		e.Index, e.Time = len(events), int64(len(events))*1000
		events = append(events, e)
	}
	for i := 1; i <= writes; i++ {
		seen := i
		if i == stale {
			seen--
		}
		add(histories.Event{Type: histories.Invoke, F: "write", Value: histories.Int(int64(i))})
		add(histories.Event{Type: histories.OK, F: "write", Value: histories.Int(int64(i)), Node: "7", Version: histories.At(int64(i))})
		read := histories.Event{Process: histories.Process{Client: 1}, F: "read", Node: "n2", Path: "get"}
		read.Type = histories.Invoke
		add(read)
		read.Type, read.Value, read.Version = histories.OK, histories.Int(int64(seen)), histories.At(int64(seen))
		add(read)
	}
	return events
}

func asJSONL(t *testing.T, events []histories.Event) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := histories.WriteEvents(&b, events); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// packed compresses a text, or leaves it as it is.
func packed(t *testing.T, text []byte, how string) []byte {
	t.Helper()
	var b bytes.Buffer
	var w io.WriteCloser
	switch how {
	case "gzip":
		w = gzip.NewWriter(&b)
	case "zstd":
		z, err := zstd.NewWriter(&b)
		if err != nil {
			t.Fatal(err)
		}
		w = z
	default:
		return text
	}
	if _, err := w.Write(text); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func saved(t *testing.T, text []byte) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "input")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// namedPipe makes a named pipe that gives a text to who opens it, once.
func namedPipe(t *testing.T, text []byte) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(name, 0o600); err != nil {
		t.Fatal(err)
	}
	go func() {
		if w, err := os.OpenFile(name, os.O_WRONLY, 0); err == nil {
			_, _ = w.Write(text) // who reads may end early
			_ = w.Close()
		}
	}()
	return name
}

// ways are all ways for a text to come into a command whose arguments end with it.
var ways = map[string]func(t *testing.T, text []byte, args ...string) *exec.Cmd{
	"a file": func(t *testing.T, text []byte, args ...string) *exec.Cmd {
		return program(t, append(args, saved(t, text))...)
	},
	"a named pipe": func(t *testing.T, text []byte, args ...string) *exec.Cmd {
		return program(t, append(args, namedPipe(t, text))...)
	},
	"- from a pipe": func(t *testing.T, text []byte, args ...string) *exec.Cmd {
		c := program(t, append(args, "-")...)
		c.Stdin = bytes.NewReader(text) // os/exec makes a pipe of it
		return c
	},
	"- from a file": func(t *testing.T, text []byte, args ...string) *exec.Cmd {
		c := program(t, append(args, "-")...)
		file, err := os.Open(saved(t, text))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = file.Close() })
		c.Stdin = file
		return c
	},
	"/dev/stdin": func(t *testing.T, text []byte, args ...string) *exec.Cmd {
		c := program(t, append(args, "/dev/stdin")...)
		c.Stdin = bytes.NewReader(text)
		return c
	},
	"/dev/fd/3, as of <(…)": func(t *testing.T, text []byte, args ...string) *exec.Cmd {
		r, w, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = r.Close() })
		go func() {
			_, _ = w.Write(text)
			_ = w.Close()
		}()
		c := program(t, append(args, "/dev/fd/3")...)
		c.ExtraFiles = []*os.File{r}
		return c
	},
}

func TestAHistoryGetsOneVerdictHoweverItComes(t *testing.T) {
	t.Parallel()
	for name, history := range map[string]struct {
		events []histories.Event
		large  bool
		code   int
	}{
		"a violation at the start": {registerHistory(600, 2), true, exitViolated},
		"a violation at the end":   {registerHistory(600, 600), true, exitViolated},
		"a small violation":        {registerHistory(2, 2), false, exitViolated},
		"a linearizable one":       {registerHistory(600, 0), true, exitHolds},
		"a small linearizable one": {registerHistory(2, 0), false, exitHolds},
	} {
		t.Run(name, func(t *testing.T) {
			if !history.large || history.code == exitHolds {
				needs.Declare(t, needs.Long)
			}
			t.Parallel()
			text := asJSONL(t, history.events)
			if (len(text) > 2<<16) != history.large {
				t.Fatalf("the history has %d bytes", len(text))
			}
			want, said, code := outcome(t, ways["a file"](t, text, "check", "--json"))
			if code != history.code || want == "" {
				t.Fatalf("exit code %d, want %d\n%s%s", code, history.code, want, said)
			}
			same := func(how string, c *exec.Cmd) {
				t.Helper()
				if out, said, code := outcome(t, c); out != want || code != history.code || said != "" {
					t.Errorf("%s: exit code %d, want %d, and the verdict\n%s%s\nwant\n%s", how, code, history.code, out, said, want)
				}
			}
			for way, command := range ways {
				for _, how := range []string{"plain", "gzip", "zstd"} {
					same(way+", "+how, command(t, packed(t, text, how), "check", "--json"))
				}
			}
			for _, format := range []string{"jsonl", "edn", "json"} {
				converted, said, code := outcome(t, ways["- from a pipe"](t, text, "convert", "--to", format))
				if code != exitHolds {
					t.Fatalf("as %s: exit code %d: %s", format, code, said)
				}
				for _, way := range []string{"a file", "- from a pipe"} {
					same(way+" as "+format, ways[way](t, []byte(converted), "check", "--json"))
				}
			}
		})
	}
}

// What is no history goes through the same door.
func TestOtherInputsMayComeThroughPipesToo(t *testing.T) {
	t.Parallel()
	text := asJSONL(t, registerHistory(600, 2))
	verdict, _, _ := outcome(t, ways["a file"](t, text, "check", "--json"))
	logs := []byte("[2019-06-01 10:00:00,101] TRACE [Controller id=1 epoch=7] Changed partition a-0 from A to B with state LeaderAndIsr(leader=2, leaderEpoch=5, isr=List(2, 3), zkVersion=9) (state.change.logger)\n")
	systemsLog := []byte(`{"order":1,"value":1,"version":1}` + "\n" + `{"order":2,"value":2,"version":5}` + "\n")
	for way, command := range ways {
		t.Run(way, func(t *testing.T) {
			t.Parallel()
			if out, said, code := outcome(t, command(t, text, "report", "--format", "json", "-o", "-")); out != verdict || code != exitHolds {
				t.Errorf("report: exit code %d\n%s%s", code, out, said)
			}
			if out, said, code := outcome(t, command(t, []byte(verdict), "diff", saved(t, []byte(verdict)))); out != "the same\n" || code != exitHolds {
				t.Errorf("diff: exit code %d\n%s%s", code, out, said)
			}
			if out, said, code := outcome(t, command(t, packed(t, logs, "gzip"), "check")); !strings.Contains(out, "controller 1") || code != exitUndecided {
				t.Errorf("check of Kafka's logs: exit code %d\n%s%s", code, out, said)
			}
			history := saved(t, asJSONL(t, registerHistory(2, 0)))
			if out, said, code := outcome(t, command(t, systemsLog, "check", history, "--log")); !strings.Contains(out, "log-version") || code != exitViolated {
				t.Errorf("check --log: exit code %d\n%s%s", code, out, said)
			}
		})
	}
}

// A pipe that stays silent is waited for until the command is told to end.
func TestWaitingForAPipeEndsOnASignal(t *testing.T) {
	t.Parallel()
	for _, signal := range []os.Signal{syscall.SIGTERM, os.Interrupt} {
		for _, args := range []string{"check", "convert", "report", "diff x"} {
			name := filepath.Join(t.TempDir(), "pipe")
			if err := syscall.Mkfifo(name, 0o600); err != nil {
				t.Fatal(err)
			}
			if args == "diff x" {
				args = "diff " + name
			}
			c := program(t, append(strings.Fields(args), name)...)
			var said bytes.Buffer
			c.Stderr = &said
			if err := c.Start(); err != nil {
				t.Fatal(err)
			}
			silent, err := os.OpenFile(name, os.O_WRONLY, 0) // once the command has opened it
			if err != nil {
				t.Fatal(err)
			}
			if err := c.Process.Signal(signal); err != nil {
				t.Fatal(err)
			}
			late := time.AfterFunc(20*time.Second, func() { _ = c.Process.Kill() })
			_ = c.Wait()
			late.Stop()
			_ = silent.Close()
			if code := c.ProcessState.ExitCode(); code != exitUndecided || !strings.Contains(said.String(), "interrupted") {
				t.Errorf("%s, %v: exit code %d, want %d: %s", args, signal, code, exitUndecided, said.String())
			}
		}
	}
}

// largeEvents is a compressed history of writes whose values are some times 50 MB
// long.
func largeEvents(t *testing.T, writes, times int) []byte {
	t.Helper()
	// Compressed texts that follow each other are one, so that the large part
	// is compressed once.
	value := packed(t, bytes.Repeat([]byte("a"), 50<<20), "zstd")
	var b bytes.Buffer
	for i := range writes {
		b.Write(packed(t, fmt.Appendf(nil, `{"index":%d,"process":%d,"type":"invoke","f":"write","value":"%d`, i, i, i), "zstd"))
		b.Write(bytes.Repeat(value, times))
		b.Write(packed(t, []byte("\"}\n"), "zstd"))
	}
	return b.Bytes()
}

// limited runs a command with as much address space as is given in kilobytes.
func limited(t *testing.T, kilobytes int, c *exec.Cmd) *exec.Cmd {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("only Linux holds a process to a limit of its address space")
	}
	shell := exec.CommandContext(t.Context(), "sh", append([]string{"-c", fmt.Sprintf(`ulimit -v %d && exec "$0" "$@"`, kilobytes)}, c.Args...)...)
	shell.Dir = c.Dir
	return shell
}

// It runs alone, because the memory of other tests would count too.
func TestAnEventThatIsTooLargeIsRefusedAndTakesLittleMemory(t *testing.T) {
	file := saved(t, append(packed(t, []byte(`{"index":0,"process":7,"type":"invoke","f":"read"}`+"\n"), "zstd"), largeEvents(t, 1, 80)...))
	// Linux counts the peak memory of this process for its child too, so that is reset.
	debug.FreeOSMemory()
	_ = os.WriteFile("/proc/self/clear_refs", []byte("5"), 0) // other systems have no such file
	c := program(t, "check", file)
	_, said, code := outcome(t, c)
	if want := file + ":2: expected an event of at most 64 MB"; code != exitUsage || !strings.Contains(said, want) {
		t.Errorf("exit code %d, want %d and %q: %.300s", code, exitUsage, want, said)
	}
	if used := c.ProcessState.SysUsage().(*syscall.Rusage).Maxrss; runtime.GOOS == "linux" && used > 1<<20 { // kilobytes
		t.Errorf("%d MB of memory were taken", used>>10)
	}
}

// Go's runtime ends a crash with 2, which says undecided here.
func TestACrashIsNoAnswer(t *testing.T) {
	t.Parallel()
	c := program(t, "check", "-")
	stdin, err := c.StdinPipe()
	if err = cmp.Or(err, c.Start()); err != nil {
		t.Fatal(err)
	}
	// This is more than a pipe holds, so the program has begun to read.
	_, _ = stdin.Write(bytes.Repeat([]byte{'\n'}, 1<<17))
	_ = c.Process.Signal(syscall.SIGSEGV)
	_ = c.Wait()
	if status := c.ProcessState.Sys().(syscall.WaitStatus); status.Signal() != syscall.SIGABRT {
		t.Errorf("%v; want the program to abort", c.ProcessState)
	}
}
