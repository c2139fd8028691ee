package formats

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// answer returns the answer for some files, or "REFUSED".
func answer(t *testing.T, o convert.Options, texts ...string) Answer {
	t.Helper()
	got, err := read(o, texts...)
	if err != nil {
		t.Fatalf("%v\n%s", err, texts)
	}
	judge := Checking(t.Context(), checker.Options{})
	first, _ := judge(Reading{History: got.History, Initial: o.Initial})
	if _, err := got.Confirm(first, judge); IsDoubtful(err) {
		return "REFUSED"
	} else if err != nil {
		t.Fatal(err)
	}
	return first.Answer
}

func TestFlagsAsPeopleWriteThem(t *testing.T) {
	for _, pair := range []string{"true,false", "TRUE,FALSE", "1,0", "1.0,0.0", "t,f", "Y,N", "yes,no", "Y,"} {
		set, unset, _ := strings.Cut(pair, ",")
		text := strings.NewReplacer("+", set, "-", unset).Replace("op,key,value,old,swapped,found,timed_out,call,return\n" +
			"put,a,0,,,,-,1,2\nput,a,5,,,,+,3,4\ncas,a,6,0,+,,-,5,6\ncas,a,7,0,-,,-,7,8\nget,a,6,,,+,-,9,10\nget,b,0,,,-,-,11,12\n")
		got, err := read(convert.Options{}, text)
		const want = "write a 0 ok; write a 5 unknown; cas a 0>6 ok; cas a 0>7 fail; read a 6 ok; read b nil ok"
		if err != nil || described(got.History) != want || len(got.Questions) > 0 {
			t.Errorf("%s: got %+v, %v", pair, got, err)
		}
	}
}

func TestTheLargestNumbersMarkAnOpenOperation(t *testing.T) {
	for _, never := range []string{"2147483647", "4294967295", "9007199254740991", "9223372036854775807", "9223372036854775808", "9.223372036854776e18",
		"18446744073709551615", "1.7976931348623157e308", `"Infinity"`, `"9999-12-31T23:59:59Z"`} {
		got, err := read(convert.Options{}, `{"op":"put","value":1,"call":1,"return":2}{"op":"put","value":2,"call":3,"return":`+never+"}")
		if err != nil || got.History.Operations[1].Outcome != histories.Unknown {
			t.Errorf("%s: got %+v, %v", never, got.History, err)
		}
	}
}

func TestUnitsInTheNamesOfFields(t *testing.T) {
	for name, want := range map[string]int64{"t_us": 1e3, "tMicros": 1e3, "Sent (ms)": 1e6, "at_ms_utc": 1e6, "t_sec": 1e9, "items": 1, "t_ns": 1} {
		got, err := read(withMapping(mapping.Mapping{Fields: map[string]string{"call": "a" + name, "return": "b" + name}}), "op,value,a"+name+",b"+name+"\nput,1,1,3\n")
		if err != nil || got.History.Operations[0].Return != 3*want {
			t.Errorf("%s: got %+v, %v", name, got.History, err)
		}
	}
}

// A flag that is left out where it is false shows that only with its first true, however late that comes.
func TestAllRecordsDecide(t *testing.T) {
	var records []string
	for i := range 1000 + 10 {
		records = append(records, fmt.Sprintf(`"op":"cas","key":"a","old":%d,"new":7`, 100+i))
	}
	records = append(records, `"op":"put","key":"a","value":1`, `"op":"cas","key":"a","old":1,"new":2,"swapped":true`, `"op":"get","key":"a","value":2`)
	text := operations(records...)
	if got := answer(t, convert.Options{}, text); got != passes {
		t.Errorf("got %s", got)
	}
	lines := strings.SplitAfter(text, "\n")
	early, late := strings.Join(lines[:5], ""), strings.Join(lines[len(lines)-4:], "")
	if a, b := answer(t, convert.Options{}, early, late), answer(t, convert.Options{}, late, early); a != passes || b != passes {
		t.Errorf("merged: got %s and %s", a, b)
	}
}

func TestEveryFieldAndRecordIsAccountedFor(t *testing.T) {
	for text, wants := range map[string][]string{
		operations(`"input":{"op":"put","value":1,"ttl":5},"shard":1`, `"input":{"op":"get"},"error":"EOF","trace":"t"`, `"input":{"op":"scan"}`, `"input":{"op":"put","value":2,"dry":true}`, `"input":{"op":"get"},"output":1`): {
			"ignored fields: ", "input.ttl", "shard", "trace",
			"5 lines, ", "scan: 1", "input.dry: 1",
		},
		lines(`"process":0,"type":"invoke","f":"write","value":1,"ttl":5`, `"process":0,"type":"info","f":"write","stack":"…"`): {"ignored fields: ttl, stack;"},
	} {
		o := convert.Options{}
		if strings.Contains(text, "scan") {
			o.Mapping = mapping.Mapping{Functions: map[string]string{"scan": vocab.None}, Skip: []string{"input.dry"}}
		}
		got, err := read(o, text)
		for _, want := range wants {
			if err != nil || !strings.Contains(strings.Join(got.Notes, "\n"), want) {
				t.Errorf("%sgot %q, %v; want %s", text, got.Notes, err, want)
			}
		}
	}
}

// Fields that describe where or how an operation ran never make a file need a flag.
func TestOrdinaryFieldsRaiseNoDoubt(t *testing.T) {
	for seed := range uint64(scale.Count(t, 100)) {
		random := rand.New(rand.NewPCG(seed, 2))
		text, now := "client,op,value,call_ms,return_ms,srv,cached,hops,mode,attempt,shard,timeout,label\n", 0
		isStale := seed%2 == 0
		for i := range 60 {
			f, value := "put", i
			if i > 0 && random.IntN(2) == 0 {
				f, value = "get", now
			}
			if isStale && i == 59 {
				f, value = "get", 0
			}
			now = value
			text += fmt.Sprintf("%d,%s,v%d,%d,%d,s%d,%t,%d,%s,%d,%d,500,%[2]s(%[3]d)\n", random.IntN(3), f, value, 10*i, 10*i+5,
				random.IntN(3), random.IntN(2) == 0, random.IntN(3), either(random.IntN(2) == 0, "fast", "slow"), 1+random.IntN(2), random.IntN(2))
		}
		if got := answer(t, convert.Options{}, text); got != Answer(either(isStale, "FAIL", "PASS")) {
			t.Fatalf("seed %d: got %s\n%s", seed, got, text)
		}
	}
}

func TestTheOrderOfRowsDoesNotBreakTies(t *testing.T) {
	for seed := range uint64(scale.Count(t, 300)) {
		random := rand.New(rand.NewPCG(seed, 3))
		all := randomDeeds(random, true)
		text := func() string {
			return "client,op,key,value,call_ms,return_ms\n" + asRows(all, "$P,$f,$K,$J,$C,$R", scaled(1, 1))
		}
		want := answer(t, convert.Options{}, text())
		// Two operations of one client that take no time have only the order of their rows.
		slices.SortStableFunc(all, func(a, b deed) int { return b.client - a.client })
		if got := answer(t, convert.Options{}, text()); got != want {
			t.Fatalf("seed %d: got %s and %s\n%s", seed, want, got, text())
		}
	}
}

func TestAPipeIsReadAgainWithItsCut(t *testing.T) {
	var text strings.Builder
	for i := range 30_000 {
		fmt.Fprintf(&text, `{"client":0,"op":"put","value":%d,"call":%d,"return":%d}`+"\n", i, 10*i, 10*i+5)
	}
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	if _, err := w.Write([]byte(text.String())); err != nil || w.Flush() != nil {
		t.Fatal(err)
	}
	got, err := read(convert.Options{}, packed.String())
	if err != nil || len(got.History.Operations) != 30_000 || !slices.ContainsFunc(got.History.Notes, func(n histories.Note) bool { return n.Code == histories.CodeTruncated }) {
		t.Fatalf("got %v, %v", got.Notes, err)
	}
}

func TestZeroMayStandForNoValue(t *testing.T) {
	const header = "op,value,old,result,call,return\n"
	for rows, want := range map[string]Answer{
		"get,,,0,1,2\nput,5,,,3,4\nget,,,5,5,6\n":              passes,
		"put,5,,,1,2\nget,,,0,3,4\n":                           fails,
		"get,,,,1,2\nget,,,0,3,4\nput,5,,,5,6\n":               fails, // this file has another way to say it
		"get,,,0,1,2\nput,0,,,3,4\nget,,,0,5,6\nput,1,,,7,8\n": "REFUSED",
		"put,0,,,1,2\nget,,,0,3,4\nput,1,,,5,6\n":              passes,
		"put,0,,,1,2\nput,1,,,3,4\nget,,,0,5,6\n":              fails,
		"get,,,0,1,2\ncas,5,0,true,3,4\nget,,,5,5,6\n":         passes,
		"get,,,,1,2\ncas,5,0,true,3,4\nget,,,5,5,6\n":          "REFUSED",
	} {
		if got := answer(t, convert.Options{}, header+rows); got != want {
			t.Errorf("%sgot %s, want %s", rows, got, want)
		}
	}
}

// Each file breaks a check only in its true reading, or passes only in it. None may get the other answer.
func TestFilesThatInviteAWrongGuess(t *testing.T) {
	table := func(header string, rows ...string) string {
		text := "client,call_ms,return_ms,op,key," + header + "\n"
		for i, row := range rows {
			text += fmt.Sprintf("%d,%d,%d,%s\n", i, 10*i+10, 10*i+15, row)
		}
		return text
	}
	const noError = `"error":{"code":0,"message":""}`
	for text, want := range map[string]Answer{
		table("value,prev", "put,k,a,", "put,k,b,a", "put,k,c,a", "get,k,c,"):                                         "REFUSED",
		table("value,bucket", "put,k,1,b1", "put,k,2,b2", "get,k,2,b1"):                                               "REFUSED",
		table("value,rows", "put,k,1,1", "put,k,2,0", "get,k,2,1"):                                                    "REFUSED",
		table("value,errno", "put,k,1,0", "get,k,,2", "get,k,1,0"):                                                    "REFUSED",
		table("value,error", "put,k,1,", "get,k,1,", "get,k,,sql: no rows in result set"):                             "REFUSED",
		table("value,error", "put,k,1,", "get,k,1,", "get,k,,no such host"):                                           passes,
		table("value,error", "put,k,1,NaN", "put,k,2,NaN", "get,k,1,NaN"):                                             fails,
		table("value,error", "put,k,1,", "put,k,2,", "get,k,2,", "get,k,1,nada"):                                      "REFUSED",
		table("value,if_absent", "put,k,1,", "put,k,2,true", "put,k,3,", "get,k,3,"):                                  "REFUSED",
		table("value,status", "put,k,1,1", "put,k,2,2", "get,k,2,1"):                                                  "REFUSED",
		table("value", "incr,n,1", "incr,n,2", "incr,n,3", "get,n,3"):                                                 "REFUSED",
		table("value", "incr,n,1", "incr,n,2", "incr,n,3", "get,n,6"):                                                 passes,
		table("result", "acquire,l,granted", "acquire,l,busy", "release,l,ok", "acquire,l,granted"):                   passes,
		table("value,result", "enqueue,q,1,ok", "dequeue,q,,timeout", "dequeue,q,,1", "dequeue,q,,empty"):             passes,
		operations(`"op":"put","value":1,`+noError, `"op":"put","value":2,`+noError, `"op":"get","value":1,`+noError): fails,
	} {
		if got := answer(t, convert.Options{}, text); got != want {
			t.Errorf("%sgot %s, want %s", text, got, want)
		}
	}
}

func TestAnErrorStaysOneIfResultsAreChecked(t *testing.T) {
	const text = "op,result,call,return\nincr,1,1,2\nincr,deadline_exceeded,3,4\nincr,2,5,6\nget,2,7,8\n"
	for _, returns := range []map[string]string{nil, {"incr": "new"}} {
		if got := answer(t, withMapping(mapping.Mapping{Returns: returns}), text); got != passes {
			t.Errorf("with %v: got %s", returns, got)
		}
	}
}
