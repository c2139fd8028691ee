package judge

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

var readPaths = []string{"a", "b"}

// randomHistory returns the JSONL of some writes, and of reads that may return any value so far.
func randomHistory(r *rand.Rand) string {
	var text strings.Builder
	position := 0
	operation := func(f, path string, value int) {
		process := r.IntN(3)
		for _, kind := range []string{"invoke", "ok"} {
			fmt.Fprintf(&text, `{"index":%d,"time":%d,"process":%d,"type":%q,"f":%q,"path":%q,"value":%d}`+"\n", position, position*1e6, process, kind, f, path, value)
			position++
		}
	}
	for written := range 1 + r.IntN(4) {
		operation("write", "", written)
		for range 1 + r.IntN(2) {
			operation("read", readPaths[r.IntN(len(readPaths))], max(0, written-r.IntN(5)/3))
		}
	}
	return text.String()
}

// randomPolicy returns no policy, or one with random levels, limits and allowances.
func randomPolicy(r *rand.Rand) *policy.Policy {
	if r.IntN(8) == 0 {
		return nil
	}
	levels := slices.DeleteFunc(verdicts.Levels(), func(l verdicts.Level) bool { return checker.Register.Ask(l) != nil })
	required := map[string]policy.Requirement{}
	for _, path := range append([]string{policy.Every, verdicts.Together}, readPaths...) {
		if r.IntN(2) == 0 {
			required[path] = policy.Requirement{Level: levels[r.IntN(len(levels))], MaxStaleness: time.Duration(r.IntN(2)) * time.Hour, Line: 1}
		}
	}
	p := &policy.Policy{Name: policy.File, Require: map[string]map[string]policy.Requirement{policy.Every: required}}
	percent := []int{0, 80, 100}[r.IntN(3)]
	for _, kind := range verdicts.Kinds() {
		if r.IntN(100) < percent {
			p.Allow = append(p.Allow, policy.Allowance{Kind: kind, System: policy.Every, Path: policy.Every, Expires: time.Now()})
		}
	}
	return p
}

func runFiles(history string, outcome runs.Outcome) fstest.MapFS {
	info := fmt.Sprintf(`{"version": %d, "name": "a", "system": "a", "model": "register", "outcome": %q, "settings": {"time": "1m"}}`, runs.Version, outcome)
	return fstest.MapFS{runs.InfoFile: {Data: []byte(info)}, runs.HistoryFile: {Data: []byte(history)}}
}

func readRun(t *testing.T, files fstest.MapFS) Subject {
	t.Helper()
	s, err := ReadRun("a", files)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// storeVerdict adds the verdict on a run to its files.
func storeVerdict(t *testing.T, files fstest.MapFS) fstest.MapFS {
	t.Helper()
	text, err := runcheck.VerdictJSON(Judge(t.Context(), readRun(t, files), Options{}).Verdict)
	if err != nil {
		t.Fatal(err)
	}
	files[runs.VerdictFile] = &fstest.MapFile{Data: text}
	return files
}

func TestNoPolicyPassesASubjectInDoubt(t *testing.T) {
	unread := verdicts.Note{Code: verdicts.CodeFilesUnread, Text: "a file was not read"}
	counts := map[verdicts.Answer]int{}
	for seed := range uint64(scale.Count(t, 2000)) {
		r := rand.New(rand.NewPCG(seed, 0))
		text := randomHistory(r)
		o := Options{Policy: randomPolicy(r)}
		h, err := histories.ReadHistory(strings.NewReader(text), histories.ReadOptions{})
		if err != nil {
			t.Fatal(err)
		}
		sound := Judge(t.Context(), Subject{History: h}, o)
		counts[sound.Answer()]++
		besideUnread := readRun(t, storeVerdict(t, runFiles(text, runs.Finished)))
		besideUnread.AddDoubt(unread)
		results := map[string]Result{
			"a history beside an unread file":    Judge(t.Context(), Subject{History: h, Doubts: []verdicts.Note{unread}}, o),
			"a stored run beside an unread file": Stored(t.Context(), besideUnread, o),
			"a part of a history that is unread": Judge(t.Context(), Subject{History: h}, o).AsPartOf(t.Context(), Failed("all", ErrInterrupted), Group{Distinct: true}, true),
		}
		for _, outcome := range []runs.Outcome{runs.Broken, runs.Interrupted, runs.Running} {
			files := runFiles(text, outcome)
			results["a run that is "+string(outcome)] = Judge(t.Context(), readRun(t, files), o)
			results["a stored run that is "+string(outcome)] = Stored(t.Context(), readRun(t, storeVerdict(t, files)), o)
		}
		for name, result := range results {
			if result.Err != nil {
				t.Fatalf("seed %d, %s: %v", seed, name, result.Err)
			}
			if result.Answer() == verdicts.Holds || result.Verdict.Final.Answer != result.Answer() {
				t.Fatalf("seed %d, %s: the answer is %s, and is shown as %s", seed, name, result.Answer(), result.Verdict.Final.Answer)
			}
			if sound.Answer() == verdicts.Holds && result.Answer() == verdicts.Violated {
				t.Fatalf("seed %d, %s: a doubt has become a violation", seed, name)
			}
		}
	}
	if least := scale.Floor(t, 200); counts[verdicts.Holds] < least || counts[verdicts.Violated] < least {
		t.Errorf("without doubts, the answers are too uniform: %v", counts)
	}
}

func TestNoPolicyPassesARequiredPathThatNeverAnswered(t *testing.T) {
	withheld := 0
	for seed := range uint64(scale.Count(t, 2000)) {
		r := rand.New(rand.NewPCG(seed, 2))
		text := randomHistory(r)
		o := Options{Policy: randomPolicy(r)}
		want := Judge(t.Context(), readRun(t, runFiles(text, runs.Finished)), o).Ruling.Answer
		var entries map[string]policy.Requirement
		if o.Policy != nil {
			entries = o.Policy.Require[policy.Every]
		}
		// Without an entry for every path, the silent one has the default promise.
		every := entries[policy.Every]
		together, hasTogether := entries[verdicts.Together]
		isRequiredAlone := every.Level != verdicts.None || every.MaxStaleness > 0
		isRequiredTogether := hasTogether && (together.Level != verdicts.None || together.MaxStaleness > 0)
		if want == verdicts.Holds && (isRequiredAlone || isRequiredTogether) {
			want = verdicts.Undecided
			withheld++
		}
		first := strings.Count(text, "\n")
		for n := first; n < first+20; n++ {
			text += fmt.Sprintf(`{"index":%d,"time":%d,"process":9,"type":%q,"f":"read","path":"silent"}`+"\n", n, n*1e6, []string{"invoke", "fail"}[n%2])
		}
		s := readRun(t, storeVerdict(t, runFiles(text, runs.Finished)))
		for name, result := range map[string]Result{
			"a history":    Judge(t.Context(), Subject{History: s.History}, o),
			"a stored run": Stored(t.Context(), s, o),
		} {
			if result.Answer() != want || result.Verdict.Final.Answer != want {
				t.Fatalf("seed %d, %s: got %s, want %s: %+v", seed, name, result.Answer(), want, result.Ruling)
			}
		}
	}
	if withheld < scale.Floor(t, 200) {
		t.Errorf("only %d requirements stood in the way of a pass", withheld)
	}
}

func TestAStoredVerdictCountsUnlessItIsOutOfDate(t *testing.T) {
	text := randomHistory(rand.New(rand.NewPCG(1, 1)))
	const stored = `{"format": 1, "reason": "as stored", "promise": "none", "holds": "holds", "levels": {"none": "holds"}}`
	for outcome, counts := range map[runs.Outcome]bool{runs.Finished: true, runs.Interrupted: false, runs.Running: false} {
		files := runFiles(text, outcome)
		files[runs.InfoFile].Data = fmt.Appendf(nil, `{"version": 2, "model": "register", "outcome": %q, "settings": {"time": "1m"}}`, outcome)
		files[runs.VerdictFile] = &fstest.MapFile{Data: []byte(stored)}
		r := Stored(t.Context(), readRun(t, files), Options{})
		if r.Err != nil || (r.Verdict.Reason == "as stored") != counts {
			t.Errorf("%s: %+v, %v", outcome, r.Verdict, r.Err)
		}
	}
}

func TestGroups(t *testing.T) {
	distinct := func(files ...int) Group { return Group{Files: files, Distinct: true} }
	for _, c := range []struct {
		files string  // the clients of each
		began []int64 // if the times count from 1970; each file lasts 10
		want  []Group
	}{
		{"a b,c d", nil, []Group{distinct(0, 1, 2)}},
		{"a b a b", nil, []Group{distinct(0, 1), distinct(2, 3)}},
		{"0,1 0,1", nil, []Group{distinct(0), distinct(1)}},
		{"0 0 0", nil, []Group{{Files: []int{0, 1, 2}}}},
		{", a b", nil, []Group{distinct(1, 2)}},
		{"0,1 0,1 0,1 0,1", []int64{108, 200, 100, 116}, []Group{{Files: []int{0, 2, 3}, Simultaneous: true}, distinct(0), distinct(1), distinct(2), distinct(3)}},
		{"a b", []int64{100, 105}, []Group{{Files: []int{0, 1}, Simultaneous: true}}},
	} {
		var parts []Part
		for i, file := range strings.Fields(c.files) {
			p := Part{Clients: Clients{}}
			for client := range strings.FieldsFuncSeq(file, func(r rune) bool { return r == ',' }) {
				p.Clients[client] = true
			}
			if c.began != nil {
				p.firstTime = c.began[i]
				p.lastTime = p.firstTime + 10
			}
			parts = append(parts, p)
		}
		if got := Groups(parts); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %v, want %v", c.files, got, c.want)
		}
	}
}
