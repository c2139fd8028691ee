package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestEveryHintWorksWhenFollowed(t *testing.T) {
	t.Parallel()
	const header = "client,op,value,output,call,return,"
	events := func(kind, done, second string) (text string) {
		for i, op := range [][2]string{{`"write","value":1`, ""}, {`"write","value":2`, second}, {`"read","value":1`, ""}} {
			text += fmt.Sprintf(`{"process":%d,%s,"f":%s}`+"\n"+`{"process":%[1]d,%[4]s,"f":%[3]s%[5]s}`+"\n", i, kind, op[0], done, op[1])
		}
		return text
	}
	rows := func(column, good, bad string) string {
		return header + column + fmt.Sprintf("\n0,put,1,,1,2,%s\n0,put,2,,3,4,%s\n1,get,,1,5,6,%[1]s\n", good, bad)
	}
	changes := func(f, first, second, read string) string {
		return fmt.Sprintf(header+"\n0,put,a,,1,2,\n0,%s,b,%s,3,4,\n1,%[1]s,c,%[3]s,5,6,\n0,get,,%[4]s,7,8,\n", f, first, second, read)
	}
	appended := `{"process":0,"type":"invoke","f":"append","value":"a"}` + "\n" + `{"process":0,"type":"ok","f":"append","value":"x"}` + "\n"
	// answers has the answer for each way to read the file. A file that needs no flag has only one.
	for _, c := range []struct{ text, answers string }{
		{events(`"type":"invoke"`, `"type":"ok"`, `,"status":"fail"`), "FAIL PASS"},
		{events(`"type":"invoke"`, `"type":"ok"`, `,"success":false`), "FAIL PASS PASS"},
		{events(`"kind":"call"`, `"kind":"return"`, `,"how":"timeout"`), "FAIL PASS"},
		{events(`"kind":"call"`, `"kind":"return"`, `,"exception":"IOError"`), "PASS"},
		{events(`"kind":"call"`, `"kind":"return"`, `,"aborted":true`), "PASS"},
		{events(`"type":"invoke"`, `"type":"ok"`, `,"result":false`), "FAIL PASS PASS"},
		{events(`"type":"invoke"`, `"type":"ok"`, `,"reply":{"ok":false}`), "FAIL PASS PASS"},
		{events(`"kind":"call"`, `"kind":"return"`, `,"meta":{"status":"fail"}`), "FAIL PASS"},
		{events(`"kind":"call"`, `"kind":"return"`, `,"it's, a=b; $x":"timed out, \"twice\""`), "FAIL PASS"},
		{rows("st", "1", "0"), "FAIL PASS PASS PASS"},
		{"client,op,value,got,call,return\n0,put,1,0,1,2\n0,put,2,0,3,4\n1,get,0,2,5,6\n1,get,0,1,7,8\n", "FAIL"},
		{rows("applied", "true", "false"), "PASS"},
		{rows("landed", "true", "false"), "FAIL PASS PASS"},
		{rows("why", "0", "7"), "FAIL PASS PASS PASS"},
		{rows("message", "", "n1 leads term 3"), "FAIL PASS PASS"},
		{changes("put", "ok", "rejected", "b"), "PASS"},
		{changes("put", "ok", "rejected", "c"), "PASS FAIL"},
		{rows("status", "ok", "queued"), "PASS PASS FAIL"},
		{rows("code", "200", "503"), "PASS"},
		{changes("append", "a", "a", "abc"), "PASS FAIL FAIL"},
		{changes("append", "a", "ab", "abc"), "PASS FAIL PASS"},
		{changes("append", "ab", "abc", "abc"), "PASS PASS FAIL"},
		{changes("put", "a", "a", "c"), "PASS FAIL"},
		{changes("put", "a", "b", "c"), "PASS"},
		{appended + strings.NewReplacer("append", "read", `"x"`, `"a"`).Replace(appended), "PASS FAIL FAIL"},
	} {
		out, code := stalemate(t, c.text, "check", "-")
		got := []string{answerWords[code]}
		if code == exitUsage {
			got = append(got, followHints(t, c.text, out)...)
		}
		// A question is right if it offers the answers. Without one, the answer must be among them.
		want := strings.Fields(c.answers)
		isMissing := func(answer string) bool { return !slices.Contains(got, answer) }
		isRight := slices.Contains(want, got[0])
		if code == exitUsage {
			isRight = !slices.ContainsFunc(want, isMissing)
		}
		if !isRight {
			t.Errorf("%sgot %s, want %s:\n%s", c.text, got, c.answers, out)
		}
	}
	for text, flags := range map[string]string{
		events(`"kind":"sent"`, `"kind":"return"`, ""): "--word sent=call",
		"op,value,call,return\n1,5,1,2\n0,6,3,4\n":     "--function 0=get,1=put",
	} {
		out, _ := stalemate(t, text, "check", "-")
		again, code := stalemate(t, text, append([]string{"check", "-"}, strings.Fields(flags)...)...)
		if !strings.Contains(out, strings.Fields(flags)[0]) || code != exitViolated {
			t.Errorf("%sgot\n%sand with %s\n%s", text, out, flags, again)
		}
	}
}

func TestAMappingInAFile(t *testing.T) {
	t.Parallel()
	const history = `{"who":0,"req":[1,"a",5],"t":[1,2],"res":{"code":200},"size":"big"}
{"who":0,"req":[1,"a",6],"t":[3,4],"res":{"code":409}}
{"who":1,"req":[0,"a"],"t":[5,6],"res":{"code":200,"body":5}}`
	file := filepath.Join(t.TempDir(), "mapping.yaml")
	err := os.WriteFile(file, []byte(`field: {process: who, f: req.0, key: req.1, value: req.2, call: t.0, return: t.1, outcome: res.code, output: res.body}
function: {0: get, 1: put}
word: {200: ok, 409: fail}
ignore: [size]`), 0o666)
	if err != nil {
		t.Fatal(err)
	}
	for flags, want := range map[string]int{"": exitHolds, "--word 409=ok": exitViolated, "--field outcome=none --ignore res.code": exitViolated, "--word 409=maybe": exitUsage} {
		if out, code := stalemate(t, history, append([]string{"check", "-", "--mapping", file}, strings.Fields(flags)...)...); code != want {
			t.Errorf("%s: got %d, want %d\n%s", flags, code, want, out)
		}
	}
}
