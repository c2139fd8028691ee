package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestCheckSaysWhichPromiseOfAQueueBroke has a queue that lost one message and gave another twice.
func TestCheckSaysWhichPromiseOfAQueueBroke(t *testing.T) {
	t.Parallel()
	const history = `{:process 0 :type :invoke :f :enqueue :value 1}
{:process 0 :type :ok :f :enqueue :value 1}
{:process 0 :type :invoke :f :enqueue :value 2}
{:process 0 :type :ok :f :enqueue :value 2}
{:process 1 :type :invoke :f :dequeue}
{:process 1 :type :ok :f :dequeue :value 2}
{:process 1 :type :invoke :f :drain}
{:process 1 :type :ok :f :drain :value [2]}
`
	for require, want := range map[string]string{
		"at-least-once": "FAIL: an acknowledged message was lost (enqueue 1, event 0). Store a message before acknowledging it, and delete it only after a consumer has confirmed it. " +
			"also a message came twice (dequeue -> 2, event 4) An acknowledged message was lost (lost-write)",
		"at-most-once": "FAIL: a message came twice (dequeue -> 2, event 4). Find out in the system's logs or code how it handled the proof's operations. " +
			"also an acknowledged message was lost (enqueue 1, event 0) A message came twice (duplicate)",
	} {
		out, code := stalemate(t, history, "check", "-", "--require", require)
		if text := strings.Join(strings.Fields(out), " "); code != exitViolated || !strings.Contains(text, want) {
			t.Errorf("%s: exit code %d, want %d and %q in\n%s", require, code, exitViolated, want, out)
		}
	}
}

// TestCheckJudgesLogs gives one history of messages to the program in each format, from files and
// through pipes.
func TestCheckJudgesLogs(t *testing.T) {
	t.Parallel()
	const history = `{:time 0, :process 0, :type :invoke, :f :send, :value [[:send 3 :a]]}
{:time 1000000, :process 0, :type :ok, :f :send, :value [[:send 3 [0 :a]]], :node "b1"}
{:time 2000000, :process 0, :type :invoke, :f :send, :value [[:send 3 :b]]}
{:time 3000000, :process 0, :type :ok, :f :send, :value [[:send 3 [1 :b]]], :node "b1"}
{:time 4000000, :process 1, :type :invoke, :f :assign, :value [3], :seek-to-beginning? true}
{:time 5000000, :process 1, :type :ok, :f :assign, :value [3], :seek-to-beginning? true}
{:time 6000000, :process 1, :type :invoke, :f :poll, :value [[:poll]], :poll-ms 1000}
{:time 7000000, :process 1, :type :ok, :f :poll, :value [[:poll {3 [[1 :b]]}]], :rebalance-log []}
`
	dir := t.TempDir()
	file := filepath.Join(dir, "history.edn")
	if err := os.WriteFile(file, []byte(history), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, format := range []string{"edn", "jsonl", "json"} {
		converted, code := stalemate(t, "", "convert", file, "--to", format)
		if code != exitHolds {
			t.Fatalf("convert to %s: exit code %d: %s", format, code, converted)
		}
		for _, c := range []struct {
			require string
			code    int
			want    string
		}{
			{"exactly-once", exitViolated, "FAIL: message "},
			{"exactly-once", exitViolated, "a at offset 0 of log 3 was acknowledged, but consumers read past it."},
			{"exactly-once", exitViolated, "An acknowledged message was not delivered (lost-write)"},
			{"at-least-once", exitViolated, "b at offset 1 of log 3, and no consumer ever got message"},
			{"at-most-once", exitHolds, "required and held: at-most-once"},
			{"serializable", exitUsage, "serializable is about transactions, and the model log is about messages"},
		} {
			out, code := stalemate(t, converted, "check", "-", "--require", c.require)
			if text := strings.Join(strings.Fields(out), " "); code != c.code || !strings.Contains(text, c.want) {
				t.Errorf("%s, %s: exit code %d, want %d and %q in\n%s", format, c.require, code, c.code, c.want, out)
			}
		}
	}
}
