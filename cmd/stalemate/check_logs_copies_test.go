package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// inSavedCopies makes a copy of some saved output of Kafka's tools the working directory.
func inSavedCopies(t *testing.T) {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(root, "cmd", "stalemate", "testdata", "saved-copies"))); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
}

func TestSavedCopiesOfMetadata(t *testing.T) {
	inSavedCopies(t)
	for _, step := range []struct {
		args string
		code int
		says string
	}{
		{"all-agree --fail-on divergence", exitHolds, "copies of the metadata: ZooKeeper, broker 1, broker 2"},
		{"harmless-differences --fail-on divergence", exitHolds, "PASS: one order"},
		{"unpushed --fail-on divergence", exitUndecided, "item ZooKeeper broker 1 broker 2 class leader of orders-0 2 (epoch 1) 1 1 undecided"},
		{"unpushed/zookeeper.txt unpushed/kcat-1.txt", exitUndecided, "2 (epoch 1) in ZooKeeper; 1 in broker 1"},
		{"unpushed-logs", exitUndecided, "UNDECIDED: ZooKeeper has leader epoch 1 of orders-0 (leader 2), and by these logs that change reached no broker"},
		{"controller-and-brokers --fail-on divergence", exitUndecided, "2 (epoch 5) in controller 1's log; 1 in topics-1.txt and topics-3.txt"},
		{"set-by-hand.txt", exitUndecided, "set by hand without a new leader epoch"},
		{"topic-id --fail-on divergence", exitViolated, "item the controller broker 1 broker 2 class topic id of orders"},
		{"topic-id-line.log", exitViolated, "FAIL: broker 1 has the topic id S59mDeGMRECiI45Y_nj-jw for orders-0"},
		{"cluster-id.log --fail-on divergence", exitUndecided, "the cluster id AAAAAAAAQAAAAAAAAAAAAQ on its disk and was given BBBBBBBBQBBBBBBBBBBBBQ"},
		{"replicas-differ --fail-on divergence", exitUndecided, "replicas of orders-0 1,2 1,3"},
		{"partitions-differ --fail-on divergence", exitUndecided, "partition count of orders 1 3"},
		{"brokers-differ --fail-on divergence", exitUndecided, "broker 3 kafka-3:9092 missing"},
		{"znode-missing --fail-on divergence", exitUndecided, "no znode in ZooKeeper (zk3:2181)"},
		{"other-record --fail-on divergence", exitViolated, "FAIL: two metadata logs differ at offset 22"},
		{"two-snapshots", exitHolds, "snapshot 55, snapshot 70"},
		{"controller-znode.txt", exitFailed, "save `get /brokers/topics/T/partitions/N/state` for each partition"},
		{"nonode", exitUndecided, "registration of broker 3 missing"},
		{"zookeeper-unreachable", exitUndecided, "in place of an answer"},
		{"lists-differ", exitUndecided, "topic invoices exists missing"},
		{"list-only.txt", exitUndecided, "missing in a broker via kafka-2:9092"},
		{"wrapped-differs", exitUndecided, "1001,1003 in topics.txt"},
		{"listeners-in-zookeeper", exitHolds, "what these nodes wrote"},
		{"lasts", exitViolated, "FAIL: for 1m30s, the copies differ on the leader of orders-0"},
		{"caught-up --fail-on divergence", exitHolds, "PASS: broker 1 was behind"},
		{"two-controllers", exitUndecided, "the copies differ on the controller"},
		{"proven.txt", exitViolated, "There may be further divergences: the copies also differ on the ISR of orders-0."},
		{"metadata-shell.txt", exitFailed, "kafka-metadata-shell is not read"},
	} {
		out, code := stalemate(t, "", strings.Fields("check "+step.args)...)
		if code != step.code || !strings.Contains(strings.Join(strings.Fields(out), " "), step.says) {
			t.Errorf("%s: exit code %d:\n%s", step.args, code, out)
		}
	}
}

func TestUnrecognizedFileBesideSavedCopies(t *testing.T) {
	inSavedCopies(t)
	if err := os.WriteFile(filepath.Join("all-agree", "kcat-3.txt"), []byte("bash: kcat: command not found\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	out, code := stalemate(t, "", "check", "all-agree")
	if code != exitUndecided || !strings.Contains(out, filepath.Join("all-agree", "kcat-3.txt")+"; if that is no saved answer") {
		t.Errorf("exit code %d:\n%s", code, out)
	}
}

func TestEachReportHasTheDifferences(t *testing.T) {
	inSavedCopies(t)
	out, code := stalemate(t, "", strings.Fields("check unpushed --report junit=junit --report markdown=markdown --report json=json")...)
	if code != exitUndecided {
		t.Fatalf("exit code %d:\n%s", code, out)
	}
	for report, parts := range map[string][]string{
		"junit":    {"leader of orders-0  2 (epoch 1)", "No safe remedy is known"},
		"markdown": {"| leader of orders-0 |", "No safe remedy is known"},
		"json":     {`"differences"`, `"item": "leader of orders-0"`, `"remedies"`},
	} {
		text, err := os.ReadFile(report)
		if err != nil {
			t.Fatal(err)
		}
		for _, part := range parts {
			if !strings.Contains(string(text), part) {
				t.Errorf("the report in %s lacks %q:\n%s", report, part, text)
			}
		}
	}
	if out, _ := stalemate(t, "", "diff", "json", "json"); !strings.Contains(out, "this is a report on servers' logs") {
		t.Errorf("diff does not recognize the report:\n%s", out)
	}
}
