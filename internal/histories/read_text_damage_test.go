package histories_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// layouts are ways in which texts hold events among other lines; %s is an event.
var layouts = map[string]struct {
	event string
	prose []string
}{
	"history.txt with a header":   {"%s", []string{"process type f value"}},
	"tuples in brackets":          {"[%s]", []string{"the history:"}},
	"Jepsen's console":            {"INFO  jepsen.util - %s", []string{"INFO  jepsen.core - Run complete, writing", "INFO  jepsen.util - 5 nodes are up", " {:type :ok, :f :read,", "  0 :x}"}},
	"jepsen.log":                  {"INFO [2021-02-23 10:30:56,%03d] jepsen worker 3 - jepsen.util %s", []string{"WARN [2021-02-23 10:30:57,001] jepsen worker 3 - jepsen.core Process 3 crashed", "java.net.ConnectException: Connection refused", "\tat clojure.core$apply.invoke(core.clj:624)", ":valid? true,", " :count 12"}},
	"a log with nothing but time": {"10:30:56,%03d %s", []string{"10:30:57,100 all nodes are up", "0 :ok"}},
}

// lay puts events and prose, in turns, into a text; lines[i] is the line of event i.
func lay(event string, prose, events []string) (text string, lines []int) {
	var all []string
	// Prose between events is for logs only: history.txt has it at the top.
	between := strings.Contains(event, " ")
	all = append(all, prose...)
	for i, e := range events {
		if strings.Contains(event, "%03d") {
			all = append(all, fmt.Sprintf(event, 100+i*7, e))
		} else {
			all = append(all, fmt.Sprintf(event, e))
		}
		lines = append(lines, len(all))
		if between {
			all = append(all, prose[i%len(prose)])
		}
	}
	return strings.Join(all, "\n") + "\n", lines
}

func TestADamagedEventInATextIsNoProse(t *testing.T) {
	events := []string{
		"0\t:invoke\t:write\t1", "0\t:ok\t:write\t1", ":nemesis\t:info\t:start\tnil",
		"0\t:invoke\t:write\t2", "0\t:ok\t:write\t2", "1\t:invoke\t:read\tnil", "1\t:ok\t:read\t1",
	}
	read := func(text string) error {
		_, err := histories.ReadEvents(strings.NewReader(text), histories.ReadOptions{Format: histories.Text}, func(*histories.Event) error { return nil })
		return err
	}
	for name, l := range layouts {
		text, _ := lay(l.event, l.prose, events)
		if err := read(text); err != nil {
			t.Errorf("%s: %v\n%s", name, err, text)
			continue
		}
		for what, damaged := range map[string]string{
			"the type in capitals":          "0\t:OK\t:write\t2",
			"a type that there is not":      "0\t:okay\t:write\t2",
			"a type without its colon":      "0\tok\t:write\t2",
			"types without colons":          "0\tok\twrite\t2",
			"a letter for the process":      "O\t:ok\t:write\t2",
			"no process":                    ":ok\t:write\t2",
			"no type":                       "0\t:write\t2",
			"process and type in one":       "0:ok\t:write\t2",
			"type and function in one":      "0\t:ok:write\t2",
			"a line that was cut off":       "0\t:ok",
			"a line that was cut off early": "0\t:o",
		} {
			for _, at := range []int{0, 1, 4, len(events) - 1} {
				broken := append([]string{}, events...)
				broken[at] = damaged
				text, lines := lay(l.event, l.prose, broken)
				want := fmt.Sprintf("line %d: expected process, type", lines[at])
				if err := read(text); err == nil || !strings.HasPrefix(err.Error(), want) {
					t.Errorf("%s, %s: found %v, want %s…\n%s", name, what, err, want, text)
				}
			}
		}
	}
}

// An error in free text continues over lines, but not over the next event.
func TestADamagedEventIsNoPartOfTheErrorBefore(t *testing.T) {
	text := "0\t:invoke\t:write\t1\n0\t:info\t:write\t1\tit broke down\n\tat some.function\n1\t:invoke\t:write\t2\n1\t:OK\t:write\t2\n"
	for _, text := range []string{text, strings.Replace(text, "1\t:invoke\t:write\t2\n", "", 1)} {
		_, err := histories.ReadHistory(strings.NewReader(text), histories.ReadOptions{})
		if err == nil || !strings.Contains(err.Error(), "expected process, type") {
			t.Errorf("%v\n%s", err, text)
		}
	}
}
