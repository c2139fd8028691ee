package own

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/driving/keyops"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

func TestAnswersToPolls(t *testing.T) {
	for _, test := range []struct{ answer, polled, odd string }{
		{`[[12,7],[13,9]]`, `[[12,7],[13,9]]`, ""},
		{`[["12","7"]]`, `[[12,7]]`, ""},
		{`[[null,7]]`, `[[null,7]]`, ""},
		{`[]`, `[]`, ""},
		{`null`, `[]`, ""},
		{`12`, "", "answered a poll with the value 12: expected a list of messages"},
		{`[7]`, "", "with the message 7: expected [offset, message], such as [12, 7]"},
		{`[[12,7],[13]]`, "", "with the message [13]"},
		{`[[12,null]]`, "", "with the message [12,null]"},
		{`[["1692-0",7]]`, "", `with the message ["1692-0",7]`},
	} {
		var a histories.Value
		must(t, json.Unmarshal([]byte(test.answer), &a))
		o := wordsOf("log").outcome(operation{F: "poll", Value: histories.Int(12)}, answer{Type: "ok", Value: a}, nil)
		if test.odd == "" && (o.Type != histories.OK || keyops.AsJSON(o.Value) != test.polled) || test.odd != "" && (o.Type != histories.Fail || !strings.Contains(o.Err.Error(), test.odd)) {
			t.Errorf("%s is %v, %s, %v", test.answer, o.Type, keyops.AsJSON(o.Value), o.Err)
		}
	}
}

// answers is a client that was told what to answer.
type answers struct {
	said
	left  []answer
	asked []operation
}

func (a *answers) identity() string { return "" }
func (a *answers) Close() error     { return nil }
func (a *answers) ask(_ context.Context, op operation) (next answer, err error) {
	a.asked = append(a.asked, op)
	if len(a.left) > 0 {
		next, a.left = a.left[0], a.left[1:]
	}
	return next, nil
}

func TestWhatAClientOfLogsDoes(t *testing.T) {
	of := &registers{cluster: &cluster{file: &file{foreign: true, nodes: []node{{name: "n1"}}}}, words: wordsOf("log"), prefix: "s1-"}
	of.mask = func() mask { return mask{} }
	at := func(n int64) answer { return answer{Type: "ok", Version: &n} }
	send := []systems.Message{{Log: 1, Value: 7}, {Log: 1, Value: 8}, {Log: 1, Value: 9}}
	for _, test := range []struct {
		rule    string
		answers []answer
		want    histories.Type
		sent    int
	}{
		{"all are acknowledged", []answer{at(3), {Type: "ok"}, at(5)}, histories.OK, 3},
		{"what follows a refusal is not sent", []answer{at(3), {Type: "fail"}}, histories.Info, 1},
		{"nothing happened where the first is refused", []answer{{Type: "fail"}}, histories.Fail, 0},
		{"the first may have happened", []answer{{Type: "info"}}, histories.Info, 0},
	} {
		conn := &answers{left: test.answers}
		m := newMessenger(&client{conn: conn, of: of, node: "n1"}, 2)
		if d := m.Do(t.Context(), false, send); d.Type != test.want || len(d.Sent) != test.sent || len(conn.asked) != len(test.answers) {
			t.Errorf("%s: %+v", test.rule, d)
		}
	}
	polled := func(text string) answer {
		var v histories.Value
		must(t, json.Unmarshal([]byte(text), &v))
		return answer{Type: "ok", Value: v}
	}
	conn := &answers{left: []answer{polled("[]"), polled("[[4,7],[6,8]]"), polled("null"), {Type: "fail"}}}
	m := newMessenger(&client{conn: conn, of: of, node: "n1"}, 2)
	d := m.Do(t.Context(), true, nil)
	if want := []systems.Message{{Log: 0, Value: 7, Offset: histories.At(4)}, {Log: 0, Value: 8, Offset: histories.At(6)}}; !slices.Equal(d.Polled, want) {
		t.Errorf("polled %+v", d)
	}
	if d := m.Do(t.Context(), true, nil); d.Type != histories.Fail || len(d.Polled) > 0 {
		t.Errorf("a poll that fails is %+v", d)
	}
	var from []string
	for _, op := range conn.asked {
		from = append(from, op.Key+" "+op.Value.String())
	}
	if got := strings.Join(from, ", "); got != "s1-k1 0, s1-k0 0, s1-k1 0, s1-k0 7" {
		t.Errorf("it polled %s", got)
	}
}
