package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOrdinaryFilesGetTheRightAnswer(t *testing.T) {
	t.Parallel()
	const (
		byTime  = " --order time"
		retried = " --function completed=poll,started=none,failed=none"
		methods = " --function settings.Put=write,settings.Get=read,settings.Delete=delete,starting=none"
		lagging = " --require ordered-lag"
	)
	for _, test := range []struct {
		args        string
		code        int
		says, lacks string
	}{
		{"t-ns-reader-first.jsonl", exitUsage, byTime, ""},
		{"t-ns-reader-first.jsonl" + byTime, exitViolated, "", ""},
		{"t-ns-client-after-client.jsonl", exitUsage, byTime, ""},
		{"t-ns-client-after-client.jsonl" + byTime, exitHolds, "", ""},
		{"time-named-t-ns.jsonl --max-staleness 100ms" + lagging, exitViolated, "staler than allowed", ""},
		{"node-in-nested-field.jsonl --fail-on stale-leader" + lagging, exitViolated, "deposed leader store-a", ""},
		{"node-in-nested-field.jsonl --fail-on stale-leader --field node=meta.node" + lagging, exitViolated, "deposed leader store-a", ""},
		{"zookeeper-set-up-again", exitHolds, "two clusters", "zombie"},
		{"numbers-read-as-text.jsonl", exitUsage, `PASS if 7 and "7" are the same value: --returns read=text`, ""},
		{"numbers-read-as-text.jsonl --returns read=text", exitHolds, "", ""},
		{"numbers-read-as-text.jsonl --returns read=typed", exitViolated, "", ""},
		{"numbers-read-as-text-lag.jsonl --returns read=text" + lagging, exitHolds, "stale reads", ""},
		{"numbers-read-as-text-lag.jsonl --returns read=text", exitViolated, "stale reads", ""},
		{"value-beside-not-found.jsonl", exitUsage, "FAIL if it found no value: --word read:found:false=absent", ""},
		{"value-beside-not-found.jsonl --word read:found:false=absent", exitViolated, "", ""},
		{"steady-lag-five-values.edn" + lagging, exitHolds, "", "lost"},
		{"nemesis-crash.edn", exitHolds, "under crash", "no fault recorded"},
		{"header-line.jsonl", exitViolated, "no requests: 1", ""},
		{"stage-lines.jsonl", exitViolated, "", ""},
		{"remark-on-a-write.jsonl", exitHolds, "", ""},
		{"steps-as-objects.jsonl --require serializable", exitViolated, "write skew", ""},
		{"deliveries-without-invokes-gap.jsonl", exitViolated, "message 102 at offset 2", "0.000"},
		{"set-and-increment.jsonl", exitUsage, "cannot check writes and additions in one history", "--"},
		{"counter-amount-healthy.csv", exitHolds, "", ""},
		{"counter-amount-dropped.csv", exitViolated, "", ""},
		{"counter-lost-update.csv", exitViolated, "2 -> 8 (line 5)", ""},
		{"transfers-flat.jsonl --model bank", exitHolds, "", ""},
		{"jobs-one-retry.log", exitUsage, "--function completed=poll,started=none", ""},
		{"jobs-one-retry.log" + retried, exitHolds, "PASS: exactly-once held", ""},
		{"queue-drained-unknown-dequeue.jsonl --model message-queue --require at-least-once", exitUndecided, "a dequeue of unknown outcome", "up to the end"},
		{"kubectl-late.log", exitUndecided, "log the time in the program", ""},
		{"kubectl-late.log --field return=collector_time", exitViolated, "", ""},
		{"six-logs/1-slog-ok.log" + methods, exitHolds, "", ""},
		{"six-logs/1-slog-bad.log --duration-unit ns" + methods, exitViolated, "stale reads", ""},
		{"six-logs/2-py-ok.csv", exitHolds, "", ""},
		{"six-logs/2-py-bad.csv", exitViolated, "", ""},
		{"six-logs/3-jobs-ok.log" + retried, exitHolds, "", ""},
		{"six-logs/3-jobs-bad.log", exitViolated, "came twice", ""},
		{"six-logs/6-wallet-ok.jsonl --ignore pid,hostname", exitHolds, "model bank", ""},
		{"six-logs/6-wallet-bad.jsonl", exitViolated, "add up to 170", ""},
	} {
		out, code := stalemate(t, "", strings.Fields("check testdata/ordinary/"+test.args)...)
		out = strings.Join(strings.Fields(out), " ")
		if code != test.code || !strings.Contains(out, test.says) || (test.lacks != "" && strings.Contains(out, test.lacks)) {
			t.Errorf("%s: expected exit code %d and %q without %q, found %d:\n%s", test.args, test.code, test.says, test.lacks, code, out)
		}
	}
}

// numberedLines returns a line for each number from 1 to n, which the format may use several times.
func numberedLines(n int, format string) string {
	var text strings.Builder
	for i := 1; i <= n; i++ {
		fmt.Fprintf(&text, format+"\n", i)
	}
	return text.String()
}

func TestTheAnswerDoesNotDependOnTheFirstLines(t *testing.T) {
	t.Parallel()
	const n = 1500
	backlog := numberedLines(n, `{"ts_ms":%[1]d,"event":"enqueued","job_id":"j%[1]d"}`)
	worked := numberedLines(n, `{"ts_ms":9%06[1]d,"event":"processed","job_id":"j%[1]d"}`)
	waiting := numberedLines(n, `{"ts_ms":%[1]d,"instance":"a","event":"waiting"}`)
	starting := numberedLines(n, `{"ts_ms":%[1]d,"msg":"loading a plugin","plugin":"p%[1]d"}`)
	events := numberedLines(n, `{"process":0,"type":"invoke","f":"write","value":%[1]d}`+"\n"+`{"process":0,"type":"ok","f":"write","value":%[1]d}`)
	read := func(value int) string {
		return fmt.Sprintf(`{"process":1,"type":"invoke","f":"read"}`+"\n"+`{"process":1,"type":"ok","f":"read","value":%d}`+"\n", value)
	}
	const (
		stage   = `{"type":"info","stage":"heal"}` + "\n"
		summary = `{"type":"summary","result":"ok","ops":7}` + "\n"
		twice   = `{"ts_ms":99999999,"event":"processed","job_id":"j7"}` + "\n"
		overlap = `{"ts_ms":2000,"instance":"a","event":"acquired"}
{"ts_ms":3000,"instance":"b","event":"acquired"}
{"ts_ms":9000,"instance":"a","event":"released"}
`
		stale = `{"op":"put","value":1,"start_ms":2000,"end_ms":2001}
{"op":"put","value":2,"start_ms":2010,"end_ms":2011}
{"op":"get","value":1,"start_ms":2020,"end_ms":2021}
`
	)
	for name, test := range map[string]struct {
		text string
		code int
	}{
		"a backlog":                  {backlog + worked, exitHolds},
		"a backlog and a duplicate":  {backlog + worked + twice, exitViolated},
		"waiting for a lock":         {waiting + overlap, exitViolated},
		"a long start":               {starting + stale, exitViolated},
		"a late stage":               {events + stage + read(n) + summary, exitHolds},
		"a late stage, a stale read": {events + stage + read(n-1) + summary, exitViolated},
	} {
		file := filepath.Join(t.TempDir(), "test.jsonl")
		if err := os.WriteFile(file, []byte(test.text), 0o666); err != nil {
			t.Fatal(err)
		}
		if out, code := stalemate(t, "", "check", file); code != test.code {
			t.Errorf("%s: expected exit code %d, found %d:\n%s", name, test.code, code, out)
		}
	}
}

func TestShapesOfHomeMadeHarnesses(t *testing.T) {
	t.Parallel()
	const (
		enqueued  = `{"process":0,"type":"invoke","f":"enqueue","value":1};{"process":0,"type":"ok","f":"enqueue","value":1};`
		dequeued  = `{"process":1,"type":"ok","f":"dequeue","value":1};`
		balances  = `{"process":0,"type":"invoke","f":"read"};{"process":0,"type":"ok","f":"read","value":{"a":%d,"b":%d}};`
		transfer  = `{"process":0,"type":"invoke","f":"transfer","from":"a","to":"b","amount":3};{"process":0,"type":"ok","f":"transfer"};`
		snapshots = "start_ms=0 end_ms=1 op=snapshot a=5 b=5;start_ms=2 end_ms=3 op=transfer from=a to=b amount=3;start_ms=4 end_ms=5 op=snapshot a=%d b=%d;"
		oneTime   = "ts_ms,client,op,value;100,1,put,1;200,1,put,2;"
		cents     = "op,from,to,amount,result,start_ms,end_ms;audit,,,,a=1000.00 b=0.00,0,1;transfer,a,b,3.50,,2,3;"
		versioned = "op,value,expected_version,version,start_ms,end_ms;put,a,0,1,0,1;put,b,1,2,2,3;"
		untimed   = "client,op,value;1,put,1;1,put,2;"
		counter   = "op,amount,result,start_ms,end_ms;set,5,OK,0,1;incrby,2,7,2,3;"
	)
	events := func(process, second int, f, answer string) string {
		const event = `{"process":%d,"type":%q,"f":%q,"time":%d%s};`
		return fmt.Sprintf(event+event, process, "invoke", f, second*1e9, "", process, "ok", f, second*1e9+1e6, answer)
	}
	held := func(process, second, token int) string {
		return events(process, second, "acquire", fmt.Sprintf(`,"token":%d`, token)) + events(process, second+1, "release", "")
	}
	// collected returns a log in which the release may only have reached the collector late.
	collected := func(first, second string) string {
		const line = "Mar 02 10:00:0%d %s app[7]: instance=%s event=%s;"
		return fmt.Sprintf(line+line+line+line, 1, first, "x", "acquired", 3, second, "y", "acquired", 5, first, "x", "released", 7, second, "y", "released")
	}
	leased := func(process, second int) string { return events(process, second, "acquire", `,"ttl":"5s"`) }
	for _, test := range []struct {
		text, flags string
		code        int
		says        string
	}{
		{enqueued + dequeued, "", exitHolds, ""},
		{enqueued + dequeued + dequeued, "", exitViolated, "twice"},
		{fmt.Sprintf(balances+transfer+balances, 5, 5, 2, 8), "", exitHolds, ""},
		{fmt.Sprintf(balances+transfer+balances, 5, 5, 4, 6), "", exitViolated, ""},
		{oneTime + "300,2,get,2;", "", exitHolds, ""},
		{oneTime + "300,1,get,1;", "", exitViolated, ""},
		{oneTime + "300,2,get,1;", "", exitUndecided, "--field call=ts_ms,return=ts_ms"},
		{oneTime + "300,2,get,1;", "--field call=ts_ms,return=ts_ms", exitViolated, ""},
		{oneTime + "300,2,get,1;", "--clock-error 10ms", exitViolated, ""},
		{untimed + "2,get,1;", "", exitUsage, "--order file"},
		{untimed + "2,get,1;", "--order file", exitViolated, ""},
		{untimed + "2,get,2;", "--order file", exitHolds, ""},
		{counter, "", exitUsage, "--function set=none --initial 5"},
		{counter + "get,,7,4,5;", "--function set=none --initial 5", exitHolds, ""},
		{`{"process":0,"type":"ok","f":"txn","value":[{"f":"r","key":"x","got":1}]};`, "", exitUsage, "found got too"},
		{held(0, 1, 41) + held(1, 3, 42) + held(0, 5, 43), "", exitHolds, ""},
		{held(0, 1, 41) + held(1, 3, 42) + held(0, 5, 41), "", exitViolated, "token went back"},
		{leased(0, 1) + leased(1, 9), "--time-unit ns", exitHolds, ""},
		{leased(0, 1) + leased(1, 3), "--time-unit ns", exitViolated, "before the lease"},
		{leased(0, 1) + leased(1, 3), "", exitUsage, "--time-unit ns"},
		{`ts_ms,msg,key,value,took_ms;1,put done,k,1,1;5,put failed,k,2,1;9,get done,k,1,1;`, "", exitHolds, "1 of unknown outcome"},
		{`{"op":"put","value":1,"a":1772445600.1,"b":1772445600.2};{"op":"get","a":1772445600.3,"b":1772445600.4};`, "", exitUsage, "--field call=a,return=b"},
		{"ts_ms,dir,op,value;1,>,put,1;2,<,put,1;3,>,get,;4,<,get,1;", "", exitUsage, ""},
		{collected("a", "a"), "", exitViolated, "both held"},
		{collected("a", "b"), "", exitUndecided, "--field time=collector_time"},
		{collected("a", "b"), "--field time=collector_time --ignore host", exitViolated, "both held"},
		{"op,counter,by,reply,start_ms,end_ms;INCRBY,a,2,2,0,1;INCRBY,b,3,3,2,3;GET,a,,2,4,5;", "--field output=reply", exitHolds, ""},
		{"op,counter,by,reply,start_ms,end_ms;INCRBY,a,2,2,0,1;INCRBY,b,3,3,2,3;GET,a,,5,4,5;", "--field output=reply", exitViolated, ""},
		{fmt.Sprintf(snapshots, 2, 8), "", exitHolds, "model bank"},
		{fmt.Sprintf(snapshots, 2, 5), "", exitViolated, "add up to 7"},
		{`op,from,to,amount,result,start_ms,end_ms;audit,,,,a=5 b=5,0,1;transfer,a,b,3,,2,3;audit,,,,a=2 b=5,4,5;`, "", exitViolated, "add up to 7"},
		{cents + "audit,,,,a=996.50 b=3.50,4,5;", "", exitHolds, "multiplied by 10"},
		{cents + "audit,,,,a=996.50 b=3.25,4,5;", "", exitViolated, ""},
		{versioned + "put,c,2,3,4,5;get,c,,3,6,7;", "", exitHolds, ""},
		{versioned + "put,c,1,3,4,5;get,c,,3,6,7;", "", exitViolated, ""},
		{strings.Replace(versioned, "expected_version", "guard", 1), "--field condition=guard", exitUsage, "--field expected-version=guard"},
		{"op,value,status,start_ms,end_ms;put,1,200,0,1;delete,,404,2,3;", "", exitViolated, ""},
		{"op,value,status,start_ms,end_ms;put,1,200,0,1;get,1,200,1,2;delete,,404,2,3;get,,404,4,5;", "--returns delete=none", exitHolds, ""},
		// A completion that has only lost its client is no remark.
		{enqueued + `{"type":"ok"};`, "", exitUsage, "expected a"},
	} {
		text := strings.ReplaceAll(test.text, ";", "\n")
		out, code := stalemate(t, text, strings.Fields("check - "+test.flags)...)
		if code != test.code || !strings.Contains(strings.Join(strings.Fields(out), " "), test.says) {
			t.Errorf("%s: expected exit code %d and %q, found %d:\n%s%s", test.flags, test.code, test.says, code, text, out)
		}
	}
}
