package formats

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func read(o convert.Options, texts ...string) (Result, error) {
	var sources []split.Source
	for i, s := range texts {
		text, err := histories.Decompress(strings.NewReader(s))
		if err != nil {
			return Result{}, err
		}
		sources = append(sources, split.Source{Name: fmt.Sprint("f", i), Text: text})
	}
	return Read(o, sources...)
}

// deed is an operation on one of two registers, with times in milliseconds. Value 0 is none.
type deed struct {
	client, key, value int
	call, done         int64
	write              bool
}

// randomDeeds returns operations of three clients. With ties, times repeat.
func randomDeeds(random *rand.Rand, ties bool) (all []deed) {
	open, values, now := map[int]*deed{}, [2][]int{{0}, {0}}, int64(0)
	for n := 1; n < 24 || len(open) > 0; n++ {
		now += random.Int64N(2)
		if !ties {
			now += 1 + random.Int64N(40)
		}
		c := random.IntN(3)
		d := open[c]
		if d == nil && n < 24 {
			open[c] = &deed{client: c, key: random.IntN(2), call: now, write: (len(all)+len(open) != 1 && random.IntN(2) == 0) || n == 1}
		} else if d != nil {
			had := values[d.key]
			if d.write {
				d.value, values[d.key] = n, append(had, n)
			} else {
				d.value = had[max(0, len(had)-1-random.IntN(3)/2)]
			}
			d.done = now
			all = append(all, *d)
			delete(open, c)
		}
	}
	return all
}

func either(b bool, x, y string) string { return map[bool]string{true: x, false: y}[b] }

// fill writes an operation, or one of its events, into a template.
func fill(template string, d deed, done bool, clock func(int64) string) string {
	v, kind := either(d.value > 0 && (done || d.write), fmt.Sprint(d.value), ""), either(done, "ok", "invoke")
	return strings.NewReplacer("$P", fmt.Sprint(d.client), "$K", fmt.Sprint(d.key), "$C", clock(d.call), "$R", clock(d.done),
		"$T", either(done, clock(d.done), clock(d.call)), "$y", kind, "$Y", strings.ToUpper(kind),
		"$f", either(d.write, "write", "read"), "$F", either(d.write, "Put", "Get"), "$N", either(d.write, "1", "0"),
		"$J", cmp.Or(v, "null"), "$E", cmp.Or(v, "nil"), "$I", either(d.write, v, ""), "$O", either(d.write, "", v),
		"$W", either(d.write, "value", "result")).Replace(template) + "\n"
}

func asEvents(all []deed, template string, clock func(int64) string) string {
	lines := make([]string, 5000)
	for _, d := range all {
		lines[d.call] += fill(template, d, false, clock)
		lines[d.done] += fill(template, d, true, clock)
	}
	return strings.Join(lines, "")
}

func asRows(all []deed, template string, clock func(int64) string) (text string) {
	for _, d := range all {
		text += fill(template, d, true, clock)
	}
	return text
}

func scaled(from, by int64) func(int64) string {
	return func(ms int64) string { return fmt.Sprint((from + ms) * by) }
}

type spelling struct {
	o     convert.Options
	texts []string
}

// spellings returns one history in many forms, the clean one first.
func spellings(all []deed) []spelling {
	const epoch, ours = 1766000000000, `{"time":$T,"process":$P,"type":"$y","f":"$f","key":$K,"value":$J}`
	ns := scaled(0, 1e6)
	seconds := func(from int64, point string) func(int64) string {
		return func(ms int64) string { return fmt.Sprintf("%d%s%03d0", from+ms/1000, point, ms%1000) }
	}
	iso := func(ms int64) string {
		return `"` + time.UnixMilli(epoch+ms).In(time.FixedZone("", 3600*int(ms%3))).Format(time.RFC3339Nano) + `"`
	}
	var files, alike []string
	for c := range 3 {
		if own := slices.DeleteFunc(slices.Clone(all), func(d deed) bool { return d.client != c }); len(own) > 0 {
			files = append(files, asEvents(own, ours, ns))
			alike = append(alike, asEvents(own, strings.Replace(ours, "$P", "0", 1), scaled(epoch, 1)))
		}
	}
	one := func(o convert.Options, text string) spelling { return spelling{o, []string{text}} }
	auto := func(text string) spelling { return one(convert.Options{}, text) }
	list := strings.TrimSuffix(asRows(all, `{"ClientId":$P,"Input":{"Op":"$F","Key":$K,"Value":"$I"},"Call":$C,"Output":{"Value":"$O"},"Return":$R},`, ns), ",\n")
	return []spelling{
		auto(asEvents(all, ours, ns)),
		auto("# recorded today\n//x\n#y\n" + asEvents(all, ours, ns)),
		auto(asEvents(all, ours, scaled(epoch, 1))), auto(asEvents(all, ours, scaled(epoch, 1e3))), auto(asEvents(all, ours, scaled(epoch, 1e6))),
		auto(asEvents(all, ours, seconds(0, "."))), auto(asEvents(all, ours, seconds(epoch/1000, "."))), auto(asEvents(all, ours, iso)),
		one(convert.Options{Unit: time.Millisecond}, asEvents(all, ours, scaled(0, 1))),
		auto(asEvents(all, `{"Timestamp":$T,"client_id":"c$P","Type":"$Y","Op":"$F","Key":$K,"Value":$J}`, ns)),
		auto(asEvents(all, strings.Replace(ours, "value", "$W", 1), ns)),
		auto(asEvents(all, strings.Replace(ours, "key", "k", 1), ns)),
		auto(asRows(all, `{"Input":{"Op":"$F","Value":"$I"},"Call":$C,"Output":{"Client":$P,"Key":$K,"Value":"$O","Error":"None"},"Return":$R}`, ns)),
		auto(asEvents(all, `{:time $T, :process $P, :type :$y, :f :$f, :value [$K $E]}`, ns)),
		one(convert.Options{Settings: plan.Settings{Order: mapping.ByTime}}, strings.Join(files, "")), {convert.Options{}, files}, {convert.Options{}, alike},
		auto("[" + list + "]"), auto(`{"name":"x","operations":[` + list + "]}"),
		one(convert.Options{Settings: plan.Settings{Mapping: mapping.Mapping{Fields: map[string]string{"call": "t0", "return": "t1", "output": "got.data"}, Functions: map[string]string{"0": "get", "1": "put"}}}},
			asRows(all, `{"client":$P,"op":$N,"key":$K,"value":"$I","got":{"data":"$O"},"t0":$C,"t1":$R}`, ns)),
		auto("call_ms,return_ms,client_id,op,key,value,output\n" + asRows(all, "$C,$R,$P,$F,$K,$I,$O", scaled(-9000, 1))),
		auto("\ufeffRun 7;;\r\n\r\nClient;Op;Key;Input;Output;Call;Return\r\n" + asRows(all, "$P;$f;$K;$I;$O;$C;$R\r\n;;;;;;\r", seconds(0, ","))),
		auto("time\tprocess\ttype\tf\tkey\tvalue\n" + asEvents(all, "$T\t$P\t$y\t$f\t$K\t$J", iso)),
	}
}

// linearizable asks porcupine, with each return later by the clock error.
func linearizable(all []deed, clockError int64) bool {
	var ops []porcupine.Operation
	for _, d := range all {
		ops = append(ops, porcupine.Operation{Input: d, Call: d.call, Return: d.done + clockError})
	}
	return porcupine.CheckOperations(porcupine.Model{
		Init: func() any { return [2]int{} },
		Step: func(state, input, _ any) (bool, any) {
			s, d := state.([2]int), input.(deed)
			if d.write {
				s[d.key] = d.value
			}
			return s[d.key] == d.value, s
		},
	}, ops)
}

func verdict(t *testing.T, s spelling) *verdicts.Verdict {
	t.Helper()
	got, err := read(s.o, s.texts...)
	if err != nil {
		t.Fatalf("%v\n%s", err, s.texts)
	}
	v, err := checker.Check(t.Context(), got.History, checker.Options{})
	if err != nil {
		t.Fatalf("%v\n%s", err, s.texts)
	}
	return v
}

func TestEverySpellingGivesOneVerdict(t *testing.T) {
	seen := map[verdicts.Class]bool{}
	for seed := range uint64(scale.Count(t, 60)) {
		all := randomDeeds(rand.New(rand.NewPCG(seed, 0)), false)
		want := ""
		for _, s := range spellings(all) {
			v := verdict(t, s)
			got := fmt.Sprint(v.Levels, v.Operations, v.StaleReads, v.StalenessMS)
			if want, seen[v.Class] = cmp.Or(want, got), true; got != want || (v.Kept == verdicts.Holds) != linearizable(all, 0) {
				t.Fatalf("seed %d: got %s, want %s for\n%s", seed, got, want, s.texts)
			}
		}
	}
	if len(seen) < min(2, scale.Floor(t, 20)) {
		t.Errorf("only %v", seen)
	}
}

// The order by time is at least as strict as porcupine's, and invents nothing that the true
// order of the events does not have.
func TestTiesAndClockErrors(t *testing.T) {
	for seed := range uint64(scale.Count(t, 300)) {
		random := rand.New(rand.NewPCG(seed, 1))
		all, clockError := randomDeeds(random, true), random.Int64N(3)
		holds := func(header, row string) bool {
			o := convert.Options{Settings: plan.Settings{ClockError: time.Duration(clockError) * time.Millisecond}}
			return verdict(t, spelling{o, []string{header + "op,key,value,call_ms,return_ms\n" + asRows(all, row+"$f,$K,$J,$C,$R", scaled(1, 1))}}).Kept == verdicts.Holds
		}
		if want := linearizable(all, clockError); holds("", "") != want || (holds("client,", "$P,") && !want) {
			t.Fatalf("seed %d: porcupine says %v", seed, want)
		}
		var state [2]int
		skew := []int64{0, clockError, random.Int64N(clockError + 1)}
		for i := range all {
			d := &all[i]
			if d.write {
				state[d.key] = d.value
			}
			d.value, d.call, d.done = state[d.key], d.call+skew[d.client], d.done+skew[d.client]
		}
		if !holds("client,", "$P,") {
			t.Fatalf("seed %d: an honest history fails", seed)
		}
	}
}

func TestOutcomesOfOperations(t *testing.T) {
	const first = `{"client":0,"op":"put","value":1,"call":1,"return":2,"output":null}` + "\n"
	for fields, want := range map[string]histories.Outcome{
		`"op":"put","value":2,"return":4,"output":"OK"`:                            histories.Happened,
		`"op":"put","value":2,"return":4,"output":"timeout"`:                       histories.Unknown,
		`"op":"put","value":2,"return":4,"error":"lost"`:                           histories.Unknown,
		`"op":"put","value":2,"return":4,"status":"FAIL"`:                          histories.Failed,
		`"op":"put","value":2,"return":-1`:                                         histories.Unknown,
		`"op":"put","value":2,"return":9223372036854775807`:                        histories.Unknown,
		`"op":"put","value":2,"return":4,"error":"None"`:                           histories.Happened,
		`"op":"put","value":2,"return":4,"error":"<nil>"`:                          histories.Happened,
		`"op":"put","value":2,"return":4,"error":0`:                                histories.Happened,
		`"op":"get","return":4,"error":"ErrNoKey"`:                                 histories.Happened,
		`"op":"cas","old":1,"new":2,"return":4,"output":true`:                      histories.Happened,
		`"op":"cas","old":1,"new":2,"return":4,"output":false,"status":"ok"`:       histories.Failed,
		`"op":"cas","value":[1,2],"return":4,"output":{"Ok":false}`:                histories.Failed,
		`"op":"cas","value":[1,2],"return":4,"output":{"Ok":false,"Unknown":true}`: histories.Unknown,
	} {
		got, err := read(convert.Options{}, first+`{"client":1,"call":3,`+fields+"}")
		if err != nil || got.History.Operations[1].Outcome != want {
			t.Errorf("%s: %v, %v", fields, got.History, err)
		}
	}
}

func TestResultsOfDifferentShapes(t *testing.T) {
	got, err := read(convert.Options{}, `{"op":"get","call":1,"return":2,"output":{"result":{"a":1}}}{"op":"get","call":3,"return":4,"output":7}`)
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{`{"a" 1}`, "7"} {
		if v := got.History.Data.Unpack(got.History.Operations[i].Result); v.EDN() != want {
			t.Errorf("got %v, want %s", v, want)
		}
	}
}

func TestWhereAnOperationWentIsFoundOnEverySide(t *testing.T) {
	const fields = `"Key":"k","Node":"n","Path":"p",`
	sides := [][3]any{{fields, "", ""}, {"", fields, ""}, {"", "", fields}}
	const record = `{%s"Input":{%s"Op":"Get","Value":null},"Output":{%s"Value":1},"Call":1,"Return":2}`
	for _, first := range sides {
		for _, second := range sides {
			text := fmt.Sprintf(record, first[:]...) + fmt.Sprintf(record, second[:]...)
			got, err := read(convert.Options{}, text)
			if err != nil {
				t.Fatalf("%s: %v", text, err)
			}
			for h, i := got.History, 0; i < 2; i++ {
				if op := h.Operations[i]; h.Keys[op.Key].String() != "k" || h.Nodes[op.Node] != "n" || h.Paths[op.Path] != "p" {
					t.Errorf("%s: got %+v", text, op)
				}
			}
		}
	}
}

func TestVersionsThatAreExpectedOrUnused(t *testing.T) {
	const none = -1
	for _, c := range []struct {
		in, out [3]int64 // of two writes and a read
		fields  map[string]string
		want    []int64
	}{
		{[3]int64{0, 1, 0}, [3]int64{1, 2, 2}, nil, []int64{1, 2, 2}},
		{[3]int64{0, 1, 0}, [3]int64{none, 2, 3}, nil, []int64{none, 2, 3}},
		{[3]int64{0, 1, 0}, [3]int64{0, 0, 2}, nil, []int64{none, none, 2}},
		{[3]int64{0, 1, 0}, [3]int64{0, 0, 2}, map[string]string{"version": "output.version"}, []int64{0, 0, 2}},
		{[3]int64{0, 0, 0}, [3]int64{0, 1, 1}, nil, []int64{0, 1, 1}},
		{[3]int64{0, 0, 0}, [3]int64{none, none, none}, nil, []int64{none, none, none}},
		{[3]int64{0, 1, 0}, [3]int64{none, none, none}, map[string]string{"version": "none"}, []int64{none, none, none}},
		{[3]int64{1, 2, 2}, [3]int64{none, none, none}, map[string]string{"version": "input.version"}, []int64{1, 2, 2}},
	} {
		var text string
		for i, f := range []string{"put", "put", "get"} {
			text += fmt.Sprintf(`{"input":{"op":%q,"value":5,"version":%d},"output":{"value":5,"version":%d},"call":%d1,"return":%[4]d2}`, f, c.in[i], c.out[i], i+1)
		}
		got, err := read(convert.Options{Settings: plan.Settings{Mapping: mapping.Mapping{Fields: c.fields}}}, strings.ReplaceAll(text, `,"version":-1`, ""))
		var versions []int64
		if err == nil {
			for _, op := range got.History.Operations {
				versions = append(versions, max(op.Version, none))
			}
		}
		if !slices.Equal(versions, c.want) {
			t.Errorf("%+v: got %v, %v", c, versions, err)
		}
	}
}

func TestAnInitialValueThatLooksLikeNone(t *testing.T) {
	for _, initial := range []histories.Value{histories.Nil, histories.String("")} {
		got, err := read(convert.Options{Settings: plan.Settings{Initial: initial}}, `{"op":"get","output":"","call":1,"return":2}`)
		if err != nil || got.History.Data.Unpack(got.History.Operations[0].Result) != initial {
			t.Errorf("from %s: got %+v, %v", initial.EDN(), got.History, err)
		}
	}
}

// refusal returns why a text cannot be read, or else an error that lists what is open about it.
func refusal(t *testing.T, o convert.Options, text string) error {
	t.Helper()
	got, err := read(o, text)
	for _, q := range got.Questions {
		for _, c := range q.Choices {
			err = errors.Join(err, fmt.Errorf("%s: %s", q.Text, c.FormatFlags()))
		}
	}
	return err
}

func TestWhatIsAmbiguousNamesItsFlag(t *testing.T) {
	const write = "{:process 0 :type :invoke :f :write :value 1 :time 10}\n{:process 0 :type :ok :f :write :value 1 :time 20}\n"
	then := func(call, done int, result string) string {
		return fmt.Sprintf("{:process 1 :type :invoke :f :read :time %d}\n{:process 1 :type :ok :f :read :time %d %s}\n", call, done, result)
	}
	for text, want := range map[string]string{
		write + then(1, 5, ":value 1"):                                             "--order time",
		strings.ReplaceAll(write+then(1, 5, ":value 1"), "process 1", "process 0"): "--order time",
		write + then(15, 25, ":value 1"):                                           "--order time",
		write + then(30, 40, ":value 1"):                                           "--time-unit",
		write + then(30, 40, ":got 1"):                                             "--field output=got",
		"op,value,call,return\n1,5,0,1\n":                                          "--function 1=FUNCTION",
		"op,value,call,return\nput,5,45659.41,45659.42\n":                          "--time-unit",
		"op,value,call,return\nput,5,3\n":                                          "f0:2: expected 4 columns",
		"op,value,xyz,call,return\nget,,5,0,1\n":                                   "--field output=xyz",
		`{"process":0,"value":` + strings.Repeat("7", 10001) + "}":                 "at most 10000 characters",
		`{:process 0 :value ` + strings.Repeat("7", 10001) + "}":                   "at most 10000 characters",
		"op,call,return\n" + strings.Repeat("x", 3<<20):                            "at most 1 MB",
	} {
		if err := refusal(t, convert.Options{Settings: plan.Settings{Timed: true}}, text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.200s: got %v, want %s", text, err, want)
		}
	}
}

func TestPointsThatBeginFractions(t *testing.T) {
	for times, o := range map[string]convert.Options{
		"0.500;1.000": {}, "0;1.000": {}, "1;1.25": {}, "1.000;1.250": {}, "1;1.250": {Unit: time.Second},
	} {
		got, err := read(o, "op;value;call;return\nput;5;"+times+"\nget;5;2.000;2.500\n")
		if err != nil || got.History.Operations[1].Return != int64(2500*time.Millisecond) {
			t.Errorf("%s: %v, %v", times, got.History, err)
		}
	}
}

func FuzzRead(f *testing.F) {
	for _, s := range spellings(randomDeeds(rand.New(rand.NewPCG(1, 0)), false)[:3]) {
		f.Add(s.texts[0], s.o.Order == mapping.ByTime)
	}
	f.Add("{:type :ok :process 0 :value [[:r :a [1]]] :final? true}", false)
	f.Fuzz(func(t *testing.T, text string, byTime bool) {
		got, err := read(convert.Options{Settings: plan.Settings{Order: mapping.Order(either(byTime, "time", ""))}}, text)
		if err != nil {
			return
		}
		for _, a := range got.History.Operations {
			for _, b := range got.History.Operations {
				if byTime && ((a.Return < b.Call && !a.Precedes(&b)) || (a.Precedes(&b) && a.Return > b.Call)) {
					t.Fatalf("%+v and %+v are not in the order of their times", a, b)
				}
			}
		}
	})
}
