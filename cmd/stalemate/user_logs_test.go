package main

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// checkUserLog runs check on some files in testdata/user-logs, and returns the output on one line.
func checkUserLog(t *testing.T, files, flags string) (string, int) {
	t.Helper()
	args := []string{"check"}
	for file := range strings.FieldsSeq(files) {
		args = append(args, filepath.Join("testdata", "user-logs", file))
	}
	out, code := stalemate(t, "", append(args, strings.Fields(flags)...)...)
	return strings.Join(strings.Fields(out), " "), code
}

func TestUserLogsGetTheRightAnswerOrAQuestion(t *testing.T) {
	t.Parallel()
	const verifiable = "verifiable/producer.jsonl verifiable/consumer.jsonl"
	for _, test := range []struct {
		files, flags string
		code         int
		says         string
	}{
		{"read-marked-mismatch.jsonl", "--word read:status:mismatch=ok", exitViolated, "get k -> 1"},
		{"polls-no-leader.csv", "--max-staleness 10s", exitViolated, "54000 ms"},
		{"release-failed.csv", "", exitViolated, "a gave up the lock (line 5)"},
		{"crash-then-failed-attempt.csv", "--function acquire_failed=none", exitUndecided, "had died"},
		{"renews-after-takeover.csv", "", exitViolated, "a worked without the lock"},
		{"jmeter-slow-write.jtl", "--mapping ../../examples/logs/jmeter.yaml", exitHolds, ""},
		{"blames-the-successor.jsonl", "--require none --fail-on stale-leader", exitUndecided, ""},
		{"retry-in-another-partition.csv", "--require at-least-once", exitHolds, ""},
		{"workers-on-two-hosts.csv", "--strict-input", exitUsage, "the field host"},
		{"two-jobs-overlap.csv", "--strict-input", exitUsage, "the field job"},
		{"same-term.jsonl", "", exitViolated, "the term 2 was given out twice"},
		{"raft-events.jsonl", "", exitUndecided, "the lead never moved"},
		{"per-instance/app-a.jsonl per-instance/app-b.jsonl", "--merge --verbose", exitViolated, "each file names the instance"},

		{verifiable, "--merge", exitViolated, "producer.jsonl:3"},
		{verifiable, "--merge --field f=name --function producer_send_success=send,record_data=poll", exitViolated, "lost"},
		{"kafka-4.3/producer.jsonl kafka-4.3/consumer.jsonl", "--merge", exitHolds, "4 of unknown outcome"},
		{"kafka-4.3/producer.jsonl kafka-4.3/not-verbose.jsonl", "--merge", exitUsage, "with --verbose"},
		{"no-partition/sent.csv no-partition/received.csv", "--merge", exitHolds, ""},
		{"float-offsets.jsonl", "", exitHolds, ""},

		{"logfmt-stale.log", "", exitViolated, "no requests: 1"},
		{"start-line.jsonl", "", exitViolated, "no requests: 1"},
		{"client-names.csv", "", exitViolated, "15 3.200000 3.212000 Thread-1 db-b put cart:42 6"},

		{"unknown-times.jsonl", "", exitUsage, "--field call=invoke_mono_ns,return=reply_mono_ns"},
		{"metadata-shell.txt", "", exitFailed, "kafka-metadata-shell is not read"},
	} {
		if out, code := checkUserLog(t, test.files, test.flags); code != test.code || !strings.Contains(out, test.says) || strings.Contains(out, "=call") {
			t.Errorf("%s %s: expected exit code %d and %q, found %d:\n%s", test.files, test.flags, test.code, test.says, code, out)
		}
	}
}

func TestAQuestionAboutAUserLogOffersTheFlagThatIsRight(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		file, flag string
		code       int
	}{
		{"verify-ok-false.csv", "--word read:ok:false=ok", exitViolated},
		{"workers-on-two-hosts.csv", "--field node=worker|host", exitViolated},
		{"lock-for-each-job.csv", "--field key=job", exitHolds},
		{"roles-of-two-shards.csv", "--field key=shard", exitHolds},
		{"acquire-result-held.csv", "--word acquire:result:held=fail", exitHolds},
		{"two-jobs-overlap.csv", "--field key=job", exitViolated},
		{"two-jobs-healthy.csv", "--field key=job", exitHolds},
		{"two-shards.csv", "--field key=shard", exitHolds},
	} {
		if out, code := checkUserLog(t, test.file, ""); code != exitUsage || !strings.Contains(strings.ReplaceAll(out, "'", ""), test.flag) {
			t.Errorf("%s: expected a question with %s, found exit code %d:\n%s", test.file, test.flag, code, out)
		}
		if out, code := checkUserLog(t, test.file, test.flag); code != test.code {
			t.Errorf("%s %s: expected exit code %d, found %d:\n%s", test.file, test.flag, test.code, code, out)
		}
	}
}

func TestProofsKeepTheirReleasedFieldsBesideTheLogsOwnWords(t *testing.T) {
	t.Parallel()
	out, _ := checkUserLog(t, "client-names.csv", "--json")
	var v verdicts.Verdict
	if err := json.Unmarshal([]byte(out), &v); err != nil {
		t.Fatal(err)
	}
	w := v.Incident.Proof.Witness[1]
	if w.Index != 26 || w.Process != 3 || w.F != "write" || w.Line != 15 || w.Client != "Thread-1" || w.Function != "put" {
		t.Errorf("got %+v", w)
	}
}

func TestARefusalPointsToARecipeThatWorks(t *testing.T) {
	t.Parallel()
	const recipes = "../../examples/logs/"
	const logs = "testdata/user-logs/"
	for _, test := range []struct {
		file, recipe string
		code         int
	}{
		{recipes + "jmeter.jtl", "jmeter.yaml", exitViolated},
		{logs + "jmeter-slow-write.jtl", "jmeter.yaml", exitHolds},
		{logs + "jmeter-no-latency.jtl", "jmeter.yaml", exitHolds},
		{recipes + "k6.json", "k6.jq", exitViolated},
		{recipes + "otel.json", "otel.jq", exitViolated},
		{logs + "spans-console.json", "otel.jq", exitViolated},
		{logs + "spans-flat.jsonl", "otel.jq", exitViolated},
	} {
		t.Run(filepath.Base(test.file), func(t *testing.T) {
			if out, code := stalemate(t, "", "check", test.file); code != exitUsage || !strings.Contains(out, "examples/logs/"+test.recipe) {
				t.Errorf("expected a pointer to %s, found exit code %d:\n%s", test.recipe, code, out)
			}
			args := []string{"check", test.file, "--mapping", recipes + test.recipe}
			var converted []byte
			if filepath.Ext(test.recipe) == ".jq" {
				jq, err := exec.LookPath("jq")
				if err != nil {
					t.Skip("no jq: ", err)
				}
				if converted, err = exec.CommandContext(t.Context(), jq, "-c", "-f", recipes+test.recipe, test.file).Output(); err != nil {
					t.Fatal(err)
				}
				args = []string{"check", "-"}
			}
			if out, code := stalemate(t, string(converted), args...); code != test.code {
				t.Errorf("expected exit code %d, found %d:\n%s", test.code, code, out)
			}
		})
	}
}
