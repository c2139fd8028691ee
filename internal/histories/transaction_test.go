package histories

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

// What a transaction asked and returned comes back as it was, however its steps are
// written and whatever was read before.
func TestTransactionsComeBackAsTheyWere(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	pick := func(of ...string) string { return of[r.IntN(len(of))] }
	values := []string{"1", "2", "12", "-3", "nil", ":a", `"a b"`, `"]"`, "1.5", "[1 [2]]", "#{1 2}", `\space`, "123456789012345678901N"}
	list := func() string {
		text := "["
		for i := range r.IntN(5) {
			if i > 0 {
				text += " "
			}
			text += pick(values...)
		}
		return text + "]"
	}
	var b Builder
	var asked, returned []Value
	for i := range 3000 {
		ask, answer := "[", "["
		for n := range r.IntN(4) {
			if n > 0 {
				ask, answer = ask+" ", answer+" "
			}
			key := pick("1", "2", ":k", `"k k"`, "[1 2]", "9999999999")
			switch r.IntN(6) {
			case 0:
				step := fmt.Sprintf("[%s %s %s]", pick(":append", `"append"`, ":w"), key, pick(values...))
				ask, answer = ask+step, answer+step
			case 1:
				ask, answer = ask+"[:r "+key+" nil]", answer+"[:r "+key+" "+pick(values...)+"]"
			case 2:
				ask, answer = ask+`["r" `+key+" nil]", answer+`["r" `+key+" "+list()+"]"
			case 4:
				ask, answer = ask+"[:append 1 nil]", answer+"[:append 1 "+list()+"]"
			case 3:
				odd := pick("[:r 1]", "[:move 1 2]", "7", "[:append 1 2 3]", "[:r 1 [2] 3]", "[:w 1 2 nil]", "[:w 1 2 -3]", "[:w 1 2 3 4]")
				ask, answer = ask+odd, answer+odd
			case 5:
				value, version := pick(values...), pick("0", "7", "nil", "9223372036854775807")
				ask, answer = ask+"[:w 1 "+value+"][:r 2 nil]", answer+"[:w 1 "+value+" "+version+"][:r 2 "+value+" "+version+"]"
			}
		}
		a, errA := ParseEDN(ask + "]")
		v, errV := ParseEDN(answer + "]")
		if errA != nil || errV != nil {
			t.Fatal(errA, errV)
		}
		if r.IntN(10) == 0 {
			a = Map()
		}
		if r.IntN(10) == 0 {
			v = Nil
		}
		asked, returned = append(asked, a), append(returned, v)
		client := Process{Client: i}
		add(t, &b, Event{Process: client, Type: Invoke, F: "txn", Value: a})
		switch r.IntN(10) {
		case 0:
			returned[i] = Nil
			add(t, &b, Event{Process: client, Type: Fail, F: "txn", Value: v})
		case 1:
			returned[i] = Nil
		default:
			add(t, &b, Event{Process: client, Type: OK, F: "txn", Value: v})
		}
	}
	h, err := b.History()
	if err != nil {
		t.Fatal(err)
	}
	compact := 0
	for i := range h.Operations {
		op := &h.Operations[i]
		if got := h.Data.Unpack(op.Argument); got != asked[i] {
			t.Fatalf("asked %v, got back %v", asked[i], got)
		}
		if got := h.Data.Unpack(op.Result); got != returned[i] {
			t.Fatalf("returned %v, got back %v", returned[i], got)
		}
		if _, _, ok := h.Data.Steps(op.Result); ok {
			compact++
		}
	}
	if compact < 1000 {
		t.Errorf("only %d transactions were taken apart", compact)
	}
}

func add(t *testing.T, b *Builder, e Event) {
	t.Helper()
	if err := b.Add(&e); err != nil {
		t.Fatal(err)
	}
}

func TestStepsAreKeywordsInEDN(t *testing.T) {
	for from, want := range map[string]string{
		`[["append" 3 "a"] ["r" "x" [1 2]]]`: `[[:append 3 "a"] [:r "x" [1 2]]]`,
		`[[:append 3 1]]`:                    `[[:append 3 1]]`,
		`[]`:                                 `[]`,
		`nil`:                                `nil`,
		`[["a b" 1]]`:                        `[["a b" 1]]`,
	} {
		v, err := ParseEDN(from)
		if err != nil {
			t.Fatal(err)
		}
		e := Event{Type: OK, F: "txn", Value: v, Time: UnknownTime}
		if got := string(e.appendEDN(nil)); !strings.Contains(got, ":value "+want+"}") {
			t.Errorf("%s is written as %s; want %s", from, got, want)
		}
	}
}
