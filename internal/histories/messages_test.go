package histories

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
)

// What operations on logs asked and answered comes back, with every message in its step.
func TestMessagesComeBackAsTheyWere(t *testing.T) {
	for _, c := range []struct{ asked, answered, argument, result string }{
		{`[[:send 3 57]]`, `[[:send 3 [17 57]]]`, `[[:send 3 57]]`, `[[:send 3 [17 57]]]`},
		{`[["send" "3" "a b"]]`, `[["send" "3" [nil "a b"]]]`, `[[:send 3 "a b"]]`, `[[:send 3 [nil "a b"]]]`},
		{`[[:send :x :a] [:poll]]`, `[[:send :x :a] [:poll {:x [[1 :b] [2 :c]], :y []}]]`, `[[:send "x" :a] [:poll]]`, `[[:send "x" [nil :a]] [:poll {"x" [[1 :b] [2 :c]]}]]`},
		// A message that the answer leaves out was sent anyway.
		{`[[:send 1 1] [:send 1 2]]`, `[[:send 1 [4 1]]]`, `[[:send 1 1] [:send 1 2]]`, `[[:send 1 [4 1]] [:send 1 [nil 2]]]`},
		{`[[:send 1 1] [:send 1 2]]`, `nil`, `[[:send 1 1] [:send 1 2]]`, `nil`},
		// A list can be a message. In an answer two elements are an offset and a message.
		{`[[:send 1 [5 6]]]`, `[[:send 1 [4 [5 6]]]]`, `[[:send 1 [5 6]]]`, `[[:send 1 [4 [5 6]]]]`},
		{`[[:send 1 [5 6 7]]]`, `[[:send 1 [5 6 7]]]`, `[[:send 1 [5 6 7]]]`, `[[:send 1 [nil [5 6 7]]]]`},
		// These are no steps, and stay what they are.
		{`[[:poll]]`, `[[:poll 7]]`, `[[:poll]]`, `[[:poll 7]]`},
		{`[[:poll]]`, `[[:poll {3 7}]]`, `[[:poll]]`, `[[:poll {3 7}]]`},
		{`[[:poll]]`, `[[:poll {3 [7]}]]`, `[[:poll]]`, `[[:poll {3 [7]}]]`},
		{`[[:poll]]`, `[[:poll {3 [[:a 7]]}]]`, `[[:poll]]`, `[[:poll {3 [[:a 7]]}]]`},
		{`[[:poll]]`, `[[:poll {3 [[1 7 8]]}]]`, `[[:poll]]`, `[[:poll {3 [[1 7 8]]}]]`},
		{`[[:poll]]`, `[[:poll] [:r 1 2]]`, `[[:poll]]`, `[[:poll] [:r 1 2]]`},
		{`[[:send 1]]`, `[[:send 1]]`, `[[:send 1]]`, `[[:send 1]]`},
		{`[[:sender 1 2]]`, `[[:send 1 2 3]]`, `[[:sender 1 2]]`, `[[:send 1 2 3]]`},
	} {
		var b Builder
		for i, text := range []string{c.asked, c.answered} {
			v, err := ParseEDN(text)
			if err != nil {
				t.Fatal(err)
			}
			add(t, &b, Event{Type: []Type{Invoke, OK}[i], F: "txn", Value: v})
		}
		h, err := b.History()
		if err != nil {
			t.Fatal(err)
		}
		op := &h.Operations[0]
		if argument, result := h.Data.Unpack(op.Argument).EDN(), h.Data.Unpack(op.Result).EDN(); argument != c.argument || result != c.result {
			t.Errorf("%s answered by %s: got back %s and %s, want %s and %s", c.asked, c.answered, argument, result, c.argument, c.result)
		}
	}
}

// Messages of any form and length come back from a long poll, at a cost that is linear.
func TestALongPollOfAnyMessages(t *testing.T) {
	forms := []string{`"%s"`, `"%s\" ]"`, `"%s\\"`, `:k%s`, `{:a "%sé"}`, `#tag x%s`}
	var messages []string
	for i := range 1800 {
		messages = append(messages, fmt.Sprintf("[%d "+forms[i%len(forms)]+"]", i, strings.Repeat("x", i/len(forms))))
	}
	poll, err := ParseEDN("[[:poll {1 [" + strings.Join(messages, " ") + "]}]]")
	if err != nil {
		t.Fatal(err)
	}
	var d Data
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, result, _ := d.packMessages(Nil, &Event{Type: OK, Value: poll})
	runtime.ReadMemStats(&after)
	if d.StepCount() != len(messages) || d.Unpack(result) != poll {
		t.Errorf("%d messages came back, and they differ from the %d that were polled", d.StepCount(), len(messages))
	}
	if ratio := int(after.TotalAlloc-before.TotalAlloc) / len(poll.text); ratio > 50 {
		t.Errorf("allocated %d times the size of the poll", ratio)
	}
}
