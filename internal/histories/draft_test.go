package histories

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// drawAnswers writes transactions as JSONL, most of which are as a recorder writes them. Some
// bytes are damaged.
func drawAnswers(r *rand.Rand) string {
	pick := func(of ...string) string { return of[r.IntN(len(of))] }
	var out strings.Builder
	var list []string
	event, spaced := 0, r.IntN(2) == 0
	write := func(kind, value string) {
		behind := pick("", "", "", "", "", `,"node":"a,b"`, `,"x":[1]`, `,"version":3`, " ")
		line := fmt.Sprintf(`{"index":%d,"time":%d,"process":%d,"type":"%s","f":"txn","value":%s%s}`, event, event, event/2, kind, value, behind)
		if event++; spaced {
			line = strings.NewReplacer(`":`, `": `, ",", ", ").Replace(line)
		}
		if r.IntN(60) == 0 {
			at := r.IntN(len(line))
			line = line[:at] + pick(`"`, "[", "]", ",", " ", "0", "1", "\t", "-", "n", "") + line[at+r.IntN(2):]
		}
		out.WriteString(line + "\n")
	}
	for range 1 + r.IntN(12) {
		ask, answer := []string{}, []string{}
		for range r.IntN(4) {
			key := pick("1", "2", "2", `"k"`, `"a,b"`, "[1,2]", "-3", "null")
			switch r.IntN(4) {
			case 0:
				element := pick("5", "0", "17", "123456789012345678", "1234567890123456789", `"x"`, `"x,y"`, `"x, y"`, `"x]"`, `"x\", "`, `"long-and-plain"`, "null", "[1,[2]]", "1.5", "true")
				list = append(list, element)
				step := fmt.Sprintf(`[%s,%s,%s%s]`, pick(`"append"`, `"append"`, `"w"`, `"send"`), key, element, pick("", "", "", ",7", ",null"))
				ask, answer = append(ask, step), append(answer, step)
			case 1:
				ask, answer = append(ask, `["r",`+key+`,null]`), append(answer, `["r",`+key+`,`+pick("null", "3", `"v"`)+`]`)
			default:
				ask, answer = append(ask, `["r",`+key+`,null]`), append(answer, `["r",`+key+`,[`+strings.Join(list[:r.IntN(len(list)+1)], ",")+`]]`)
			}
		}
		write("invoke", "["+strings.Join(ask, ",")+"]")
		write(pick("ok", "ok", "ok", "info", "fail"), "["+strings.Join(answer, pick(",", ",", ",", ",", ", "))+"]")
	}
	return out.String()
}

// readBothWays reads a history with drafts and without. Both ways must understand the same,
// or refuse it in the same words. It reports whether the history was read.
func readBothWays(t *testing.T, text string) bool {
	t.Helper()
	read := func(drafts bool) (all []string, err error) {
		var b Builder
		lines := batch{text: slices.Grow([]byte(text), draftSlack)}
		lines.decode(nil, drafts)
		err = lines.give(func(e *decoded) error { return b.add(&e.Event, e.line, &e.draft) })
		clear(lines.text) // the Builder may keep none of it
		if err := cmp.Or(b.settleOpen(), err, lines.err); err != nil {
			return nil, err
		}
		h, err := b.History()
		if err != nil {
			return nil, err
		}
		for _, o := range h.Operations {
			argument, result := h.Data.Unpack(o.Argument), h.Data.Unpack(o.Result)
			o.Argument, o.Result = o.Argument&3, o.Result&3 // values may be numbered in another order
			all = append(all, fmt.Sprintln(o, argument, result))
		}
		return all, nil
	}
	got, err := read(true)
	want, wantErr := read(false)
	if fmt.Sprint(err) != fmt.Sprint(wantErr) || !slices.Equal(got, want) {
		t.Fatalf("%s\nwith drafts: %v %v\nwithout:     %v %v", text, got, err, want, wantErr)
	}
	return err == nil
}

func TestDraftsAreReadAsAnyValue(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	read := map[bool]int{}
	for range scale.Count(t, 2000) {
		read[readBothWays(t, drawAnswers(r))]++
	}
	if read[true] < scale.Floor(t, 200) || read[false] < scale.Floor(t, 200) {
		t.Errorf("%d histories were read and %d refused: one of the two was hardly tried", read[true], read[false])
	}
}

// usualDrafts need not be settled if they follow the operations of afterOthers.
var usualDrafts = []struct{ request, answer, outcome string }{
	{`[["append",1,6],["r",1,null]]`, `[["append",1,6],["r",1,[1,20,300,4000,56,6]]]`, "ok"},
	{`[["r",1,null],["r",1,null]]`, `[["r",1,[1,20,300]],["r",1,[]]]`, "ok"},
	{`[["r",1,null],["r",0,null]]`, `[["r",1,[1,2]],["r",0,[0,7]]]`, "ok"},
	{`[["append","k1",6],["r","",null],["r","k1",null]]`, `[["append","k1",6],["r","",[]],["r","k1",[6]]]`, "ok"},
	{`[["r",2,null],["w",2,999999999999999999]]`, `[["r",2,3,7],["w",2,999999999999999999,8]]`, "ok"},
	{`[["r",1,null],["append",1,6]]`, `[["r",1,null],["append",1,6]]`, "fail"},
	{`[["append", 1, "a"], ["r", 1, null]]`, `[["append", 1, "a"], ["r", 1, [1, 20, 300, 4000, 56, "a", "b]", ""]]]`, "ok"},
	{`[["w", "a, b", "c, d"], ["r", 2, null]]`, `[["w", "a, b", "c, d", 7], ["r", 2, "v"]]`, "ok"},
	{`[["send", 3, "m"]]`, `[["send", 3, [17, "m"]]]`, "ok"},
	{`[["send",3,57],["send",10,8]]`, `[["send",3,[17,57]],["send",10,[0,8]]]`, "ok"},
}

func afterOthers(request, answer, outcome string) string {
	return fmt.Sprintf(`{"index":0,"process":0,"type":"invoke","f":"txn","value":null}
{"index":1,"process":0,"type":"ok","f":"txn","value":[["w",2,3],["append",1,56],["r",1,[1,20,300,4000,56]]]}
{"index":2,"process":0,"type":"invoke","f":"send","value":[["send",3,1]]}
{"index":3,"process":0,"type":"ok","f":"send","value":null}
{"index":4,"process":0,"type":"invoke","f":"txn","value":%s}
{"index":5,"process":0,"type":"%s","f":"txn","value":%s,"node":"n1"}
`, request, outcome, answer)
}

func TestUsualDraftsAreNotSettled(t *testing.T) {
	for _, c := range usualDrafts {
		var b Builder
		_, err := readLines(strings.NewReader(afterOthers(c.request, c.answer, c.outcome)), ReadOptions{}, anyGoroutine, func(e *decoded) error {
			err := b.add(&e.Event, e.line, &e.draft)
			if e.Index >= 4 && !e.draft.exists() {
				t.Errorf("%v: event %d was parsed the slow way", c, e.Index)
			}
			return err
		})
		if err != nil {
			t.Error(err)
		}
	}
}

// Every byte of the usual drafts is removed, replaced and preceded by another: in the
// request, in the answer, and in both.
func TestDamagedDraftsAreReadAsAnyValue(t *testing.T) {
	needs.Declare(t, needs.Long)
	for _, c := range usualDrafts {
		for at := range len(c.answer) {
			for _, with := range append(strings.Split(`[],:" 09}`, ""), "") {
				for cut := range 2 {
					damage := func(s string, at int) string {
						at = max(0, min(at, len(s)-1))
						return s[:at] + with + s[at+cut:]
					}
					answer, fromEnd := damage(c.answer, at), at+len(c.request)-len(c.answer)
					readBothWays(t, afterOthers(damage(c.request, at), c.answer, c.outcome))
					for _, request := range []string{c.request, damage(c.request, at), damage(c.request, fromEnd)} {
						readBothWays(t, afterOthers(request, answer, c.outcome))
					}
				}
			}
		}
	}
}

func TestDraftsWithMoreKeysThanAreCached(t *testing.T) {
	var steps []string
	for i := range 2000 {
		steps = append(steps, fmt.Sprintf(`["append","k%d",%d]`, i%1000, i))
	}
	txn := "[" + strings.Join(steps, ",") + "]"
	if !readBothWays(t, afterOthers(txn, txn, "ok")) {
		t.Error("the history was refused")
	}
}

func TestAMistakeInAnOpenRequestIsReported(t *testing.T) {
	const open = `{"index":0,"process":2,"type":"invoke","f":"txn","value":[["r",1,null],]}
{"index":1,"process":1,"type":"invoke","f":"txn","value":[["r",1,nul]]}
`
	for _, text := range []string{open, open + "{?}\n"} {
		_, err := ReadHistory(strings.NewReader(text), ReadOptions{Name: "h"})
		if e, ok := err.(*InputError); !ok || e.File != "h" || e.Line != 1 || e.Column != 72 {
			t.Errorf("got %v, want an error at h:1:72", err)
		}
	}
}

func FuzzDrafts(f *testing.F) {
	for _, c := range usualDrafts {
		f.Add(c.request, c.answer, c.outcome)
	}
	f.Fuzz(func(t *testing.T, request, answer, outcome string) {
		readBothWays(t, afterOthers(request, answer, outcome))
	})
}
