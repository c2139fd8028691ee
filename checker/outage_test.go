package checker

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/histories"
)

// withOutage returns a history in which clients use n1, n2 and n3, and writes have an outcome from 2 s
// to 12 s. Each of more is a time in seconds, a process, a function and other fields.
func withOutage(t *testing.T, outcome string, more ...string) *histories.History {
	t.Helper()
	var lines []string
	for _, event := range more {
		w := strings.SplitN(event, " ", 4)
		at, _ := time.ParseDuration(w[0] + "s")
		lines = append(lines, fmt.Sprintf(`{"time":%12d,"process":%q,"type":"info","f":%q,%s}`, at, w[1], w[2], w[3]))
	}
	for n := range 30 {
		at := time.Duration(n) * time.Second / 2
		result := "ok"
		if n >= 4 && n <= 24 {
			result = outcome
		}
		for i, kind := range []string{"invoke", result} {
			lines = append(lines, fmt.Sprintf(`{"time":%12d,"process":%d,"type":%q,"f":"write","value":%d,"node":"n%d"}`, at+time.Duration(1+i), n, kind, n, 1+n%3))
		}
	}
	lines = append(lines, `{"time": 15000000000,"process":99,"type":"invoke","f":"read"}`, `{"time": 15000000001,"process":99,"type":"ok","f":"read","value":29}`)
	slices.Sort(lines)
	h, err := histories.ReadHistory(strings.NewReader(strings.Join(lines, "\n")), histories.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestWhatAnOutageSaysOfTheMajority(t *testing.T) {
	fault := func(name, fields string) []string {
		return []string{"1.9 nemesis start-" + name + " " + fields, "12.1 nemesis stop-" + name + " " + fields}
	}
	three := `0 cluster members "value":["n1","n2","n3"]`
	roles := []string{three + `,"role":"broker"`, `0 cluster members "value":["c1"],"role":"controller"`}
	for name, test := range map[string]struct {
		events   []string
		want     Majority
		headline bool
	}{
		"one of three is cut off":      {fault("isolate", `"value":["n1"]`), MajorityYes, true},
		"one of three is partitioned":  {fault("partition", `"value":["n1"]`), MajorityYes, true},
		"a partition names two":        {append(fault("partition", `"value":["n1","n2"]`), three), MajorityUnknown, false},
		"a power loss dropped nothing": {append(fault("power-loss", `"value":["n1","n2"],"no-effect":"only a kill"`), three), MajorityNo, false},
		"there may be more nodes":      {fault("kill", `"value":["n1","n2"]`), MajorityUnknown, false},
		"there are no more":            {append(fault("kill", `"value":["n1","n2"]`), three), MajorityNo, false},
		"a fault without targets":      {append(fault("partition", `"value":null`), three), MajorityUnknown, false},
		"a fault of unknown kind":      {fault("mystery", `"value":["n1"]`), MajorityUnknown, false},
		"a node that no client uses":   {fault("kill", `"value":["db"]`), MajorityUnknown, false},
		"a leader that no client uses": {append(fault("kill", `"value":["n1"]`), `0 cluster leads "node":"c1"`), MajorityUnknown, false},
		"the only controller":          {append(fault("kill", `"value":["c1"]`), roles...), MajorityUnknown, false},
		"one broker":                   {append(fault("kill", `"value":["n1"]`), roles...), MajorityYes, true},
		"faults may not be recorded":   {nil, MajorityUnknown, false},
		"the fault lasts longer":       {[]string{`1.9 nemesis start-kill "value":["n1"]`}, MajorityYes, false},
		"a node did not come back": {append(fault("isolate", `"value":["n1"]`), three,
			`0.5 nemesis start-kill "value":["n2"]`, `1 nemesis stop-kill "value":["n2"],"error":"no start"`), MajorityUnknown, false},
		"a node has left": {append(fault("isolate", `"value":["n1"]`), three,
			`0.5 nemesis start-remove "value":["n2"]`, `1 nemesis stop-remove "value":["n2"]`), MajorityUnknown, false},
	} {
		v, err := Check(withOutage(t, "fail", test.events...), Options{})
		if err != nil || len(v.Outages) != 1 {
			t.Fatalf("%s: %+v, %v", name, v, err)
		}
		if o := v.Outages[0]; o.Majority != test.want || (o.Unexplained() != nil) != test.headline || o.LengthMS != 10000 || v.Answer() != Holds {
			t.Errorf("%s: %+v", name, o)
		}
		v.Doubt(CodeRunFailed, "a server crashed")
		if o := v.Outages[0]; o.Majority == MajorityYes || o.Unexplained() != nil || strings.Contains(o.Text, "A majority was") {
			t.Errorf("%s, after a crash: %+v", name, o)
		}
	}
}

func TestAWriteOfUnknownOutcomeEndsNoOutage(t *testing.T) {
	h := withOutage(t, "info")
	h.Operations[30].Result = h.Operations[10].Argument // the read shows that one took effect
	v, err := Check(h, Options{})
	if err != nil || len(v.Outages) != 1 || v.Outages[0].LengthMS != 10000 {
		t.Fatalf("%+v, %v", v, err)
	}
}

func TestAnOutageNeedsClientsThatTry(t *testing.T) {
	// An event is its time in milliseconds, its client, type, function and node.
	const served = "0 0 invoke write n1; 1 0 ok write n1; 100 2 invoke read n2; 110 2 ok read n2; "
	for name, test := range map[string]struct {
		events string
		model  Model
		want   Answer // for a limit of a second
	}{
		"one node is slow":          {served + "200 1 invoke read n1; 5000 1 ok read n1", Register, Undecided},
		"both nodes are slow":       {served + "150 2 invoke read n2; 200 1 invoke read n1; 5000 1 ok read n1", Register, Violated},
		"n2 served long ago":        {served + "2000 1 invoke read n1; 5000 1 ok read n1", Register, Violated},
		"a client writes on":        {served + "200 2 invoke read n2; 5000 3 invoke write n1; 5001 3 ok write n1", Leadership, Violated},
		"a move fails last":         {served + "150 3 invoke write n1; 200 2 invoke read n2; 400 \"nemesis\" info final-reads; 5000 3 fail write n1", Leadership, Undecided},
		"a change is seen late":     {served + "200 3 invoke write; 5000 3 ok write", Leadership, Undecided},
		"only the system writes on": {served + "200 2 invoke read n2; 5000 3 invoke write; 5001 3 ok write", Leadership, Holds},
	} {
		var text strings.Builder
		for event := range strings.SplitSeq(test.events, "; ") {
			w := append(strings.Fields(event), "")
			at, _ := time.ParseDuration(w[0] + "ms")
			fmt.Fprintf(&text, `{"time":%d,"process":%s,"type":%q,"f":%q,"node":%q,"value":1}`+"\n", at, w[1], w[2], w[3], w[4])
		}
		v := checkJSONL(t, text.String(), nil, Options{Model: test.model})
		if got := v.LimitOutages(time.Second); got.Kept != test.want || (len(v.Outages) > 0) != (test.want == Violated) {
			t.Errorf("%s: %+v, with the outages %+v", name, got, v.Outages)
		}
	}
}

func TestALimitOnOutagesHoldsOnlyIfThatIsShown(t *testing.T) {
	untimed := withOutage(t, "ok")
	untimed.Operations[3].Call = histories.UnknownTime
	seldom := withOutage(t, "fail")
	seldom.Operations = slices.Delete(seldom.Operations, 5, 24)
	for name, test := range map[string]struct {
		h     *histories.History
		limit time.Duration
		want  Answer
	}{
		"as long as the limit":    {withOutage(t, "fail"), 10 * time.Second, Holds},
		"longer":                  {withOutage(t, "fail"), 9999 * time.Millisecond, Violated},
		"none":                    {withOutage(t, "ok"), time.Millisecond, Holds},
		"a time is missing":       {untimed, time.Hour, Undecided},
		"nobody tried in between": {seldom, time.Second, Undecided},
	} {
		v, err := Check(test.h, Options{})
		if err != nil {
			t.Fatal(err)
		}
		v.OutageLimit = v.LimitOutages(test.limit)
		if v.Answer() != test.want || v.PromiseAnswer() != Holds {
			t.Errorf("%s: %+v", name, v.OutageLimit)
		}
	}
}

// BenchmarkOutages measures a million operations, of which ten overlap.
func BenchmarkOutages(b *testing.B) {
	h := &histories.History{Functions: []string{"read", "write"}, Nodes: []string{""}}
	for n := range int64(1_000_000) {
		h.Operations = append(h.Operations, histories.Operation{Call: n * 1000, Return: n*1000 + n*7919%20000, F: histories.Func(n * 7919 % 13 % 2), Outcome: histories.Happened})
	}
	for b.Loop() {
		new(Verdict).measureOutages(h, Model{}, cutOffWrites{})
	}
}
