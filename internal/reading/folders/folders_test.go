package folders

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

const (
	edn    = "{:process 0, :type :invoke, :f :write, :value 1}\n{:process 0, :type :ok, :f :write, :value 1}\n"
	txt    = "0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n"
	calls  = `{"client": 1, "op": "put", "key": "a", "value": 1, "call": 1, "return": 2}` + "\n"
	leader = "[2025-03-04 09:00:00,100] INFO [Broker id=1] Leader p-0 starts at leader epoch 3 from offset 0 (state.change.logger)\n"
	binary = "\x00\xfe\x01\xff"
)

func command(line string) string {
	return "2025-01-01 10:00:00,000{GMT}\tINFO\t[jepsen test runner] jepsen.core: Command line:\nlein run test " + line + "\n"
}

func testMap(entries string) string {
	return "2025-01-01 10:00:00,001{GMT}\tINFO\t[jepsen test runner] jepsen.core: Running test:\n{:args []\n " + entries + "}\n\n"
}

func gzipped(text string) string {
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	_, _ = z.Write([]byte(text))
	_ = z.Close()
	return b.String()
}

// tree has the content of files by path. A content of "-> target" makes a link.
type tree map[string]string

func (files tree) write(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		err := os.MkdirAll(filepath.Dir(path), 0o777)
		if target, link := strings.CutPrefix(text, "-> "); err == nil && link {
			err = os.Symlink(target, path)
		} else if err == nil {
			err = os.WriteFile(path, []byte(text), 0o666)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestWhatIsTaken(t *testing.T) {
	const older, newer = "a/20240101T100000.000Z/", "b/20250101T100000.000Z/"
	noise := strings.Repeat("\tat some.Class.method(Class.java:1)\n", 2000)
	for _, c := range []struct {
		name  string
		files tree
		taken string
		left  skipReason // one of the reasons
		doubt bool
	}{
		{"the newest run", tree{older + "history.edn": edn, newer + "history.edn": edn}, newer + "history.edn", otherRun, false},
		{"the linked run and a newer one", tree{older + "history.edn": edn, newer + "history.edn": edn, "latest": "-> " + older, "current": "-> " + newer}, "latest/history.edn " + newer + "history.edn", "", false},
		{"a link to nothing", tree{older + "history.edn": edn, "latest": "-> gone"}, older + "history.edn", "", false},
		{"no older run for an aborted one", tree{older + "history.edn": edn, newer + logFile: command("")}, newer + logFile, otherRun, false},
		{"our own store", tree{older + "run.json": "{}", newer + "run.json": "{}"}, strings.TrimSuffix(newer, "/"), otherRun, false},
		{"two stores", tree{"x/" + older + "history.edn": edn, "y/" + newer + "history.edn": edn}, "x/" + older + "history.edn y/" + newer + "history.edn", "", false},
		{"a stray log", tree{logFile: command(""), "store/" + older + "history.edn": edn}, "store/" + older + "history.edn", unknown, false},
		{"one form", tree{"history.edn": edn, "history.txt": txt, logFile: txt, "independent/1/history.edn": edn}, "history.edn", partOfRun, false},
		{"an empty form", tree{"history.edn": "", "history.txt.gz": gzipped(txt)}, "history.txt.gz", incomplete, false},
		{"forms that are cut off", tree{"history.edn": edn + "{:pro", "history.txt": txt + "0\t:inv", logFile: noise + txt + txt}, logFile, incomplete, false},
		{"a renamed history", tree{"mine.edn": edn, logFile: txt}, "mine.edn", sameHistory, false},
		{"Maelstrom's polls", tree{"history.edn": edn, "history.txt": txt, logFile: command("-w kafka --bin x")}, "history.txt", lacksPolls, false},
		{"unrelated histories", tree{"history.edn": edn, "x/y": calls, "config.json": `{"nodes": 3}`, "core": binary}, "history.edn x/y", unknown, false},
		{"damaged histories", tree{"a": calls, "b": "{" + calls, "c": "{:x}\n" + edn}, "a b c", "", false},
		{"histories that need a flag", tree{"a": `[{"ClientId": 1, "Input": {"Q": []}, "T": [1, 2]}]`, "b": "thread;op;t0;t1\n", "c": `{"clients": 3, "op": "mixed"}`}, "a b", unknown, false},
		{"logs beside a history", tree{"h": edn, "n1/server.log": leader}, "h", besideHistory, false},
		{"etcd", tree{"client-1/operations.json": calls, "client-2/operations.json": calls, "client-3/operations.json": "", "client-3/watch.json": "{}"},
			"client-1/operations.json client-2/operations.json", notOperations, false},
		{"rotated logs", tree{"1/s.log": leader, "1/s.log.1.gz": gzipped(leader), "2/late": noise + leader, "2/hole": strings.Repeat("\x00", 3*headBytes) + "\n" + leader, "2/gc.log": noise},
			"1/s.log 1/s.log.1.gz 2/hole 2/late", unknown, false},
		{"zeros, and a line without end", tree{"s.log": leader, "index": strings.Repeat("\x00", 2<<20), "blob": strings.Repeat("x", 2<<20)}, "s.log", unknown, false},
		{"loops", tree{"a/s.log": leader, "a/up": "-> ..", "a/out": "-> ../..", "a/same": "-> s.log", "b": "-> a"}, "a/s.log", repeated, false},
		{"a link to itself", tree{"s.log": leader, "self": "-> self"}, "s.log", unreadable, true},
		{"bzip2", tree{"1/s.log": leader, "2/s.log.bz2": "BZh91AY"}, "1/s.log", packed, true},
		{"damaged gzip", tree{"h": edn, "h2.gz": gzipped(edn)[:11]}, "h", unreadable, true},
		{"an archive of a broker", tree{"1/s.log": leader, "2.zip": "PK\x03\x04"}, "1/s.log", archive, true},
		{"the archives of a program", tree{"logs/s.log": leader, "libs/a.jar": "PK\x03\x04"}, "logs/s.log", unknown, false},
	} {
		found, err := Search(t.Context(), c.files.write(t), Options{})
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		taken := strings.ReplaceAll(found.listPaths(found.takenPaths(), true), ",", "")
		if taken != c.taken || (found.Doubt() != "") != c.doubt || (c.left != "" && !slices.ContainsFunc(found.left, func(e skippedEntry) bool { return e.why == c.left })) {
			t.Errorf("%s: %s; doubt: %q", c.name, found.Account(true), found.Doubt())
		}
	}
}

// Whatever the layout, each file is taken or left, itself or with a folder above it.
func TestEveryFileIsAccountedFor(t *testing.T) {
	dirs := []string{"", "", "a", "latest", "current", "client-1", "20240101T100000.000Z", "20250101T100000.000Z"}
	names := []string{"history.edn", "history.txt", logFile, resultsFile, "operations.json", "run.json", "test.jepsen", "x", "y"}
	texts := []string{edn, txt, calls, leader, binary, "", "hello\n"}
	for seed := range uint64(120) {
		r := rand.New(rand.NewPCG(seed, 0))
		pick := func(from []string) string { return from[r.IntN(len(from))] }
		files := tree{}
		for range 1 + r.IntN(7) {
			files[filepath.Join(pick(dirs), pick(dirs), pick(names))] = pick(texts)
		}
		dir := files.write(t)
		found, err := Search(t.Context(), dir, Options{PreferLogs: seed%5 == 0})
		if err != nil {
			t.Fatal(err)
		}
		named := found.takenPaths()
		for _, e := range found.left {
			named = append(named, e.path)
		}
		for name := range files {
			if !slices.ContainsFunc(named, func(path string) bool { return isWithin(filepath.Join(dir, name), path) }) {
				t.Errorf("seed %d: %s is missing in: %s", seed, name, found.Account(true))
			}
		}
		slices.Sort(named)
		if len(slices.Compact(slices.Clone(named))) != len(named) {
			t.Errorf("seed %d: something is named twice in: %s", seed, found.Account(true))
		}
	}
}

func TestWhatATestRecords(t *testing.T) {
	const ours, theirs = ":db\n #object[maelstrom.db$db \"0x1\"]\n ", ":db\n #object[jepsen.etcd$db \"0x1\"]\n "
	const net = "{:net {:servers {:msg-count 1}}\n :workload "
	for _, c := range []struct{ log, results, want string }{
		{command("-w broadcast --bin x --node-count 3"), "", "set eventual 0"},
		{command("-w g-set --bin x --node-count 3 --concurrency 2n"), "{}", "set eventual 6"},
		{command("--workload=pn-counter --bin \"a -w kafka\" --concurrency 4 -- -w echo"), "{}", "counter eventual 4"},
		{command("--bin x --node-count 3"), "", "cas-register linearizable 0"},
		{command("-w txn-list-append --bin x"), "", "list-append strict-serializable 0"},
		{command("-w txn-rw-register --bin x --consistency-models read-committed,serializable"), "", "rw-register serializable 0"},
		{command("-w txn-rw-register --bin x --consistency-models serializable,strong-session-snapshot-isolation"), "", "rw-register strict-serializable 0 noted"},
		{command("-w txn-rw-register --bin x --consistency-models cursor-stability"), "", "rw-register strict-serializable 0 noted"},
		{testMap(ours + ":workload :g-counter\n :concurrency 5\n :consistency-models [:strict-serializable]"), "{}", "counter eventual 5"},
		{testMap(ours + ":gen {:a 1\n       :workload :echo}\n :consistency-models\n (:read-committed)\n :workload :txn-rw-register"), "", "rw-register read-committed 0"},
		{command("-w broadcast --bin x") + testMap(theirs+":workload :broadcast"), "", "- - 0"},
		{command("-w kafka"), "", "- - 0"},
		{testMap(theirs + ":expected-consistency-model :snapshot-isolation"), "", "- snapshot-isolation 0"},
		{"", net + "{:stable-count 3 :valid? false}}", "set eventual 0"},
		{"", net + "{:worst-realtime-lag {}}}", "log exactly-once 0"},
		{"", "{:stable-count 3 :never-read-count 0}", "- - 0 noted"},
		{"", "{:recovered-count 3 :unexpected-count 0 :duplicated-count 1}", "message-queue at-least-once 0"},
	} {
		for _, end := range []string{"\n", "\r\n"} {
			test := TestIn(tree{logFile: strings.ReplaceAll(c.log, "\n", end), resultsFile: c.results}.write(t))
			model, level := "-", verdicts.Level("-")
			if test.Model != (checker.Model{}) {
				model = test.Model.String()
			}
			if test.Level != "" {
				level = test.Level
			}
			got := fmt.Sprint(model, " ", level, " ", test.FinalReads, strings.Repeat(" noted", len(test.Notes)))
			if got != c.want {
				t.Errorf("got %s, want %s for\n%s%s", got, c.want, c.log, c.results)
			}
		}
	}
}
