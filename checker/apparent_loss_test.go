package checker

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/histories"
)

func TestWritesThatAppearToBeLost(t *testing.T) {
	// A step writes or reads a value at a node, each of which has one client. ! begins a fault.
	for _, test := range []struct{ rule, steps, want string }{
		{"a rollback", "wa1 ! wa2 wa3 rb3 rb1 wa4 rb4", "2 acknowledged writes appear to be lost. At 0.0 s, k went back from 3 to 1"},
		{"no fault", "wa1 wa2 wa3 rb3 rb1 wa4 rb4", ""},
		{"lag", "wa1 ! wa2 wa3 ra3 rb1 wa4 rb4", ""},
		{"the newer value returns", "wa1 ! wa2 wa3 rb3 rb1 ra3", ""},
		{"a replay", "wa1 wa2 ! wa3 rb3 rb1 rb2 wa4 rb4", ""},
		{"a replay from the start", "wa1 ! wa2 wa3 rb3 rb1 rb1 rb0 wa4 rb4", ""},
		{"a replay after the oldest value", "wa1 wa2 ! wa3 rb3 rb1 rb1 ra2 wa4 rb4", ""},
		{"the old value is read twice", "wa1 ! wa2 rb2 rb1 ra1 wa4 rb4", "1 acknowledged write appears to be lost"},
		{"a node is stuck", "wa1 ! wa2 rb2 rb1 wa4 ra4 rb1", ""},
		{"the first node and client", "wa1 ! wa2 ra2 ra1 wa4 ra4", "1 acknowledged write appears to be lost"},
		{"the first of two is named", "wa1 ! wa2 rb2 rb1 wa3 wa4 rb4 rb3 wa5 rb5", "2 acknowledged writes appear to be lost. At 0.0 s, k went back from 2 to 1"},
		{"unless it undid nothing", "wa1 ! wa2 rb2 wa3 rb1 ra3 wa4 wa5 rb5 rb4 wa6 rb6", "1 acknowledged write appears to be lost. At 0.0 s, k went back from 5 to 4"},
		{"another node replays", "wa1 wa2 ! wa3 rb3 ra2 rb1 wa4 rb4", ""},
		{"some value is written twice", "wa5 wa5 wa1 ! wa2 rb2 rb1 wa4 rb4", ""},
		{"a value is written again", "wa1 ! wa2 rb2 wa1 rb1", ""},
	} {
		t.Run(test.rule, func(t *testing.T) {
			var b histories.Builder
			index := 0
			add := func(e histories.Event) {
				e.Index = index
				index++
				if err := b.Add(&e); err != nil {
					t.Fatal(err)
				}
			}
			for step := range strings.FieldsSeq(test.steps) {
				if step == "!" {
					add(histories.Event{Process: histories.Nemesis, Type: histories.Info, F: "start-isolate"})
					continue
				}
				n, err := strconv.ParseInt(step[2:], 10, 64)
				if err != nil {
					t.Fatal(err)
				}
				e := histories.Event{Type: histories.Invoke, F: "read", Key: histories.String("k"), Node: step[1:2], Value: histories.Int(n)}
				if step[0] == 'w' {
					e.F = "write"
				}
				if e.Node == "b" {
					e.Process = histories.Process{Client: 1}
				}
				add(e)
				e.Type = histories.OK
				add(e)
			}
			h, err := b.History()
			if err != nil {
				t.Fatal(err)
			}
			got := apparentLossWarning(h, Register.d, &Verdict{Kept: Violated, Model: "register"})
			if !strings.HasPrefix(got, test.want) || (got == "") != (test.want == "") {
				t.Error(got)
			}
		})
	}
}

func TestOnlyPathsThatWentBackAppearToLoseWrites(t *testing.T) {
	const script = `write 1; nemesis start-kill a; write 2; read 2 path="p" process=1; read 1 path="p" process=1; write 3`
	checkScripts(t, []scriptCase{{script, Options{}, "violated, warning maybe-lost"}})
	for _, c := range []struct {
		lag, monotonic, path Answer
		warns                bool
	}{
		{Holds, Holds, Violated, false}, {Holds, Violated, Violated, true}, {Violated, Holds, Violated, true}, {Violated, Violated, Holds, false},
	} {
		v := &Verdict{Kept: Violated, Levels: map[Level]Answer{OrderedLag: c.lag, MonotonicReads: c.monotonic}, Paths: map[string]*Verdict{"p": {Kept: c.path}}}
		if got := apparentLossWarning(scripted(t, script), Register.d, v); (got != "") != c.warns {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
