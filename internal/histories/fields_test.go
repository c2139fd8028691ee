package histories

import (
	"fmt"
	"strings"
	"testing"
)

// readField reads an event that has a certain field, given as JSON, in every
// structured format, and tells what came of that: the same in all of them.
func readField(t *testing.T, name, value string) (Event, error) {
	t.Helper()
	fields := []string{"process", "0", "type", `"ok"`, "f", `"read"`}
	found := false
	for i := 0; i < len(fields); i += 2 {
		if fields[i] == name {
			fields[i+1], found = value, true
		}
	}
	if !found {
		fields = append(fields, name, value)
	}
	var json, edn []string
	for i := 0; i < len(fields); i += 2 {
		v, err := parseJSON(fields[i+1])
		if err != nil {
			t.Fatal(err)
		}
		json = append(json, fmt.Sprintf("%q:%s", fields[i], fields[i+1]))
		edn = append(edn, ":"+fields[i]+" "+v.EDN())
	}
	var first Event
	var told error
	for i, text := range []string{"{" + strings.Join(json, ",") + "}\n", "[{" + strings.Join(json, ",\n") + "}]", "{" + strings.Join(edn, " ") + "}"} {
		var e Event
		_, err := ReadEvents(strings.NewReader(text), ReadOptions{}, func(read *Event) error {
			e = *read
			return nil
		})
		if i == 0 {
			first, told = e, err
			continue
		}
		if fmt.Sprint(first) != fmt.Sprint(e) || (told == nil) != (err == nil) {
			t.Errorf("%s is read as %+v, %v, but as JSONL as %+v, %v", text, e, err, first, told)
		}
	}
	return first, told
}

// Every value of every field counts or is refused: none is put aside.
func TestEachValueOfAFieldCountsOrIsRefused(t *testing.T) {
	show := map[string]func(*Event) any{
		"index": func(e *Event) any { return e.Index }, "time": func(e *Event) any { return e.Time },
		"process": func(e *Event) any { return e.Process.String() + fmt.Sprint(" ", e.Process.IsClient()) },
		"type":    func(e *Event) any { return e.Type }, "f": func(e *Event) any { return e.F },
		"node": func(e *Event) any { return e.Node }, "path": func(e *Event) any { return e.Path },
		"version": func(e *Event) any { return e.Version }, "error": func(e *Event) any { return e.Error },
	}
	const refused = "refused"
	for field, values := range map[string]map[string]string{
		"index": {`3`: "3", `"3"`: "3", `3.0`: "3", `-1`: "0", `null`: "0", `"03"`: refused, `3.5`: refused, `-2`: refused, `true`: refused, `[3]`: refused, `99999999999999999999`: refused},
		"time":  {`3`: "3", `"3"`: "3", `1.7e18`: "1700000000000000000", `-1`: "-1", `null`: "-1", `3.5`: refused, `"3s"`: refused, `1e300`: refused},
		"process": {`3`: "3 true", `"3"`: "3 true", `":3"`: "3 true", `3.0`: "3 true", `"nemesis"`: "nemesis false", `":nemesis"`: "nemesis false",
			`-3`: refused, `"-3"`: refused, `null`: refused, `""`: refused, `3.5`: refused, `true`: refused},
		"type":    {`"ok"`: "ok", `":ok"`: "ok", `"OK"`: refused, `"okay"`: refused, `null`: refused, `1`: refused},
		"f":       {`"read"`: "read", `":read"`: "read", `7`: "7", `null`: ""},
		"node":    {`"n1"`: "n1", `7`: "7", `"7"`: "7", `7.0`: "7", `10276657743932975437`: "10276657743932975437", `{"#edn":":n1"}`: "n1", `null`: "", `7.5`: refused, `true`: refused, `["n1"]`: refused, `{"#edn":"1/2"}`: refused},
		"path":    {`"get"`: "get", `7`: "7", `{"#edn":":get"}`: "get", `null`: "", `false`: refused, `{"a":1}`: refused},
		"version": {`7`: "7", `"7"`: "7", `7.0`: "7", `0`: "0", `null`: "unknown", `-1`: refused, `"-7"`: refused, `"7a"`: refused, `" 7"`: refused, `7.5`: refused, `1e17`: refused, `true`: refused, `[1,2]`: refused, `18446744073709551615`: refused},
		"error":   {`"timed out"`: "timed out", `{"#edn":":timeout"}`: "timeout", `["x",1]`: `["x" 1]`, `null`: "", `""`: ""},
	} {
		for value, want := range values {
			e, err := readField(t, field, value)
			got := refused
			if err == nil {
				got = fmt.Sprint(show[field](&e))
			} else if place := "line 1:"; !strings.HasPrefix(err.Error(), place) || !strings.Contains(err.Error(), "expected") {
				t.Errorf("%s %s: expected an error with the place and what was expected, found %v", field, value, err)
			}
			if got != want {
				t.Errorf("%s %s is read as %q, want %q (%v)", field, value, got, want, err)
			}
		}
	}
}

// A field whose name is a slip of a known one's would silently not count.
func TestMisspeltFieldsAreRefused(t *testing.T) {
	for name, refused := range map[string]bool{
		"Version": true, "vesion": true, "verison": true, "versions": true, "versoin": true, "NODE": true, "nodes": true, "noed": true,
		"F": true, "Key": true, "keys": true, "vaule": true, "Path": true, "tiem": true, "indx": true,
		"mode": false, "code": false, "note": false, "final": false, "op-index": false, "observed": false, "errors": false, "fn": false,
	} {
		_, err := readField(t, name, `"x"`)
		if name == "F" { // the event has its f
			refused = false
		}
		if (err != nil) != refused {
			t.Errorf("%q: refused is %v, want %v (%v)", name, err != nil, refused, err)
		}
		if _, err := readField(t, name, `null`); err != nil {
			t.Errorf("%q without a value says nothing that could be lost: %v", name, err)
		}
	}
	for text, refused := range map[string]bool{
		`{"process":0,"type":"invoke","F":"read"}`:                             true,
		`{"procces":0,"type":"invoke","f":"read"}`:                             true,
		`{"process":0,"type":"invoke","f":"read","node":"n1","nodes":"n2"}`:    false,
		`{"process":0,"type":"invoke","f":"read","nodes":["n1","n2"]}`:         false,
		`{"process":"nemesis","type":"info","f":"start","nodes":"n1"}`:         false,
		`{"process":0,"type":"invoke","f":"read","values":{"a":1},"nodes":[]}`: false,
	} {
		_, err := ReadEvents(strings.NewReader(text), ReadOptions{}, func(*Event) error { return nil })
		if (err != nil) != refused {
			t.Errorf("%s: refused is %v, want %v (%v)", text, err != nil, refused, err)
		}
	}
}

// The version may stand on either event of an operation, and the completion's wins.
func TestTheVersionOfAnInvokeCounts(t *testing.T) {
	for text, want := range map[string]int64{
		`{:process 0 :type :invoke :f :write :value 1 :version 4}{:process 0 :type :ok :f :write}`:              4,
		`{:process 0 :type :invoke :f :write :value 1 :version 4}{:process 0 :type :ok :f :write :version "5"}`: 5,
		`{:process 0 :type :invoke :f :write :value 1 :version 4}{:process 0 :type :info :f :write}`:            UnknownVersion,
		`{:process 0 :type :invoke :f :write :value 1}{:process 0 :type :ok :f :write :version 0}`:              0,
	} {
		h, err := ReadHistory(strings.NewReader(text), ReadOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if got := h.Operations[0].Version; got != want {
			t.Errorf("%s: version %d, want %d", text, got, want)
		}
	}
}

func TestAVersionBelowZeroIsRefusedAndNotLost(t *testing.T) {
	var b Builder
	if err := b.Add(&Event{Type: Invoke, F: "read", Version: At(-1)}); err == nil {
		t.Error("the Builder takes version -1, which marks an unknown one")
	}
	r := NewRecorder(nil)
	r.Client().Invoke(Event{F: "read"}).OK(Event{Version: At(-1)})
	if r.Err() == nil {
		t.Error("the Recorder takes version -1, which no reader takes")
	}
}
