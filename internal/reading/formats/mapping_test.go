package formats

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
)

// described lists the operations of a history, as in "write a 1 ok; read a nil ok".
func described(h *histories.History) string {
	var all []string
	for _, op := range h.Operations {
		value := h.Data.Unpack(op.Argument).String()
		if op.F == histories.Read {
			value = h.Data.Unpack(op.Result).String()
		} else if op.F == histories.CAS {
			value += ">" + h.Data.Unpack(op.Result).String()
		}
		outcome := [...]string{histories.Unknown: "unknown", histories.Happened: "ok", histories.Failed: "fail"}[op.Outcome]
		all = append(all, fmt.Sprint(h.Functions[op.F], " ", h.Keys[op.Key], " ", value, " ", outcome))
	}
	return strings.Join(all, "; ")
}

// operations returns one record for each text, one after the other in time.
func operations(fields ...string) (text string) {
	for i, f := range fields {
		text += fmt.Sprintf(`{"client":0,"call":%d,"return":%d,%s}`+"\n", 10*i+1, 10*i+2, f)
	}
	return text
}

func lines(fields ...string) string { return "{" + strings.Join(fields, "}\n{") + "}\n" }

func TestShapesThatAreDetected(t *testing.T) {
	const want = "write a 1 ok; write a 2 unknown; read a 1 ok; read b nil ok"
	for name, text := range map[string]string{
		"externally tagged": operations(`"input":{"Put":{"key":"a","value":1}},"output":"Ok"`, `"input":{"Put":{"key":"a","value":2}},"output":"Timeout"`,
			`"input":{"Get":{"key":"a"}},"output":{"Value":1}`, `"input":{"Get":{"key":"b"}},"output":"NotFound"`),
		"tuples in a Result": operations(`"op":{"Put":["a",1]},"result":{"Ok":null}`, `"op":{"Put":["a",2]},"result":{"Err":"lost"}`,
			`"op":{"Get":"a"},"result":{"Ok":1}`, `"op":{"Get":"b"},"result":{"Ok":null}`),
		"enums in a Result": operations(`"input":{"Put":["a",1]},"output":{"Ok":"Put"}`, `"input":{"Put":["a",2]},"output":{"Err":{"Io":"reset"}}`,
			`"input":{"Get":"a"},"output":{"Ok":{"Get":1}}`, `"input":{"Get":"b"},"output":{"Ok":{"Get":null}}`),
		"variants with fields": operations(`"input":{"Put":["a",1]},"output":{"Put":{}}`, `"input":{"Put":["a",2]},"output":{"Timeout":{"after":5}}`,
			`"input":{"Get":"a"},"output":{"Get":{"value":1}}`, `"input":{"Get":"b"},"output":{"Get":{"value":null}}`),
		"internally tagged": operations(`"input":{"type":"Put","key":"a","value":1},"output":{"type":"Ok"}`, `"input":{"type":"Put","key":"a","value":2},"output":{"type":"Error"}`,
			`"input":{"type":"Get","key":"a"},"output":{"type":"Value","value":1}`, `"input":{"type":"Get","key":"b"},"output":{"type":"Nil"}`),
		"adjacently tagged": operations(`"input":{"t":"Put","c":{"key":"a","value":1}},"output":{"t":"Ok"}`, `"input":{"t":"Put","c":{"key":"a","value":2}},"output":{"t":"Timeout"}`,
			`"input":{"t":"Get","c":{"key":"a"}},"output":{"t":"Value","c":1}`, `"input":{"t":"Get","c":{"key":"b"}},"output":{"t":"NotFound"}`),
		"the result is the outcome": "client,op,key,value,result,call,return\n0,put,a,1,ok,1,2\n0,put,a,2,timeout,3,4\n0,get,a,1,ok,5,6\n0,get,b,,ok,7,8\n",
		"porcupine without clients": lines(`"ClientId":0,"Kind":false,"Value":{"Op":"put","Key":"a","Value":1},"Id":0`, `"ClientId":0,"Kind":false,"Value":{"Op":"put","Key":"a","Value":2},"Id":1`,
			`"ClientId":0,"Kind":false,"Value":{"Op":"get","Key":"a","Value":0},"Id":2`, `"ClientId":0,"Kind":true,"Value":{"Value":0},"Id":0`, `"ClientId":0,"Kind":true,"Value":{"Value":1},"Id":2`,
			`"ClientId":0,"Kind":false,"Value":{"Op":"get","Key":"b","Value":0},"Id":3`, `"ClientId":0,"Kind":true,"Value":{"Value":""},"Id":3`),
		"porcupine with bare results": lines(`"Kind":0,"Value":{"Op":"put","Key":"a","Value":1},"Id":0`, `"Kind":1,"Value":null,"Id":0`,
			`"Kind":0,"Value":{"Op":"put","Key":"a","Value":2},"Id":1`, `"Kind":0,"Value":{"Op":"get","Key":"a"},"Id":2`, `"Kind":1,"Value":1,"Id":2`,
			`"Kind":0,"Value":{"Op":"get","Key":"b"},"Id":3`, `"Kind":1,"Value":null,"Id":3`),
		"returns with a status": "client,event,op,key,value,status\n0,call,put,a,1,\n0,return,put,a,1,ok\n0,call,put,a,2,\n0,return,put,a,2,timeout\n" +
			"1,call,get,a,0,\n1,return,get,a,1,ok\n1,call,get,b,0,\n1,return,get,b,0,not_found\n",
		"returns with answers": lines(`"client":0,"phase":"start","input":{"op":"put","key":"a","value":1}`, `"client":0,"phase":"end","output":{"ok":true}`,
			`"client":0,"phase":"start","input":{"op":"put","key":"a","value":2}`, `"client":0,"phase":"end","output":{"ok":false}`,
			`"client":1,"phase":"start","input":{"op":"get","key":"a"}`, `"client":1,"phase":"end","output":{"ok":true,"value":1}`,
			`"client":1,"phase":"start","input":{"op":"get","key":"b"}`, `"client":1,"phase":"end","output":{"ok":true,"value":null}`),
		"EDN": `{:client 0 :call 1 :return 2 :input {:op :put :key "a" :value 1}} {:client 0 :call 3 :return 4 :input {:op :put :key "a" :value 2} :output {:status :timeout}}
			{:client 0 :call 5 :return 6 :input {:op :get :key "a"} :output {:value 1}} {:client 0 :call 7 :return 8 :input {:op :get :key "b"} :output {:found false}}`,
	} {
		hasTuples := strings.Contains(text, `["a",1]`) // whose elements have no names
		if got, err := read(convert.Options{}, text); hasTuples && IsDoubtful(err) {
			continue
		} else if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if isAsked := name == "adjacently tagged" && len(got.Questions) > 0; !isAsked && described(got.History) != want {
			t.Errorf("%s: got %s", name, described(got.History))
		}
	}
}

func TestUnusedFieldsOfGo(t *testing.T) {
	got, err := read(convert.Options{}, operations(
		`"input":{"op":"put","value":1},"output":{"ok":false,"exists":false,"value":0}`, `"input":{"op":"get","value":0},"output":{"ok":false,"exists":true,"value":1}`,
		`"input":{"op":"cas","old":2,"new":3},"output":{"ok":false,"exists":false,"value":0}`, `"input":{"op":"cas","old":1,"new":3},"output":{"ok":true,"exists":false,"value":0}`))
	if want := "write nil 1 ok; read nil 1 ok; cas nil 2>3 fail; cas nil 1>3 ok"; err != nil || described(got.History) != want {
		t.Fatalf("got %s, %v", described(got.History), err)
	}
	for _, versions := range [][2]int64{{0, 1}, {1, 0}} {
		got, err := read(convert.Options{}, operations(fmt.Sprintf(`"op":"put","value":5,"version":%d`, versions[0]), fmt.Sprintf(`"op":"get","value":5,"version":%d`, versions[1])))
		if err != nil || got.History.Operations[versions[0]].Version != histories.UnknownVersion || got.History.Operations[versions[1]].Version != 1 {
			t.Errorf("%v: got %+v, %v", versions, got.History, err)
		}
	}
}

// What comes after the first records is read as if it had been among them, or is refused.
func TestFieldsThatAppearLate(t *testing.T) {
	var early []string
	for i := range 1000 {
		early = append(early, fmt.Sprintf(`"input":{"op":"put","key":"a","value":%d},"output":null`, i+1))
	}
	for late, want := range map[string]string{
		`"input":{"op":"put","key":"a","value":0},"error":"lost"`:             "write a 0 unknown",
		`"input":{"op":"put","key":"a","value":0},"output":{"status":"fail"}`: "write a 0 fail",
		`"input":{"op":"get","key":"a"},"output":{"value":7}`:                 "read a 7 ok",
		`"input":{"op":"put","key":"a","value":0},"verdict":"aborted"`:        "--ignore verdict",
		`"input":{"op":"put","key":"a","value":0},"process":1`:                "expected a client in the field process",
		`"input":{"op":"cas","key":"a","old":1,"new":2},"swapped":false`:      "cas a 1>2 fail",
		`"input":{"op":"put","key":"a","value":0},"timed_out":"Y"`:            "write a 0 unknown",
	} {
		got, err := read(convert.Options{}, operations(append(early, late)...))
		if err == nil && strings.HasPrefix(want, "--") && len(got.Questions) > 0 {
			err = got.Screen.Ask("open", []convert.OpenPoint{{Question: got.Questions[0]}})
		}
		if (err == nil && !strings.HasSuffix(described(got.History), want)) || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %v, want %s", late, err, want)
		}
	}
}

func TestEtcdsOperations(t *testing.T) {
	record := func(call int, input, output string) string {
		return fmt.Sprintf(`{"ClientId":1,"Call":%d,"Return":%[1]d,"Input":{%s},"Output":{"Revision":%[1]d,%[3]s}}`, call, input, output)
	}
	txn := func(kind, put, del string) string {
		return fmt.Sprintf(`"Type":"txn","Range":null,"Txn":{"OperationsOnSuccess":[{"Type":"%s-operation","Put":{"Key":%s},"Delete":{"Key":%q}}]}`, kind, put, del)
	}
	text := record(1, txn("put", `"a","Value":{"Value":"","Hash":77}`, ""), `"Txn":{"Failure":false},"Error":""`) +
		record(2, txn("put", `"a","Value":{"Value":"2","Hash":0}`, ""), `"Txn":{"Failure":true},"Error":""`) +
		record(3, `"Type":"defragment"`, `"Error":""`) +
		record(4, `"Type":"range","Range":{"Start":"a","End":""}`, `"Range":{"KVs":[{"Key":"a","Value":{"Value":"","Hash":77}}]}`) +
		record(5, txn("delete", `""`, "a"), `"Error":"deadline exceeded"`) +
		record(6, `"Type":"range","Range":{"Start":"a","End":""}`, `"Range":{"KVs":[]}`)
	const want = "write a 77 ok; write a 2 fail; read a 77 ok; delete a nil unknown; read a nil ok"
	several := record(7, `"Type":"range","Range":{"Start":"a","End":"b"}`, `"Range":{"KVs":[]}`)
	got, err := read(withMapping(mapping.Mapping{Skip: []string{"Input.Range.End"}}), text+several)
	if err != nil || described(got.History) != want {
		t.Errorf("got %+v, %v", got.History, err)
	}
	found := record(8, `"Type":"range","Range":{"Start":"a","End":"z"}`, `"Range":{"KVs":[{"Key":"b","Value":{"Value":"3"}},{"Key":"c","Value":{"Hash":4}}]}`)
	got, err = read(withMapping(mapping.Mapping{Fields: map[string]string{"each": "Output.Range.KVs"}}), text+several+found)
	if err != nil || described(got.History) != want+"; read b 3 ok; read c 4 ok" {
		t.Errorf("got %+v, %v", got.History, err)
	}
	for more, want := range map[string]string{several: "--field each=Output.Range.KVs", record(7, `"Type":"leaseRevoke","LeaseRevoke":{"LeaseID":3}`, `"Error":""`): "Input.LeaseRevoke"} {
		if _, err := read(convert.Options{}, text+more); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestLimitsAreNamed(t *testing.T) {
	for text, want := range map[string]string{
		strings.Repeat("title\n", 21) + "op,value,call,return\nput,1,1,2\n":                                             "at most 20 lines above the header",
		"op,value,call,return" + strings.Repeat(",c", 100_000) + "\nput,1,1,2\n":                                        "at most 1000 columns",
		"\x28\xb5\x2f\xfd\x00\x90\x09\x00\x00x":                                                                         "window of at most 128 MB",
		`{"meta":{},"ops":[` + "\n" + `{"op":"put","value":1,"call":1,"return":2},` + "\n" + `{"op":"get","value":1}]}`: "f0:3: expected a time in the field call",
		`{"time":"2026-01-05T09:00:00Z","process":0,"type":"invoke","f":write}` + "\n":                                  "expected a JSON value",
	} {
		if _, err := read(convert.Options{}, text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.100q: got %v, want %s", text, err, want)
		}
	}
}

func withMapping(m mapping.Mapping) (o convert.Options) {
	o.Mapping = m
	return o
}
