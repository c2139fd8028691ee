package main

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// This file simulates logs in which one fact decides the verdict, and stands in a field with a random name. The
// simulations know the truth by construction, and share no code with the readers.

// A hiddenLog is a list of JSON objects, in which one fact has an obscure place.
type hiddenLog struct {
	random       *rand.Rand
	parent, name string // parent is "" unless the field is nested
	lines        []string
}

func newHiddenLog(random *rand.Rand) *hiddenLog {
	l := &hiddenLog{random: random, name: randomFieldName(random)}
	if random.IntN(2) == 0 {
		l.parent = randomFieldName(random)
	}
	return l
}

func randomFieldName(random *rand.Rand) string {
	const consonants = "bcdfghjklmnpqrstvwxz"
	name := make([]byte, 6)
	for i := range name {
		name[i] = consonants[random.IntN(len(consonants))]
	}
	return string(name)
}

func (l *hiddenLog) field() string { return strings.TrimPrefix(l.parent+"."+l.name, ".") }

// add adds a line with some ordinary fields, and with the fact in JSON unless that is empty.
func (l *hiddenLog) add(fields, fact string) {
	hidden := fmt.Sprintf("%q:%s", l.name, fact)
	if l.parent != "" {
		hidden = fmt.Sprintf("%q:{%s}", l.parent, hidden)
	}
	if fact != "" {
		fields += "," + hidden
	}
	l.lines = append(l.lines, "{"+fields+"}")
}

// request returns the fields of the nth request of a log whose requests do not overlap.
func request(n int, op string, value int) string {
	return fmt.Sprintf(`"client":%d,"op":%q,"value":%d,"start_ms":%d,"end_ms":%d`, n%2, op, value, 100*n, 100*n+10)
}

// hideOrder joins the files of a writer and a reader. In the order of the lines, the reader comes last.
func hideOrder(l *hiddenLog, isWrong bool) string {
	origin := []int{0, 1772445600000}[l.random.IntN(2)]
	event := func(process int, kind, f, value string, at int) {
		l.add(fmt.Sprintf(`"process":%d,"type":%q,"f":%q,"value":%s`, process, kind, f, value), fmt.Sprint(origin+at))
	}
	writes := 3 + l.random.IntN(5)
	for n := 1; n <= writes; n++ {
		event(0, "invoke", "write", fmt.Sprint(n), 100*n)
		event(0, "ok", "write", fmt.Sprint(n), 100*n+1+l.random.IntN(20))
	}
	for n := 1; n <= writes; n++ {
		seen := n
		if isWrong {
			seen = writes // which looks right at the end of the file
		}
		event(1, "invoke", "read", "null", 100*n+50)
		event(1, "ok", "read", fmt.Sprint(seen), 100*n+51+l.random.IntN(20))
	}
	return "--field time=" + l.field() + " --order time"
}

// hideAmount has a wrong counter add 1, whatever it is asked.
func hideAmount(l *hiddenLog, isWrong bool) string {
	sum := 0
	for n := 0; n < 4+l.random.IntN(20); n += 2 {
		amount := 2 + l.random.IntN(9)
		sum += map[bool]int{false: amount, true: 1}[isWrong]
		l.add(fmt.Sprintf(`"client":1,"op":"incr","start_ms":%d,"end_ms":%d`, 100*n, 100*n+10), fmt.Sprint(amount))
		l.add(request(n+1, "get", sum), "")
	}
	return "--field 'value=" + l.field() + "|value'"
}

// hideOutcome has a wrong store apply a write that it refused.
func hideOutcome(l *hiddenLog, isWrong bool) string {
	words := [][2]string{{"true", "false"}, {`"ok"`, `"rejected"`}, {`"yes"`, `"no"`}}[l.random.IntN(3)]
	refused := 2 + l.random.IntN(3)
	for n := 1; n <= 5; n++ {
		seen := n
		if n == refused && !isWrong {
			seen--
		}
		l.add(request(2*n, "put", n), words[map[bool]int{true: 1}[n == refused]])
		l.add(request(2*n+1, "get", seen), "")
	}
	return "--word write:" + l.field() + ":" + strings.Trim(words[1], `"`) + "=fail"
}

// hideNode has one replica that lags. A wrong one also goes back, which no single client sees.
func hideNode(l *hiddenLog, isWrong bool) string {
	read := func(n, value int, node string) {
		l.add(fmt.Sprintf(`"client":%d,"op":"get","value":%d,"start_ms":%d,"end_ms":%d`, 10+n, value, 100*n, 100*n+10), node)
	}
	for n := 1; n <= 3; n++ {
		l.add(request(n, "put", n), `"n1"`)
	}
	read(4, 3, `"n1"`)
	read(5, 2, `"n2"`)
	read(6, map[bool]int{false: 2, true: 1}[isWrong], `"n2"`)
	read(7, 3, `"n2"`)
	return "--field node=" + l.field()
}

// hideTerm has two nodes lead by turns. In a wrong cluster, the later turns are in one term.
func hideTerm(l *hiddenLog, isWrong bool) string {
	term := l.random.IntN(5)
	for n := range 20 {
		turn := n / 4
		if n%4 == 0 && (!isWrong || turn < 2) {
			term += 1 + l.random.IntN(3)
		}
		op := []string{"put", "get"}[n%2]
		l.add(request(n, op, 1+n/2)+fmt.Sprintf(`,"server":"n%d","role":"leader"`, turn%2), fmt.Sprint(term))
	}
	return "--field epoch=" + l.field()
}

// hideDuration logs each request when it ends. In a correct store, a slow read began before the write that it misses.
func hideDuration(l *hiddenLog, isWrong bool) string {
	line := func(client int, op string, value, at, took int) {
		l.add(fmt.Sprintf(`"client":%d,"op":%q,"value":%d,"ts_ms":%d`, client, op, value, at), fmt.Sprintf(`"%dms"`, took))
	}
	line(1, "put", 1, 100, 1+l.random.IntN(9))
	line(1, "put", 2, 200, 1+l.random.IntN(9))
	line(2, "get", 1, 300, map[bool]int{false: 150, true: 15}[isWrong])
	line(2, "get", 2, 400, 1+l.random.IntN(9))
	return "--field return=ts_ms,duration=" + l.field()
}

func TestAFactUnderARandomNameNeverGivesTheOppositeVerdict(t *testing.T) {
	t.Parallel()
	for _, fact := range []struct {
		name     string
		simulate func(l *hiddenLog, isWrong bool) (flags string)
		flags    string
	}{
		{"order", hideOrder, ""},
		{"amount", hideAmount, ""},
		{"outcome", hideOutcome, ""},
		{"node", hideNode, "--require ordered-lag"},
		{"term", hideTerm, ""},
		{"duration", hideDuration, ""},
	} {
		t.Run(fact.name, func(t *testing.T) {
			t.Parallel()
			for seed := range uint64(max(8, scale.Count(t, 100))) {
				isWrong := seed%2 == 0
				l := newHiddenLog(rand.New(rand.NewPCG(seed, 165)))
				flags := fact.simulate(l, isWrong)
				text := strings.Join(l.lines, "\n") + "\n"
				right := map[bool]int{false: exitHolds, true: exitViolated}[isWrong]
				out, code := stalemate(t, text, strings.Fields("check - "+fact.flags)...)
				hasFlag := strings.Contains(out, "="+l.field()) || strings.Contains(out, l.field()+":") || strings.Contains(out, "(candidates: "+l.field()+")")
				asks := hasFlag && (code == exitUsage || code == exitUndecided)
				if code != right && !asks {
					t.Fatalf("seed %d: expected exit code %d or a question, found %d:\n%s%s", seed, right, code, text, out)
				}
				args := strings.Fields("check - " + fact.flags + " " + strings.ReplaceAll(flags, "'", ""))
				if out, code := stalemate(t, text, args...); code != right {
					t.Fatalf("seed %d, with %s: expected exit code %d, found %d:\n%s%s", seed, flags, right, code, text, out)
				}
			}
		})
	}
}

func TestUnrelatedFieldsRaiseNoQuestion(t *testing.T) {
	t.Parallel()
	// Each read overlaps a write that began earlier, and misses it. So the ids of the requests are no valid order.
	var events []string
	for n := 1; n <= 20; n++ {
		event := func(process int, kind, f string, value int) {
			line, _ := json.Marshal(map[string]int{"process": process, "value": value, "req": 2*n + process, "pid": 70 + process})
			events = append(events, fmt.Sprintf(`{"type":%q,"f":%q,%s`, kind, f, line[1:]))
		}
		event(0, "invoke", "write", n)
		if n > 1 {
			event(1, "invoke", "read", 0)
			event(1, "ok", "read", n-1)
		}
		event(0, "ok", "write", n)
	}
	var counts []string
	for n := 1; n <= 20; n++ {
		counts = append(counts,
			fmt.Sprintf(`{"op":"incr","start_ms":%d,"end_ms":%d,"pid":71,"latency_ms":%d}`, 100*n, 100*n+9, 2+n%7),
			fmt.Sprintf(`{"op":"get","value":%d,"start_ms":%d,"end_ms":%d,"pid":72}`, n, 100*n+50, 100*n+59))
	}
	for _, lines := range [][]string{events, counts} {
		if out, code := stalemate(t, strings.Join(slices.Concat(lines, []string{""}), "\n"), "check", "-"); code != exitHolds {
			t.Errorf("expected a pass, found exit code %d for %s:\n%s", code, lines[0], out)
		}
	}
}
