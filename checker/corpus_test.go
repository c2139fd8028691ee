package checker_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// corpusRow is one history that others recorded and judged.
type corpusRow struct{ path, model, verdict string }

// corpusModel says how the manifest's model is asked for here.
type corpusModel struct {
	model   checker.Model
	initial histories.Value
	keyed   bool
}

// corpusModels are the models that the manifest names and this package has.
var corpusModels = map[string]corpusModel{
	"cas-register":            {model: checker.CASRegister, initial: histories.Int(0)},
	"cas-register (init nil)": {model: checker.CASRegister},
	"cas-register (independent keys [k v], init nil)": {model: checker.CASRegister, keyed: true},
	"cas-register, independent [k v], 100 keys":       {model: checker.CASRegister, keyed: true, initial: histories.Int(0)},
	"register, independent string keys [\"node1\" v]": {model: checker.Register, keyed: true},
	"mutex":                      {model: checker.Mutex},
	"counter":                    {model: checker.Counter},
	"counter (independent keys)": {model: checker.Counter, keyed: true},
	"kv string append (get/put/append per :key, init \"\")": {model: checker.KeyValue, initial: histories.String("")},
	"multi-register {:x 0 :y 0}": {model: checker.Registers, initial: histories.Map(
		histories.Pair{Key: histories.Keyword("x"), Value: histories.Int(0)}, histories.Pair{Key: histories.Keyword("y"), Value: histories.Int(0)})},
	"set-full": {model: checker.Set},
}

// notModelled names what the manifest's other models are.
var notModelled = map[string]string{
	"list-append":                "transactions: see transactions_corpus_test.go",
	"list-append (serializable)": "transactions: see transactions_corpus_test.go",
	"rw-register":                "transactions: see transactions_corpus_test.go",
	"rw-register txn":            "transactions: see transactions_corpus_test.go",
	"long-fork (group-size 3)":   "transactions: see transactions_corpus_test.go",
	"bank":                       "transactions: see transactions_corpus_test.go",
	"kafka/zk":                   "logs of Kafka, not a history",
	"see SOURCES.md":             "documentation, not a history",
	"-":                          "not a history",
	"etcd watch (whole directory = one history)":                                               "etcd's own form, one file a client",
	"etcd ops (whole directory = one history)":                                                 "etcd's own form, one file a client",
	"register (monotonic versions, init nil)":                                                  "judged there by versions that the file does not hold",
	"event log write-start/read-start/write-ack/read-ack, keys key1..3, no client id, no time": "an event log without clients",
}

// otherwise are the files whose verdict here differs from the manifest's, and
// why that is right.
var otherwise = map[string]string{
	"knossos/data/cas-register/good/mongodb-v0-ack-rollback-9.edn":  "every operation failed, so that there is nothing to check",
	"knossos/data/cas-register/good/mongodb-v0-ack-rollback-10.edn": "every operation failed, so that there is nothing to check",
	"knossos/data/cas-register/good/mongodb-v0-ack-rollback-11.edn": "every operation failed, so that there is nothing to check",
	"elle-cli/histories/jepsen/counter.edn":                         "holds additions alone, so that nothing could contradict them",
	"elle-cli/histories/jepsen/counter.json":                        "holds additions alone, so that nothing could contradict them",
	"porcupine/test_data/jepsen/etcd_095.log":                       "is empty, so that there is nothing to check",
	"knossos/data/cas-register/good/mongodb-v0-ack-rollback-.edn":   "holds faults alone, so that there is nothing to check",
}

func corpus(t *testing.T) (root string, rows []corpusRow) {
	t.Helper()
	needs.Declare(t, needs.Corpus)
	root = filepath.Join("..", "..", "shared", "corpus")
	manifest, err := os.ReadFile(filepath.Join(root, "MANIFEST.tsv"))
	if err != nil {
		t.Skipf("the corpus of recorded histories is not here: %v", err)
	}
	for _, line := range strings.Split(strings.TrimSpace(string(manifest)), "\n")[1:] {
		f := strings.Split(line, "\t")
		rows = append(rows, corpusRow{f[0], f[1], f[2]})
	}
	return root, rows
}

func TestModelsHaveTheirNames(t *testing.T) {
	for _, m := range checker.Models() {
		if got, err := checker.ParseModel(m.String()); got != m || err != nil {
			t.Errorf("%v: %v, %v", m, got, err)
		}
	}
	if _, err := checker.ParseModel("shelf"); err == nil {
		t.Error("expected an error for a model that does not exist")
	}
}

func TestCorpusGetsItsKnownVerdicts(t *testing.T) {
	needs.Declare(t, needs.Long)
	root, rows := corpus(t)
	type count struct{ files, agreed int }
	var all count
	judged := map[string]count{}
	skipped := map[string]int{}
	for _, row := range rows {
		m, ok := corpusModels[row.model]
		if !ok {
			reason := notModelled[row.model]
			if reason == "" {
				t.Errorf("%s: no model and no reason for %q", row.path, row.model)
			}
			skipped[row.model+": "+reason]++
			continue
		}
		if m.model == checker.CASRegister && strings.HasPrefix(row.path, "elle-cli/") { // whose register starts empty
			m.initial = histories.Value{}
		}
		got, err := corpusVerdict(filepath.Join(root, row.path), m)
		if why, ok := otherwise[row.path]; ok {
			if err == nil {
				t.Errorf("%s: %s; found %s, expected an error", row.path, why, got)
			}
			skipped[row.path+": "+why]++
			continue
		}
		if err != nil {
			t.Errorf("%s: %v", row.path, err)
			continue
		}
		n := judged[m.model.String()]
		n.files++
		all.files++
		want := checker.Holds
		if strings.HasPrefix(row.verdict, "not-") || strings.HasPrefix(row.verdict, "invalid") {
			want = checker.Violated
		}
		if got != want {
			t.Errorf("%s: %s, %s expected (%s, %s)", row.path, got, want, row.model, row.verdict)
		} else {
			n.agreed++
			all.agreed++
		}
		judged[m.model.String()] = n
	}
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprint(w, "\nfiles\tagreed\tmodel\n")
	for _, name := range slices.Sorted(maps.Keys(judged)) {
		fmt.Fprintf(w, "%5d\t%6d\t%s\n", judged[name].files, judged[name].agreed, name)
	}
	fmt.Fprintf(w, "%5d\t%6d\tall\n\nfiles\tnot judged, and why\n", all.files, all.agreed)
	for _, what := range slices.Sorted(maps.Keys(skipped)) {
		fmt.Fprintf(w, "%5d\t%s\n", skipped[what], what)
	}
	if err := w.Flush(); err != nil {
		t.Fatal(err)
	}
	t.Log(b.String())
	if all.files == 0 {
		t.Error("nothing was read")
	}
}

func corpusVerdict(path string, m corpusModel) (checker.Answer, error) {
	h, err := histories.ReadFile(path, histories.ReadOptions{Keyed: m.keyed})
	if err != nil {
		return "", err
	}
	v, err := checker.Check(context.Background(), h, checker.Options{Model: m.model, Default: m.initial, Timeout: 3 * time.Minute})
	if err != nil {
		return "", err
	}
	if v.Kept == checker.Undecided {
		return v.Kept, errors.New(v.Reason)
	}
	return v.Kept, nil
}
