//go:build linux

package main

import (
	"bytes"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// crowd returns a history in which 40 updates are pending at once, and a last operation that no
// order of them explains.
func crowd(update func(n int) string, last string) []byte {
	var b bytes.Buffer
	for _, kind := range []string{"invoke", "ok"} {
		for n := range 40 {
			fmt.Fprintf(&b, "{:process %d :type :%s %s}\n", n, kind, update(n))
		}
	}
	fmt.Fprintf(&b, "{:process 0 :type :invoke %s nil}\n{:process 0 :type :ok %[1]s 1000}\n", last)
	return b.Bytes()
}

func TestTheProcessKeepsToItsMemory(t *testing.T) {
	needs.Declare(t, needs.Long)
	const limit, own = 32, 16 // MB; the second is for the program and the history
	enqueue := func(n int) string { return fmt.Sprintf(":f :enqueue :value %d", n) }
	appends := func(n int) string { return fmt.Sprintf(`:f :append :value "%d"`, n) }
	anonymous := regexp.MustCompile(`RssAnon:\s*(\d+) kB`)
	for _, c := range []struct {
		model, engine string
		history       []byte
	}{
		{"queue", "windowed", crowd(enqueue, ":f :dequeue :value")},
		{"stack", "porcupine", crowd(enqueue, ":f :dequeue :value")},
		{"ack-queue", "windowed", crowd(enqueue, ":f :dequeue :value")},
		{"key-value", "windowed", crowd(appends, ":f :read :value")},
	} {
		t.Run(c.model, func(t *testing.T) {
			var out bytes.Buffer
			p := program(t, "check", saved(t, c.history), "--json", "--model", c.model, "--engine", c.engine, "--memory", strconv.Itoa(limit))
			p.Stdout, p.Stderr = &out, &out
			if err := p.Start(); err != nil {
				t.Fatal(err)
			}
			// The peak that wait reports would include this process's own peak.
			most := 0
			for ; ; time.Sleep(2 * time.Millisecond) {
				status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.Process.Pid))
				found := anonymous.FindSubmatch(status)
				if found == nil {
					break // it has ended
				}
				kilobytes, _ := strconv.Atoi(string(found[1]))
				most = max(most, kilobytes>>10)
			}
			_ = p.Wait()
			if p.ProcessState.ExitCode() != exitUndecided || !strings.Contains(out.String(), "MB of memory") || most > limit+own {
				t.Fatalf("%v with %d MB: %.300s", p.ProcessState, most, &out)
			}
			if most == 0 {
				t.Skip("/proc does not show the memory of a process")
			}
		})
	}
}
