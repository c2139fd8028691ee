package transactions_test

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// elleLevels are the levels that Elle names and this package has, or the one that breaks by
// the same cycles.
var elleLevels = map[string][]checker.Level{
	"read-uncommitted": {checker.ReadUncommitted},
	"read-committed":   {checker.ReadCommitted},
	"read-atomic":      {checker.ReadAtomic},
	"cursor-stability": {checker.SnapshotIsolation},
	"consistent-view":  {checker.SnapshotIsolation},
	"repeatable-read":  {checker.RepeatableRead, checker.Serializable},
	"valid":            nil,
}

// decided are the levels of which Elle's weakest broken ones leave no doubt.
var decided = []checker.Level{checker.ReadUncommitted, checker.ReadCommitted, checker.SnapshotIsolation, checker.Serializable}

// corpusRow is one history that others recorded and judged.
type corpusRow struct{ path, model, verdict string }

func transactionCorpus(t *testing.T) (root string, rows []corpusRow) {
	t.Helper()
	needs.Declare(t, needs.Corpus)
	root = filepath.Join("..", "..", "..", "..", "shared", "corpus", "transactions")
	manifest, err := os.ReadFile(filepath.Join(root, "MANIFEST.tsv"))
	if err != nil {
		t.Skipf("the corpus of recorded transactions is not here: %v", err)
	}
	for _, line := range strings.Split(strings.TrimSpace(string(manifest)), "\n")[1:] {
		f := strings.Split(line, "\t")
		rows = append(rows, corpusRow{f[0], f[1], f[2]})
	}
	return root, rows
}

func judged(t *testing.T, path string) *checker.Verdict {
	t.Helper()
	h, err := histories.ReadFile(path, histories.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	v, err := checker.Check(t.Context(), h, checker.Options{Model: checker.ListAppend})
	if err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return v
}

func TestCorpusRandomTransactionsGetEllesVerdicts(t *testing.T) {
	needs.Declare(t, needs.Slow)
	root, rows := transactionCorpus(t)
	files := 0
	for _, row := range rows {
		if !strings.HasPrefix(row.path, "random/") {
			continue
		}
		files++
		_, names, _ := strings.Cut(row.verdict, "weakest broken: ")
		broken := map[checker.Level]bool{}
		for _, name := range strings.Fields(names) {
			for _, weakest := range elleLevels[name] {
				for _, l := range verdicts.Levels() {
					broken[l] = broken[l] || l.Implies(weakest)
				}
			}
		}
		v := judged(t, filepath.Join(root, row.path))
		for _, l := range decided {
			if got := v.Levels[l]; (got == checker.Violated) != broken[l] {
				t.Errorf("%s: %s is %s here; Elle: %s", row.path, l, got, row.verdict)
			}
		}
		if (v.Answer() == checker.Holds) != (row.verdict == "valid") {
			t.Errorf("%s: %s here; Elle: %s", row.path, v.Answer(), row.verdict)
		}
	}
	if files == 0 {
		t.Error("nothing was read")
	}
	t.Logf("%d files", files)
}

func TestCorpusTinyTransactionsGetTheVerdictOfEveryOrder(t *testing.T) {
	root, rows := transactionCorpus(t)
	levels := map[string]checker.Level{
		"strict-serializable": checker.StrictSerializable, "serializable": checker.Serializable,
		"snapshot-isolation": checker.SnapshotIsolation, "prefix": checker.PrefixConsistent,
	}
	files := 0
	for _, row := range rows {
		if !strings.HasPrefix(row.path, "tiny/") {
			continue
		}
		files++
		class, names, _ := strings.Cut(row.verdict, "; holds: ")
		v := judged(t, filepath.Join(root, row.path))
		if string(v.Class) != class {
			t.Errorf("%s: %s here, %s by every order", row.path, v.Class, row.verdict)
		}
		for name, l := range levels {
			want := checker.Violated
			if slices.Contains(strings.Fields(names), name) {
				want = checker.Holds
			}
			if v.Levels[l] != want {
				t.Errorf("%s: %s is %s here, %s by every order", row.path, l, v.Levels[l], want)
			}
		}
	}
	if files == 0 {
		t.Error("nothing was read")
	}
	t.Logf("%d files", files)
}

// recorded are the histories of Elle, elle-cli and PostgreSQL, with the class and the weakest
// isolation level that is broken.
var recorded = map[string]struct {
	class  checker.Class
	broken checker.Level
}{
	"elle/si-without-g-single.edn":        {checker.ClassOrderedLag, checker.RepeatableRead},
	"elle/huge-scc.edn.gz":                {checker.ClassOrderedLag, "strong-prefix-consistent"},
	"elle-cli/elle/list-append-gh-30.edn": {checker.ClassOrderedLag, checker.RepeatableRead},
	"elle-cli/elle/paper-example.json":    {checker.ClassDivergent, checker.SnapshotIsolation},
	"elle-cli/elle/rw-register.edn":       {checker.ClassDivergent, checker.ReadUncommitted},
	"elle-cli/elle/rw-register.json":      {checker.ClassDivergent, checker.ReadUncommitted},
	"elle-cli/jepsen/bank.edn":            {checker.ClassLinearizable, ""},
	"../mallory/results/history.edn":      {checker.ClassLinearizable, ""},
	"../mallory/results/history.txt":      {checker.ClassLinearizable, ""},
	"postgres/healthy-primary.jsonl.gz":   {checker.ClassLinearizable, ""},
	"postgres/healthy-standby.jsonl.gz":   {checker.ClassOrderedLag, "strong-prefix-consistent"},
	"postgres/healthy.jsonl.gz":           {checker.ClassDivergent, checker.PrefixConsistent},
}

func TestCorpusRecordedTransactionsGetTheirVerdicts(t *testing.T) {
	root, _ := transactionCorpus(t)
	for path, want := range recorded {
		h, err := histories.ReadFile(filepath.Join(root, path), histories.ReadOptions{})
		if err != nil {
			t.Fatal(err)
		}
		v, err := checker.Check(t.Context(), h, checker.Options{})
		if err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		if v.Class != want.class || want.broken != "" && !slices.Contains(v.WeakestBroken, want.broken) {
			t.Errorf("%s: %s, %v is broken; want %s and %s", path, v.Class, v.WeakestBroken, want.class, want.broken)
		}
	}
}

// sessions are what clients did, each a list of transactions, each a list of steps.
type sessions [][][]histories.Value

func (all sessions) judged(t *testing.T) *checker.Verdict {
	t.Helper()
	return all.judgedBy(t, "")
}

func (all sessions) judgedBy(t *testing.T, promise checker.Level) *checker.Verdict {
	t.Helper()
	var b histories.Builder
	for round, left := 0, true; left; round++ {
		left = false
		for client, txns := range all {
			if round >= len(txns) {
				continue
			}
			left = true
			for _, kind := range []histories.Type{histories.Invoke, histories.OK} {
				e := histories.Event{Process: histories.Process{Client: client}, Type: kind, F: "txn", Value: histories.List(txns[round]...), Time: histories.UnknownTime}
				if err := b.Add(&e); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	h, err := b.History()
	if err != nil {
		t.Fatal(err)
	}
	v, err := checker.Check(t.Context(), h, checker.Options{Model: checker.RWRegister, Promise: promise})
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// readAWDIT reads the form of AWDIT's tests: a step a line, "-----" between transactions and
// "=====" between sessions.
func readAWDIT(text string) (all sessions) {
	for session := range strings.SplitSeq(text, "=====") {
		var txns [][]histories.Value
		for txn := range strings.SplitSeq(session, "-----") {
			var steps []histories.Value
			for line := range strings.Lines(txn) {
				if f := strings.Fields(line); len(f) == 3 {
					steps = append(steps, histories.List(histories.String(f[0]), histories.String(f[1]), histories.String(f[2])))
				}
			}
			txns = append(txns, steps)
		}
		all = append(all, txns)
	}
	return all
}

// AWDIT's levels keep the order of each session. It has causal consistency, which lies
// between read atomic and prefix consistent.
func TestCorpusRegistersAgreeWithAWDIT(t *testing.T) {
	root, rows := transactionCorpus(t)
	files := 0
	for _, row := range rows {
		level, _, _ := strings.Cut(strings.TrimPrefix(row.path, "awdit/"), "/")
		if !strings.HasPrefix(row.path, "awdit/") {
			continue
		}
		files++
		text, err := os.ReadFile(filepath.Join(root, row.path))
		if err != nil {
			t.Fatal(err)
		}
		v := readAWDIT(string(text)).judged(t)
		if got := v.Levels["strong-session-read-committed"]; (got == checker.Violated) != (level == "none") {
			t.Errorf("%s: strong-session-read-committed is %s", row.path, got)
		}
		if got := v.Levels[checker.ReadAtomic]; got == checker.Violated && (level == "causal" || level == "read-atomic") {
			t.Errorf("%s: read-atomic is %s", row.path, got)
		}
		atomic := readAWDIT(string(text)).judgedBy(t, checker.StrongSessionReadAtomic)
		hasNoClients := atomic.Kept == checker.Undecided && atomic.WhyUndecided()[0].Code == verdicts.CodeNoClients
		if (atomic.Kept == checker.Holds || hasNoClients) != (level == "causal" || level == "read-atomic") {
			t.Errorf("%s: strong-session-read-atomic is %s", row.path, atomic.Kept)
		}
		if got := v.Levels["strong-session-prefix-consistent"]; got != checker.Violated && level != "causal" {
			t.Errorf("%s: strong-session-prefix-consistent is %s", row.path, got)
		}
	}
	if files == 0 {
		t.Error("nothing was read")
	}
	t.Logf("%d files", files)
}

// readIsoVista reads the form of IsoVista: w or r and (key,value,session,transaction), one a
// line.
func readIsoVista(text string) (all sessions) {
	last := ""
	for line := range strings.Lines(text) {
		f := strings.FieldsFunc(strings.TrimSpace(line), func(c rune) bool { return strings.ContainsRune("(),", c) })
		if len(f) != 5 {
			continue
		}
		session, err := strconv.Atoi(f[3])
		if err != nil {
			continue
		}
		for len(all) <= session {
			all = append(all, nil)
		}
		if f[3]+" "+f[4] != last {
			all[session] = append(all[session], nil)
		}
		last = f[3] + " " + f[4]
		txn := &all[session][len(all[session])-1]
		*txn = append(*txn, histories.List(histories.String(f[0]), histories.String(f[1]), histories.String(f[2])))
	}
	return all
}

func TestCorpusBugsThatIsoVistaFound(t *testing.T) {
	root, _ := transactionCorpus(t)
	for file, broken := range map[string]checker.Level{
		"dgraph_si.txt": "strong-session-snapshot-isolation", "pg_ser_bug.txt": "strong-session-serializable", "yugabyte_tcc.txt": "strong-session-prefix-consistent",
	} {
		text, err := os.ReadFile(filepath.Join(root, "isovista", file))
		if err != nil {
			t.Fatal(err)
		}
		v := readIsoVista(string(text)).judged(t)
		t.Logf("%s: %s is %s; %s: %s", file, broken, v.Levels[broken], v.Class, v.Reason)
		if v.Levels[broken] == checker.Holds {
			t.Errorf("%s: %s holds", file, broken)
		}
	}
}
