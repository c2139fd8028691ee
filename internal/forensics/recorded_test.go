package forensics

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// recordedRun returns the files of an archive in testdata whose names begin with a pattern. It removes that beginning,
// and joins the files that then have one name.
func recordedRun(t *testing.T, archive, pattern string) (logs []*log) {
	t.Helper()
	packed, err := os.ReadFile("testdata/" + archive + ".txt.gz")
	if err != nil {
		t.Fatal(err)
	}
	in, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(in)
	if err != nil {
		t.Fatal(err)
	}
	wanted := regexp.MustCompile("^" + pattern + "/(.*) --$")
	byName := map[string]*log{}
	for part := range strings.SplitSeq("\n"+string(text), "\n-- ") {
		lines := strings.Split(part, "\n")
		m := wanted.FindStringSubmatch(lines[0])
		if m == nil {
			continue
		}
		if byName[m[1]] == nil {
			byName[m[1]] = file(m[1])
			logs = append(logs, byName[m[1]])
		}
		byName[m[1]].lines = append(byName[m[1]].lines, lines[1:]...)
	}
	return logs
}

var recordedKafkas = []string{"kafka-3.9.2", "kafka-4.3.1"}

// phases returns a pattern for the folders of some phases, such as "1-5".
func phases(numbers string) string { return "[" + numbers + "][^/]*" }

// cuts returns some logs as people paste them.
func cuts(logs []*log, greps ...string) map[string][]*log {
	all := map[string][]*log{"whole": logs}
	for _, l := range logs {
		for _, words := range greps {
			lacks := func(line string) bool {
				return !slices.ContainsFunc(strings.Split(words, "|"), func(word string) bool { return strings.Contains(line, word) })
			}
			all["grep "+words] = append(all["grep "+words], &log{l.name, slices.DeleteFunc(slices.Clone(l.lines), lacks)})
		}
		all["tail"] = append(all["tail"], &log{l.name, l.lines[max(0, len(l.lines)-25):]})
		for _, name := range []string{"broker-1", "broker-2", "broker-3", "server.log", "state-change.log"} {
			if !strings.Contains(l.name, name) {
				all["without "+name] = append(all["without "+name], l)
			}
		}
	}
	return all
}

func TestOrdinaryEventsAccuseNobody(t *testing.T) {
	for _, kafka := range recordedKafkas {
		for _, numbers := range []string{"2", "1-4", "1-5", "3-5"} {
			for cut, logs := range cuts(recordedRun(t, kafka, phases(numbers)), "orders-0", "moved-0", "risky", "eader", "poch", "Fetcher", "starts at|runcat") {
				for _, f := range judge(t, logs...).Findings {
					if f.Kind != DroppedRecords {
						t.Errorf("%s, phases %s, %s: %s", kafka, numbers, cut, f.Text)
					}
				}
			}
		}
	}
}

func TestARealFaultIsNamedOrWhatHidesIt(t *testing.T) {
	for _, kafka := range recordedKafkas {
		for _, fault := range []struct{ phases, partition, broker, reason string }{
			{"1-6", "orders-1", "2", "broker 2 still leads"},
			{"1-8", "orders-1", "2", "broker 2 was a deposed leader"},
			{"9", "risky-0", "1", "risky-0 lost 1"},
		} {
			hiddenBy := map[string]string{
				"without broker-" + fault.broker: "the roles of broker " + fault.broker, "without state-change.log": "from state-change.log",
				"without server.log": "which are in server.log", "tail": "before and after these lines",
			}
			for cut, logs := range cuts(recordedRun(t, kafka, phases(fault.phases)), fault.partition) {
				r := judge(t, logs...)
				if !strings.Contains(r.Reason, fault.reason) && (hiddenBy[cut] == "" || !strings.Contains(fmt.Sprint(r.NotChecked), hiddenBy[cut])) {
					t.Errorf("%s, phases %s, %s: %s\n%q", kafka, fault.phases, cut, r.Reason, r.NotChecked)
				}
				if cut == "whole" && strings.Contains(fmt.Sprint(r.NotChecked), "add the") {
					t.Errorf("%s, phases %s: asks for what it has: %q", kafka, fault.phases, r.NotChecked)
				}
			}
		}
	}
}

// reasonsOfEnsembles has what is wrong in each recorded state of ZooKeeper.
var reasonsOfEnsembles = map[string]string{
	"fresh": "", "healthy": "", "restarted": "", "emptied-one": "",
	"crashed": "did not answer", "cut-off": "two leaders: zk3.txt is a stale leader|more than one leader", "cut-off-later": "does not serve",
	"standalone": "zk3.txt is standalone", "no-quorum": "no leader", "read-only": "zk1.txt is read-only", "emptied-all": "lost data",
}

func TestRealEnsembles(t *testing.T) {
	for _, version := range []string{"3.5.10", "3.9.5", "3.9.5-prometheus"} {
		for state, reason := range reasonsOfEnsembles {
			for _, word := range []string{"srvr", "mntr"} {
				logs := recordedRun(t, "zookeeper", version+"/"+state+"/"+word)
				r := judge(t, logs...)
				if (r.Verdict == OneOrder) != (reason == "") || !regexp.MustCompile(reason).MatchString(r.Reason) {
					t.Errorf("%s, %s, %s: %s: %s", version, state, word, r.Verdict, r.Reason)
				}
			}
		}
	}
	if r := judge(t, recordedRun(t, "zookeeper", "3.5.10/multi/srvr")...); r.Verdict != Undecided || r.Counts[Differ] == 0 {
		t.Errorf("during a multi: %s: %s", r.Verdict, r.Reason)
	}
}

func TestTwoSystemsGetTheWorseAnswer(t *testing.T) {
	rank := func(logs []*log) int {
		return slices.Index([]string{OneOrder, OrderedLag, Undecided, Divergent}, judge(t, logs...).Verdict)
	}
	ensembles := [][]*log{texts(srvr("0x1", 5)), texts(mntr(5, 1)), texts("Ncat: Connection refused.")}
	for state := range reasonsOfEnsembles {
		ensembles = append(ensembles, recordedRun(t, "zookeeper", "3.9.5/"+state+"/srvr"))
	}
	kafkas := [][]*log{one(leaderFrom(1, 3, 0)), one(truncates(1, 5))}
	for _, numbers := range []string{"4", "56", "9"} {
		kafkas = append(kafkas, recordedRun(t, recordedKafkas[0], phases(numbers)))
	}
	for i, kafka := range kafkas {
		alone := rank(kafka)
		for _, ensemble := range ensembles {
			if got, want := rank(slices.Concat(kafka, ensemble)), max(alone, rank(ensemble)); got != want {
				t.Errorf("Kafka %d with %q: rank %d, want %d", i, ensemble[0].lines, got, want)
			}
		}
	}
}

func TestMoreAnswersHideNoTrouble(t *testing.T) {
	answers := []string{
		srvr("0x300000001", 5), srvr("0x300000001", 6), srvr("0x400000001", 5), leading(srvr("0x300000001", 5)), leading(srvr("0x400000001", 5)),
		mntr(5, 0), mntr(5, 2), srvr("0xg", 5), "Mode: standalone", "This ZooKeeper instance is not currently serving requests",
	}
	for seed := range uint64(scale.Count(t, 3000)) {
		random := rand.New(rand.NewPCG(seed, 0))
		given := []string{answers[3], answers[0]} // so nothing is missing that a further answer may supply
		troubled := false
		for range 3 {
			given = append(given, answers[random.IntN(len(answers))])
			verdict := judge(t, texts(given...)...).Verdict
			passes := verdict == OneOrder || verdict == OrderedLag
			if troubled && passes {
				t.Fatalf("seed %d: the last answer hides a doubt: %q", seed, given)
			}
			troubled = !passes
		}
	}
}

func TestADamagedNumberIsADoubt(t *testing.T) {
	number := regexp.MustCompile(`(Zxid: 0x|Node count: |Outstanding: |znode_count\t|mismatches_count\t|starts at leader epoch |State\(offset=|` +
		`with state LeaderAndIsr\(leader=|from offset |(,|and) high watermark |Current leader is )\d`)
	for _, logs := range [][]*log{
		recordedRun(t, "zookeeper", "3.5.10/healthy/srvr"), recordedRun(t, "zookeeper", "3.9.5-prometheus/healthy/mntr"),
		recordedRun(t, recordedKafkas[0], phases("4")), recordedRun(t, recordedKafkas[1], phases("4")),
	} {
		damaged := 0
		for _, l := range logs {
			for i, line := range l.lines {
				for _, at := range number.FindAllStringIndex(line, -1) {
					l.lines[i] = line[:at[1]] + "Z" + line[at[1]:]
					if r := judge(t, logs...); r.Verdict != Undecided || !strings.Contains(r.Reason, fmt.Sprint(l.name, ":", i+1)) {
						t.Errorf("%s: %s: %s", l.lines[i], r.Verdict, r.Reason)
					}
					damaged++
				}
				l.lines[i] = line
			}
		}
		if damaged == 0 || judge(t, logs...).Verdict != OneOrder {
			t.Errorf("%s tests nothing", logs[0].name)
		}
	}
}
