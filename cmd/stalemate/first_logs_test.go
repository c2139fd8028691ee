package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/formatstest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

func TestAUsersFirstLogGetsTheRightAnswer(t *testing.T) {
	t.Parallel()
	const (
		jmeter  = " --mapping ../../examples/logs/jmeter.yaml"
		methods = " --field f=msg --function kv.Get=read,kv.Put=write"
	)
	merged := func(folder string) string {
		files, _ := filepath.Glob("testdata/first-logs/" + folder + "/*")
		return strings.ReplaceAll(filepath.ToSlash(strings.Join(files, " ")), "testdata/first-logs/", "@") + " --merge"
	}
	for _, test := range []struct {
		args        string // @ stands for the folder
		code        int
		says, lacks string
	}{
		{"@stale.log", exitViolated, "", ""},
		{"@healthy.log", exitHolds, "4 lines, all used input line 1: client 1 writes 1 to k1; line 3: client 2 reads 1 from k1", ""},
		{"@stamped-stale.log", exitViolated, "", ""},
		{"@stamped-stale.log --ignore collector_time", exitViolated, "", ""},
		{"@stamped-healthy.log", exitHolds, "", "field collector_time"},
		{"@pod-prefix.log", exitViolated, "", ""},
		{"@compose-prefix.log", exitViolated, "", ""},
		{"@go-test.log", exitViolated, "served stale reads", ""},
		{"@transaction.jtl" + jmeter, exitViolated, "rows of a Transaction Controller: 2", ""},
		{"@transaction.jtl --strict-input" + jmeter, exitViolated, "", ""},
		{"@no-transaction.jtl" + jmeter, exitViolated, "", ""},
		{"@no-variables.jtl" + jmeter, exitUsage, "-Jsample_variables", ""},
		{merged("earlier-run"), exitHolds, "precede the first produced offset: 5", ""},
		{merged("two-producers"), exitHolds, "6 acknowledged messages", ""},
		{merged("float-partition"), exitHolds, "", ""},
		{merged("batch-lines"), exitViolated, "consumer.jsonl:7", ""},
		{merged("handover"), exitHolds, "went to several consumers", "went back"},
		{merged("acks-0"), exitHolds, "no send was acknowledged", "0 acknowledged"},
		{"@key-does-not-exist.txt", exitViolated, "-> nil", ""},
		{"@offsets-only.csv", exitViolated, "lost", ""},
		{"@nested-times.jsonl", exitViolated, "", ""},
		{"@nested-times.jsonl --field call=detail.started_ns,duration=detail.duration_ms", exitViolated, "", ""},
		{"@lease-words.log", exitViolated, "both acted as leader", ""},
		{"@etcd-status.json", exitUsage, "etcdctl endpoint status is not read", "--word"},
		{"@k6.csv", exitUsage, "k6.jq", ""},
		{"@otel-go.json", exitUsage, "otel.jq", ""},
		{"@version-3.9.log", exitHolds, "deposed leader", "Before Kafka 3.7"},
		{"@vanished-key.csv --initial 0 --fail-on lost-writes,divergence", exitViolated, "", ""},
		{"@lost-write-age.jsonl --log @lost-write-age.log.jsonl", exitViolated, "is lost", "61.3 s old"},
		{"@queue-duplicate.jsonl", exitViolated, "also an acknowledged message that nobody got (published orders ord-5, line 10)", ""},
		{"@queue-duplicate.jsonl --require at-least-once", exitUndecided, "--word undelivered=fail", ""},
		{"@queue-duplicate.jsonl --require at-least-once --word undelivered=fail", exitViolated, "lost", ""},
		{"@messages-without-offsets.jsonl", exitHolds, `line 2: c1 gets "m1" from t`, ""},
		{"@slog-closing-line.jsonl" + methods, exitViolated, "no requests: 1", ""},
		{"@slog-warning-line.jsonl" + methods + " --function reconnecting=none", exitViolated, "", ""},
		{"@slog-method-names.jsonl", exitUsage, "kv.Put=write", ""},
		{"@slog-method-names.jsonl" + methods, exitViolated, "", ""},
		{"@slog-start.log", exitHolds, "", ""},
		{"@drill.log --ignore host", exitViolated, "whether that is lag or a lost write", "client 11"},
		{"@drill.log --skip event --field node=host --require ordered-lag --fail-on lost-writes", exitUndecided, "final-reads", "--workload"},
		{"@drill-final-reads.log --skip event --initial 0 --fail-on lost-writes", exitViolated, "", ""},
		{"@drill-final-reads.log --field node=host --verbose", exitViolated, "began in line 4", "client 11"},
		{"@two-locks-on-two-hosts.csv", exitUsage, "FAIL if it is a part of the instance's name", ""},
		{"@renewals.csv --mapping @renewals.yaml --strict-input", exitHolds, "", ""},
		{"@commits.csv --mapping @commits.yaml --strict-input", exitHolds, "", ""},
		{"testdata/user-logs/retry-in-another-partition.csv", exitViolated, "in two partitions", ""},
	} {
		out, code := stalemate(t, "", strings.Fields("check "+strings.ReplaceAll(test.args, "@", "testdata/first-logs/"))...)
		out = strings.Join(strings.Fields(out), " ")
		if code != test.code || !strings.Contains(out, test.says) || (test.lacks != "" && strings.Contains(out, test.lacks)) {
			t.Errorf("%s: expected exit code %d and %q without %q, found %d:\n%s", test.args, test.code, test.says, test.lacks, code, out)
		}
	}
}

func TestTheWordsOfServicesAreUnderstood(t *testing.T) {
	t.Parallel()
	const (
		raft = `a  | 2026-03-02T10:00:01Z INFO became leader term=1;b  | 2026-03-02T10:00:02Z INFO granted vote candidate=a;`
		jobs = "ts_ms,event,job_id;0,job_enqueued,1;1,job_started,1;"
	)
	answerOf := map[int]string{exitHolds: "PASS", exitViolated: "FAIL", exitUndecided: "UNDECIDED"}
	for text, want := range map[string]int{
		raft + "a  | 2026-03-02T10:00:03Z WARN lost quorum, stepping down;b  | 2026-03-02T10:00:04Z INFO became leader term=2;b  | 2026-03-02T10:00:09Z INFO stepping down": exitHolds,
		raft + "b  | 2026-03-02T10:00:04Z INFO became leader term=2;a  | 2026-03-02T10:00:08Z WARN lost quorum, stepping down;b  | 2026-03-02T10:00:09Z INFO stepping down": exitUndecided,
		raft + "b  | 2026-03-02T10:00:04Z INFO became leader term=1;a  | 2026-03-02T10:00:08Z WARN lost quorum, stepping down;b  | 2026-03-02T10:00:09Z INFO stepping down": exitViolated,

		jobs + "2,job_failed,1;3,job_started,1;4,job_completed,1":                   exitHolds,
		jobs + "2,retry_scheduled,1;3,job_started,1;4,job_completed,1":              exitHolds,
		jobs + "2,job_completed,1;3,job_started,1;4,job_completed,1":                exitViolated,
		jobs + "2,job_completed,1;3,job_failed,1;4,job_started,1;5,job_completed,1": exitViolated,
		jobs + "2,job_enqueued,2;3,queue_empty,":                                    exitViolated,

		"ts_ms,msg,offset,order_id;0,Message delivered,0,a;1,Consumed record,0,a":                       exitHolds,
		"ts_ms,msg,offset,order_id;0,Message delivered,0,a;1,Consumed record,0,a;2,Consumed record,0,a": exitViolated,

		"polled_at,member,role,state;0s,a,primary,up;1s,b,replica,up;5s,a,,unreachable;6s,b,primary,up;10s,a,replica,up;11s,b,primary,up": exitHolds,
		"polled_at,member,role,state;0s,a,primary,up;1s,b,replica,up;5s,a,,unreachable;6s,b,primary,up;10s,a,primary,up;11s,b,primary,up": exitViolated,
	} {
		text = strings.ReplaceAll(text+";", ";", "\n")
		out, code := stalemate(t, text, "check", "-")
		// A word without a standard meaning may be asked about. One of the choices must then give the right answer.
		if code != want && (code != exitUsage || !strings.Contains(out, answerOf[want]+" if ")) {
			t.Errorf("expected exit code %d, found %d:\n%s%s", want, code, text, out)
		}
	}
}

func TestATimeoutIsNoBadInput(t *testing.T) {
	t.Parallel()
	for _, limit := range []string{"1ns", "3ms", "50ms"} {
		if out, code := stalemate(t, "", "check", "testdata/first-logs/many-clients.jsonl", "--timeout", limit); code != exitViolated && code != exitUndecided {
			t.Errorf("%s: exit code %d:\n%s", limit, code, out)
		}
	}
}

func TestACollectorChangesNoAnswer(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	collectors := []struct{ head, prefix, tail string }{
		{"", "[pod/drill-0/main] ", ""},
		{"Attaching to kv-store-1, drill-1\nkv-store-1  | Ready to accept connections, bits=64\n", "\x1b[36mdrill-1     |\x1b[0m ", "drill-1 exited with code 0\n"},
		{"-- Boot 5f3a --\n", "Mar 02 10:00:00 build-7 drill[812]: ", ""},
		{"=== RUN   TestGetAfterPut/mode=fast\n", "    drill_test.go:41: ", "--- FAIL: TestGetAfterPut (0.25s)\nFAIL\n"},
		{"=== RUN   TestGetAfterPut\n", "", "PASS\nok  \texample.com/drill\t0.3s\n"},
	}
	texts := []string{"client,op,key,value,start_ms,end_ms\n1,put,k,1,0,1\n1,put,k,2,2,3\n2,get,k,1,4,5\n"}
	for _, name := range []string{"healthy.log", "stale.log", "lease-words.log", "queue-duplicate.jsonl", "drill.log", "renewals.csv", "slog-warning-line.jsonl"} {
		text, _ := os.ReadFile("testdata/first-logs/" + name)
		texts = append(texts, string(text))
	}
	for seed := range uint64(20 + scale.Count(t, 400)) {
		text := formatstest.New(seed).Text
		isOneObjectPerLine := strings.Count("\n"+text, "\n{\"") == strings.Count(text, "}\n") && strings.HasSuffix(text, "}\n")
		if strings.HasPrefix(text, `{"`) && isOneObjectPerLine {
			texts = append(texts, text)
		}
	}
	for _, text := range texts {
		_, want := stalemate(t, text, "check", "-")
		for _, c := range collectors {
			collected := c.head
			for line := range strings.Lines(text) {
				collected += c.prefix + line
			}
			if out, code := stalemate(t, collected+c.tail, "check", "-"); code != want {
				t.Errorf("expected exit code %d, found %d:\n%s%s", want, code, collected, out)
			}
		}
	}
}

func TestThePartsOfAPrefixAreOnlyCandidates(t *testing.T) {
	t.Parallel()
	// Both containers have a worker 1. These are two clients, and the containers are no servers.
	const requests = `db | time=2026-03-02T10:00:00Z level=info msg="applied put request"
a  | time=2026-03-02T10:00:01Z worker=1 op=put key=k value=1 took=1ms
b  | time=2026-03-02T10:00:02Z worker=1 op=put key=k value=2 took=1ms
b  | time=2026-03-02T10:00:03Z worker=1 op=get key=k value=2 took=1ms
a  | time=2026-03-02T10:00:04Z worker=1 op=get key=k value=1 took=1ms
`
	if out, code := stalemate(t, requests, "check", "-", "--ignore", "container"); code != exitViolated || !strings.Contains(out, "the system served stale reads") {
		t.Errorf("exit code %d:\n%s", code, out)
	}
	// The holders overlap by their own clocks. A line may reach the collector late, so its times do not excuse that.
	const lock = `[pod/a/main] 2026-03-02T10:00:00.1Z ts=2026-03-02T10:00:00Z event=acquired
[pod/a/main] 2026-03-02T10:00:05.1Z ts=2026-03-02T10:00:05Z event=released
[pod/b/main] 2026-03-02T10:00:06.1Z ts=2026-03-02T10:00:04Z event=acquired
[pod/b/main] 2026-03-02T10:00:09.1Z ts=2026-03-02T10:00:09Z event=released
`
	for flags, want := range map[string]int{"": exitViolated, "--field time=collector_time": exitHolds} {
		if out, code := stalemate(t, lock, strings.Fields("check - "+flags)...); code != want {
			t.Errorf("%s: exit code %d:\n%s", flags, code, out)
		}
	}
}

func TestMergedProgramsMayUseDifferentNames(t *testing.T) {
	t.Parallel()
	const sent = `{"timestamp":"2026-03-02T10:00:00Z","event":"message.published","messageId":7}` + "\n"
	const received = `time=2026-03-02T10:00:01Z level=INFO msg="message received" messageId=7` + "\n"
	for deliveries, want := range map[int]int{1: exitHolds, 2: exitViolated} {
		dir := folderWith(t, map[string]string{"producer.jsonl": sent, "consumer.log": strings.Repeat(received, deliveries)})
		if out, code := stalemate(t, "", "check", filepath.Join(dir, "producer.jsonl"), filepath.Join(dir, "consumer.log"), "--merge"); code != want {
			t.Errorf("%d deliveries: exit code %d:\n%s", deliveries, code, out)
		}
	}
}

func TestAGroupInSeveralFilesMustNotGetAMessageTwice(t *testing.T) {
	t.Parallel()
	const header = "ts_ms,event,group,offset,value\n"
	dir := folderWith(t, map[string]string{"p.csv": header + "1,produce,,0,a\n", "c1.csv": header + "2,consume,g,0,a\n", "c2.csv": header + "3,consume,g,0,a\n"})
	for flags, want := range map[string]int{"": exitViolated, "--require at-least-once": exitHolds, "--field process=group": exitUndecided} {
		if out, code := stalemate(t, "", append([]string{"check", dir, "--merge"}, strings.Fields(flags)...)...); code != want {
			t.Errorf("%s: exit code %d:\n%s", flags, code, out)
		}
	}
}

func TestALastLineThatIsCutOffIsReported(t *testing.T) {
	t.Parallel()
	for _, format := range []struct{ head, line string }{
		{"", `{"client":1,"op":"%s","key":"k","value":"%s","start_ms":%d,"end_ms":%d}`},
		{"client,op,key,value,start_ms,end_ms\n", `1,%s,k,"%s",%d,%d`},
		{"", `client=1 op=%s key=k value="%s" start_ms=%d end_ms=%d`},
	} {
		whole := format.head + fmt.Sprintf(format.line+"\n", "put", "a b", 10, 20) + fmt.Sprintf(format.line+"\n", "get", "a b", 30, 40)
		if out, code := stalemate(t, whole, "check", "-"); code != exitHolds || strings.Contains(out, "cut off") {
			t.Errorf("exit code %d:\n%s%s", code, whole, out)
		}
		last := fmt.Sprintf(format.line, "get", "a b", 500, 600)
		for length := 1; length < len(last); length++ {
			// In a table, the last number may be cut off unnoticed, and the whole operation has then been read.
			mayLookWhole := !strings.HasPrefix(last, "{") && length > len(last)-len("600")
			out, code := stalemate(t, whole+last[:length], "check", "-")
			isRightCode := code == exitUndecided || (mayLookWhole && code == exitHolds)
			if !isRightCode || !strings.Contains(strings.Join(strings.Fields(out), " "), "cut off") {
				t.Errorf("exit code %d:\n%s\n%s", code, whole+last[:length], out)
			}
		}
	}
}

func TestPollsCountEveryEpochAndTryEveryColumn(t *testing.T) {
	t.Parallel()
	const header = "ts_ms,broker,leader,leader_epoch,region "
	for _, test := range []struct {
		rows string
		code int
	}{
		{"0,1,1,5,eu 10,2,1,5,eu 20,1,,4,eu", exitViolated},
		{"0,1,1,4,eu 10,2,1,4,eu 20,1,-1,5,eu 30,1,1,4,eu", exitViolated},
		{"0,1,1,4,eu 10,2,1,4,eu 20,1,-1,5,eu 30,1,2,6,eu", exitHolds},
		{"0,1,1,4,eu 10,2,1,4,eu 20,1,-1,0,eu 30,1,1,4,eu", exitHolds}, // a node that starts up
		// Two clusters, with different names of brokers or with the same.
		{"0,1,1,4,eu 1,2,1,4,eu 2,3,3,4,us 3,4,3,4,us", exitUsage},
		{"0,1,1,4,eu 1,2,1,4,eu 2,1,2,4,us 3,2,2,4,us 10,1,1,4,eu 11,2,1,4,eu 12,1,2,4,us 13,2,2,4,us", exitUsage},
	} {
		text := strings.ReplaceAll(header+test.rows+" ", " ", "\n")
		if out, code := stalemate(t, text, "check", "-"); code != test.code || (code == exitUsage && !strings.Contains(out, "--field key=region")) {
			t.Errorf("expected exit code %d, found %d:\n%s%s", test.code, code, text, out)
		}
	}
}
