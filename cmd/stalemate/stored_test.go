package main

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
)

// storedInRepository returns the files of all releases that match a pattern, and fails the test if there are none.
// testdata/stored has a folder for each release, with files as that release wrote them. They are never made again.
func storedInRepository(t *testing.T, pattern string) []string {
	t.Helper()
	names, err := filepath.Glob(filepath.Join("testdata/stored/*", pattern))
	if err != nil || len(names) == 0 {
		t.Fatalf("no stored files %s: %v", pattern, err)
	}
	return names
}

// stored is like storedInRepository. In the slow tests, it adds the larger files of the corpus, if that is there.
func stored(t *testing.T, pattern string) []string {
	t.Helper()
	names := storedInRepository(t, pattern)
	if !scale.HasFloors(t) {
		return names
	}
	const corpusStore = "../../../shared/corpus/stored"
	inCorpus, err := fs.Glob(os.DirFS(corpusStore), "*/"+pattern)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range inCorpus {
		if slices.ContainsFunc(onlyInCorpus, func(folder string) bool { return strings.HasPrefix(name+"/", folder+"/") }) {
			names = append(names, filepath.Join(corpusStore, name))
		}
	}
	return names
}

// onlyInCorpus lists the folders of the corpus whose stored files are not also in testdata/stored.
var onlyInCorpus = []string{
	"49b386f", "986379e", "6310cca", "f523b8e", "14a66d66/kraft", "bb4cd254/trouble", "bb4cd254/updates", "11fbbf38/demo", "11fbbf38/push",
}

func copyOfRun(t *testing.T, run string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(run)); err != nil {
		t.Fatal(err)
	}
	return dir
}

func fileIn(t *testing.T, dir, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func replaceInFile(t *testing.T, dir, name, was, is string) {
	t.Helper()
	text := fileIn(t, dir, name)
	if !strings.Contains(text, was) {
		t.Fatalf("%s has no %s", name, was)
	}
	if err := os.WriteFile(filepath.Join(dir, name), []byte(strings.ReplaceAll(text, was, is)), 0o600); err != nil {
		t.Fatal(err)
	}
}

// causesByProof returns the causes in a verdict without their details, whose words may change.
func causesByProof(path string, v *verdicts.Verdict) map[string]string {
	causes := map[string]string{}
	for _, a := range v.Anomalies {
		proof := path + " " + string(a.Kind)
		for _, w := range a.Witness {
			proof += fmt.Sprint(" ", w.Index)
		}
		if a.Cause != "" {
			causes[proof], _, _ = strings.Cut(a.Cause, ":")
		}
	}
	for name, p := range v.Paths {
		maps.Copy(causes, causesByProof(name, verdicttest.OfReads(*p)))
	}
	return causes
}

// jsonFields returns the path of every field in a text. The elements of a list share theirs.
func jsonFields(path string, text []byte) map[string]bool {
	fields := map[string]bool{path: true}
	var object map[string]json.RawMessage
	var list []json.RawMessage
	if json.Unmarshal(text, &object) == nil {
		for name, value := range object {
			maps.Copy(fields, jsonFields(path+"."+name, value))
		}
	} else if json.Unmarshal(text, &list) == nil {
		for _, value := range list {
			maps.Copy(fields, jsonFields(path, value))
		}
	}
	return fields
}

// opensWhole checks that report, which does not check a run again, shows every field and cause of its stored verdict.
func opensWhole(t *testing.T, run string) {
	t.Helper()
	dir := t.TempDir()
	stalemate(t, "", "report", run, "--format", "json", "-o", filepath.Join(dir, "shown.json"))
	shown := fileIn(t, dir, "shown.json")
	stored := fileIn(t, run, runs.VerdictFile)
	fields := jsonFields("", []byte(shown))
	for field := range jsonFields("", []byte(stored)) {
		if !fields[todaysName(field)] {
			t.Errorf("report has lost %s", field)
		}
	}
	for _, cause := range regexp.MustCompile(`"cause": ?("[^"]+")`).FindAllStringSubmatch(stored, -1) {
		if !strings.Contains(shown, cause[1]) {
			t.Errorf("report has lost the cause %s", cause[1])
		}
	}
}

// todaysName returns the field of verdict.json that has the content of a stored one.
func todaysName(field string) string {
	return strings.Replace(field, "hardly_tried_paths", "silent_paths", 1)
}

// nothingIsLost compares the folder of a run before and after check.
func nothingIsLost(t *testing.T, before, after string) {
	t.Helper()
	files, err := os.ReadDir(before)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		if name := f.Name(); !f.IsDir() && name != runs.VerdictFile && fileIn(t, before, name) != fileIn(t, after, name) {
			t.Errorf("%s has changed", name)
		}
	}
	fields := jsonFields("", []byte(fileIn(t, after, runs.VerdictFile)))
	// This note is about one search for causes, and each check searches again.
	if notes := readVerdict(t, before).Notes; len(notes) == 1 && notes[0].Code == verdicts.CodeCausesUnchecked {
		maps.Copy(fields, map[string]bool{".notes": true, ".notes.code": true, ".notes.text": true})
	}
	for _, field := range correctedFields(readVerdict(t, before), readVerdict(t, after)) {
		fields[field] = true
	}
	for field := range jsonFields("", []byte(fileIn(t, before, runs.VerdictFile))) {
		if !fields[todaysName(field)] {
			t.Errorf("verdict.json has lost %s", field)
		}
	}
	causesAreKeptOrCorrected(t, before, after)
}

// causesAreKeptOrCorrected compares the causes of a run before and after check. Earlier releases said "never sent" of a
// push that was sent a moment after the read, which is lag. They also gave causes of lag below a divergence. Check
// corrects both.
func causesAreKeptOrCorrected(t *testing.T, before, after string) {
	t.Helper()
	now := readVerdict(t, after)
	causes := causesByProof("", now)
	for proof, was := range causesByProof("", readVerdict(t, before)) {
		is := causes[proof]
		mayBeLag := was == toys.CauseNeverSent || was == toys.CauseLag
		explainsDivergence := verdicts.Kind(strings.Split(proof, " ")[1]).Divergent()
		switch {
		case is == was:
		case is == toys.CauseLag && mayBeLag && !now.HasDivergence():
		case is == "" && mayBeLag && now.HasDivergence() && !explainsDivergence:
		default:
			t.Errorf("the cause of %s was %q, and is %q", proof, was, is)
		}
	}
}

// correctedFields returns the fields that held a wrong result in a verdict about leaders. Releases up to bb4cd254 blamed
// one broker for a change that none got, and counted that change as a lost write.
func correctedFields(then, now *verdicts.Verdict) (fields []string) {
	if now.Incident != nil && now.Incident.Divergence != nil && strings.HasPrefix(now.Incident.Divergence.Summary, "no broker") {
		fields = append(fields, ".incident.divergence.blamed", ".episodes.divergence.blamed")
	}
	// Up to 11fbbf38, a story could have a proof of other operations, whose moments its table marked as optional.
	if then.Incident != nil && then.Incident.Proof != nil && now.Incident != nil && now.Incident.Proof != nil && then.Incident.Proof.Kind != now.Incident.Proof.Kind {
		fields = append(fields, ".incident.copies.moments.optional", ".episodes.copies.moments.optional")
	}
	// The field fault names the only possible cause. Earlier releases also set it if a second fault may have been the cause.
	if slices.ContainsFunc(now.Episodes, func(e verdicts.Episode) bool { return e.Candidates != nil }) {
		for _, field := range []string{".fault", ".fault.name", ".fault.targets", ".fault.from_ms", ".fault.to_ms"} {
			fields = append(fields, ".incident"+field, ".episodes"+field)
		}
	}
	// A path that only lags gets no cause if another path diverges. causesAreKeptOrCorrected compares each cause.
	for name, p := range now.Paths {
		if now.HasDivergence() && p.Class == verdicts.ClassOrderedLag {
			fields = append(fields, ".paths."+name+".anomalies.cause")
		}
	}
	if lossWasUnproven(then, now) {
		fields = append(fields, ".lost", ".lost.writes", ".lost.acknowledged", ".lost_at_least", ".reason_besides_loss")
	}
	return fields
}

func lossWasUnproven(then, now *verdicts.Verdict) bool {
	return then.Model == checker.Leadership.String() && then.Lost != nil && now.Warns(verdicts.CodeMaybeLost)
}

func TestStoredCausesOutliveTheSimulator(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	for _, old := range stored(t, "push") {
		run := copyOfRun(t, old)
		want := causesByProof("", readVerdict(t, old))
		if len(want) == 0 {
			t.Fatal(old, "has no causes")
		}
		replaceInFile(t, run, runs.InfoFile, `"seed": 7`, `"seed": 8`) // as if the system had changed
		for range 2 {
			if out, _ := stalemate(t, "", "check", run); !strings.Contains(out, "those of the stored verdict") {
				t.Errorf("%s: check does not say where the causes are from:\n%s", old, out)
			}
			saveTodaysVerdict(t, run)
			if diff := cmp.Diff(want, causesByProof("", readVerdict(t, run))); diff != "" {
				t.Errorf("%s (-then +now):\n%s", old, diff)
			}
		}

		// Releases up to 768dd9df moved the original verdict there when they replaced it.
		write(t, run, "verdict.former.json", fileIn(t, old, runs.VerdictFile))
		replaceInFile(t, run, runs.VerdictFile, `"index": `, `"index": 9`) // as if the checker chose other proofs
		saveTodaysVerdict(t, run)
		if diff := cmp.Diff(want, causesByProof("", readVerdict(t, run))); diff != "" {
			t.Errorf("%s, from the former verdict (-then +now):\n%s", old, diff)
		}

		removeFiles(t, filepath.Join(run, "verdict.former.json"))
		replaceInFile(t, run, runs.VerdictFile, `"index": `, `"index": 9`)
		saveTodaysVerdict(t, run)
		if got := causesByProof("", readVerdict(t, run)); len(got) > 0 {
			t.Errorf("%s: causes of other anomalies were taken: %v", old, got)
		}
	}
}

func TestStoredRunsStayMarkedAsRecovered(t *testing.T) {
	t.Parallel()
	const warning = "the run ended before its history was complete; the rest was recovered from the disks of the nodes"
	run := copyOfRun(t, stored(t, "kraft")[0])
	replaceInFile(t, run, runs.VerdictFile, `"warnings": []`, `"warnings": ["`+warning+`"]`)
	for range 2 { // first without its code, then with it
		saveTodaysVerdict(t, run)
		if got := readVerdict(t, run).Notes; len(got) != 1 || got[0] != (verdicts.Note{Code: verdicts.CodeRecovered, Text: warning}) {
			t.Errorf("expected the warning once, found %v", got)
		}
	}
}

func TestStoredCasesReplayExactly(t *testing.T) {
	t.Parallel()
	for _, name := range append(stored(t, "explore/*.txt"), stored(t, "cases/*.txt")...) {
		if out, code := stalemate(t, "", "lab", "replay", name, "--exact"); code != exitHolds {
			t.Errorf("%s: exit code %d: %s", name, code, out)
		}
	}
}

func TestStoredSearchesAreMerged(t *testing.T) {
	t.Parallel()
	for _, dir := range stored(t, "explore") {
		to := t.TempDir()
		if out, code := stalemate(t, "", "lab", "merge", dir, "--out", to); code != exitViolated {
			t.Fatalf("%s: exit code %d: %s", dir, code, out)
		}
		files, err := os.ReadDir(dir)
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range files {
			if diff := cmp.Diff(fileIn(t, dir, f.Name()), fileIn(t, to, f.Name())); diff != "" {
				t.Errorf("%s of %s (-stored +merged):\n%s", f.Name(), dir, diff)
			}
		}
	}
}

func TestStoredPoliciesAreApplied(t *testing.T) {
	t.Parallel()
	for release, broken := range map[string]string{
		"b33a7ff": `get: p99 staleness at most 1s\s+\S+:5\s+BROKEN`,
		"148db75": `sync: linearizable\s+\S+:9\s+BROKEN`,
	} {
		name := filepath.Join("testdata/stored", release, "stalemate.yaml")
		// What is allowed must not depend on the day of the test.
		text := regexp.MustCompile(`expires: \d+`).ReplaceAllString(fileIn(t, "", name), "expires: 2999")
		run := copyOfRun(t, "testdata/stored/b33a7ff/zookeeper")
		file := filepath.Join(run, "stalemate.yaml")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if out, code := stalemate(t, "", "check", run, "--policy", file); code != exitViolated || !regexp.MustCompile(broken).MatchString(out) {
			t.Errorf("%s: exit code %d: %s", name, code, out)
		}
	}
}

func TestStoredPoliciesAreReadAndHoldForTheirRuns(t *testing.T) {
	t.Parallel()
	for _, name := range append(stored(t, "stalemate.yaml"), stored(t, "policy/stalemate.yaml")...) {
		if out, code := stalemate(t, "", "policy", "check", name); code != exitHolds {
			t.Errorf("%s: exit code %d: %s", name, code, out)
		}
	}
	// These are the policies that were written for the run of kraft beside them.
	policies := slices.DeleteFunc(stored(t, "stalemate.yaml"), func(name string) bool { return strings.HasPrefix(name, "testdata") })
	for _, name := range append(policies, "testdata/stored/d1c24cfc/stalemate.yaml") {
		run := copyOfRun(t, filepath.Join(filepath.Dir(name), "kraft"))
		// The run's own flags apply too, and may fail it. So look only at the requirements of the policy.
		out, _ := stalemate(t, "", "check", run, "--policy", name, "--json")
		v, err := migrate.ParseVerdict([]byte(firstJSON(t, out)), run)
		if err != nil {
			t.Fatal(name, err)
		}
		answers := map[string]verdicts.Answer{}
		for _, required := range v.Final.Requirements {
			if strings.Contains(required.From, "stalemate.yaml:") {
				answers[required.Name()] = required.Answer
			}
		}
		isBroken := slices.Contains(slices.Collect(maps.Values(answers)), verdicts.Violated)
		if isBroken || answers["quorum: linearizable"] != verdicts.Holds {
			t.Errorf("%s: %v", name, answers)
		}
	}
}

func TestStoredPoliciesJudgeElectionsByWork(t *testing.T) {
	t.Parallel()
	for _, name := range stored(t, "election/by-work.yaml") {
		if out, code := stalemate(t, "", "policy", "check", name); code != exitHolds {
			t.Errorf("%s: exit code %d: %s", name, code, out)
		}
		// The history is checked without its run, whose run.json also asks for --by-work.
		history := filepath.Join(filepath.Dir(name), "run", runs.HistoryFile)
		out, code := stalemate(t, "", "check", history, "--policy", name, "--json")
		if code != exitViolated || !strings.Contains(out, `"by_work": true`) {
			t.Errorf("%s: exit code %d: %s", name, code, out)
		}
	}
}

// No command reads a stored comparison, but users' scripts do. So the command that wrote it must still write its fields.
func TestStoredComparisonsKeepTheirFields(t *testing.T) {
	t.Parallel()
	for release, flags := range map[string]string{
		"bb4cd254": "--seeds 1 --first-seed 7 --trouble write-then-crash --fail-on divergence",
		"37067a0e": "--seeds 2 --trouble zombie-controller",
	} {
		dir := t.TempDir()
		args := []string{"compare", "--time", "12s", "--report", "json=" + filepath.Join(dir, "comparison.json")}
		if out, code := stalemate(t, "", append(args, strings.Fields(flags)...)...); code > exitUndecided {
			t.Fatalf("%s: exit code %d: %s", release, code, out)
		}
		fieldsAreKept(t, filepath.Join("testdata/stored", release, "comparison/comparison.json"), fileIn(t, dir, "comparison.json"))
	}
}

// fieldsAreKept checks that a JSON text has every field of a stored file.
func fieldsAreKept(t *testing.T, storedFile, text string) {
	t.Helper()
	fields := jsonFields("", []byte(text))
	for field := range jsonFields("", []byte(fileIn(t, "", storedFile))) {
		isCountOfClass := strings.Contains(field, ".untested_verdicts.") // its key is a value, and no field
		if !fields[field] && !isCountOfClass {
			t.Errorf("%s has %s, which is lost", storedFile, field)
		}
	}
}

func TestStoredResultsOfWatchesKeepTheirFields(t *testing.T) {
	t.Parallel()
	for _, name := range stored(t, "watch/result.json") {
		var result reports.WatchResult
		if err := json.Unmarshal([]byte(fileIn(t, "", name)), &result); err != nil {
			t.Fatal(name, err)
		}
		written, err := json.Marshal(result)
		if err != nil {
			t.Fatal(name, err)
		}
		fieldsAreKept(t, name, string(written))
	}
}

func TestStoredOutputOfKafkasToolsGivesTheSameResult(t *testing.T) {
	t.Parallel()
	for _, dir := range stored(t, "copies") {
		files, err := filepath.Glob(filepath.Join(dir, "*.txt"))
		if err != nil {
			t.Fatal(err)
		}
		out, code := stalemate(t, "", slices.Concat([]string{"check", "--fail-on", "divergence", "--json"}, files)...)
		if code != exitUndecided {
			t.Errorf("%s: exit code %d: %s", dir, code, out)
		}
		fieldsAreKept(t, filepath.Join(dir, runs.VerdictFile), firstJSON(t, out))
	}
}

// firstJSON returns the result at the beginning of a command's output, without the requirements that follow it.
func firstJSON(t *testing.T, out string) string {
	t.Helper()
	var result json.RawMessage
	if err := json.NewDecoder(strings.NewReader(out)).Decode(&result); err != nil {
		t.Fatal(err, out)
	}
	return string(result)
}

func TestAStoredHistoryStaysOrderedPerKey(t *testing.T) {
	t.Parallel()
	for _, name := range stored(t, "history/per-key.jsonl") {
		if out, code := stalemate(t, "", "check", name, "--require", "ordered-lag"); code != exitHolds {
			t.Errorf("%s: exit code %d: %s", name, code, out)
		}
	}
}

func TestStoredMappingsGiveTheSameVerdict(t *testing.T) {
	t.Parallel()
	for _, dir := range stored(t, "mapping") {
		want := readVerdict(t, dir)
		history, _ := filepath.Glob(filepath.Join(dir, "ops.*"))
		out, code := stalemate(t, "", "check", history[0], "--mapping", filepath.Join(dir, "mapping.yaml"), "--require", string(want.Promise), "--json")
		got, err := migrate.ParseVerdict([]byte(out), dir)
		if err != nil || code != want.Answer().ExitCode() {
			t.Fatalf("%s: exit code %d, %v: %s", dir, code, err, out)
		}
		if got.Warns(verdicts.CodeNoClients) { // releases said that these held, although they could not have failed
			want.Levels[verdicts.MonotonicReads] = verdicts.Undecided
			want.Levels[verdicts.ReadYourWrites] = verdicts.Undecided
		}
		if diff := cmp.Diff(essence(want), essence(got)); diff != "" {
			t.Errorf("%s (-then +now):\n%s", dir, diff)
		}
		if !maps.Equal(got.AnomalyCounts, want.AnomalyCounts) {
			t.Errorf("%s had %v, and has %v", dir, want.AnomalyCounts, got.AnomalyCounts)
		}
	}
}

func TestStoredLogsOfRolesAndMessagesGiveTheSameResult(t *testing.T) {
	t.Parallel()
	const staleLeader = "--require ordered-lag --fail-on stale-leader"
	for pattern, flags := range map[string]string{
		"roles/requests.log": staleLeader, "roles/history.jsonl": staleLeader,
		"messages/messages.csv": "", "jobs/jobs.log": "", "jobs/history.jsonl": "", "lock/lock.log": "",
	} {
		for _, name := range stored(t, pattern) {
			dir := filepath.Dir(name)
			args := append([]string{"check", name, "--strict-input", "--json"}, strings.Fields(flags)...)
			isMapped := filepath.Base(name) != runs.HistoryFile
			if isMapped {
				args = append(args, "--mapping", filepath.Join(dir, "mapping.yaml"))
			}
			out, code := stalemate(t, "", args...)
			if want := readVerdict(t, dir).Final.Answer.ExitCode(); code != want {
				t.Errorf("%s: exit code %d, want %d: %s", name, code, want, out)
			}
			if isMapped {
				fieldsAreKept(t, filepath.Join(dir, runs.VerdictFile), firstJSON(t, out))
			}
		}
	}
}

func TestStoredExperimentsAreRead(t *testing.T) {
	t.Parallel()
	for _, name := range slices.Concat(stored(t, "experiments/*.yaml"), stored(t, "experiment/*.yaml"), stored(t, "election/e*.yaml")) {
		x, err := experiment.ReadFile(name)
		if err == nil {
			err = x.Check()
		}
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestStoredSchedulesAreRead(t *testing.T) {
	t.Parallel()
	schedules := slices.Concat(
		stored(t, "schedules/*.txt"), stored(t, "*/schedule.txt"), stored(t, "hunt/runs/*/schedule.txt"),
		stored(t, "await.txt"), stored(t, "schedule.txt"), stored(t, "election/run/schedule.txt"),
	)
	for _, name := range schedules {
		text := fileIn(t, "", name)
		script, err := nemesis.ParseScript([]byte(text), name, nemesis.Settings{})
		if want := len(regexp.MustCompile(`(?m)^at `).FindAllString(text, -1)); err != nil || len(script) != want {
			t.Errorf("%s: expected %d faults, found %d: %v", name, want, len(script), err)
		}
	}
}

// copyOfHunt is like copyOfRun for a stored hunt. If a hunt was stored without its large runs, the same release's run of
// kraft stands in for each of them.
func copyOfHunt(t *testing.T, hunt string) string {
	t.Helper()
	dir := copyOfRun(t, hunt)
	if _, err := os.Stat(filepath.Join(dir, "runs")); err == nil {
		return dir
	}
	names := regexp.MustCompile(`\d{8}T\d{6}\.\d{3}Z[-\d]*`).FindAllString(fileIn(t, dir, "hunt.json"), -1)
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		if err := os.CopyFS(filepath.Join(dir, "runs", name), os.DirFS(filepath.Join(hunt, "../kraft"))); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// huntsThatMissedTheirAim are stored as passes, but the faults of their only run tested no failover.
var huntsThatMissedTheirAim = []string{"testdata/stored/49b386f/hunt", "testdata/stored/c6db57f7/hunt"}

func TestStoredHuntsAreMerged(t *testing.T) {
	t.Parallel()
	for _, old := range append(stored(t, "hunt"), stored(t, "virtual/hunt")...) {
		to := t.TempDir()
		want := exitHolds
		switch state := fileIn(t, old, "hunt.json"); {
		case strings.Contains(state, `"findings"`):
			want = exitViolated
		case strings.Contains(state, `"of": 2`): // the other shard is missing
			want = exitUndecided
		case slices.Contains(huntsThatMissedTheirAim, filepath.ToSlash(old)):
			want = exitUndecided
		}
		if out, code := stalemate(t, "", "hunt", "merge", copyOfHunt(t, old), "--out", to); code != want {
			t.Fatalf("%s: exit code %d: %s", old, code, out)
		}
		fields := jsonFields("", []byte(fileIn(t, to, "hunt.json")))
		fields[".begun"] = true // it says where one shard resumes, and stays in that shard's file
		for field := range jsonFields("", []byte(fileIn(t, old, "hunt.json"))) {
			if !fields[field] {
				t.Errorf("%s: hunt.json has lost %s", old, field)
			}
		}
	}
}

func TestAStoredCaseOfExploreReplaysExactly(t *testing.T) {
	t.Parallel()
	example := fileIn(t, "testdata", "explore-case.txt")
	if out, code := stalemate(t, example, "lab", "replay", "-", "--exact"); code != exitHolds {
		t.Errorf("exit code %d: %s", code, out)
	}
}

func TestStoredHistoriesAreReadWithoutTheirRuns(t *testing.T) {
	t.Parallel()
	for _, name := range stored(t, "*/history.jsonl") {
		want := readVerdict(t, filepath.Dir(name))
		out, _ := stalemate(t, "", "check", name, "--json", "--model", want.Model)
		got, err := migrate.ParseVerdict([]byte(out), name)
		if err != nil {
			t.Fatal(err, out)
		}
		isUndecidedByRun := want.Class == verdicts.ClassUndecided && len(want.Doubts) > 0 && verdicts.IsRunDoubt(want.Doubts[0].Code)
		if isUndecidedByRun { // for example by a missed race, which only run.json shows
			want.Class = got.Class
		}
		if got.Class != want.Class || got.StaleReads != want.StaleReads || !maps.Equal(got.AnomalyCounts, want.AnomalyCounts) {
			t.Errorf("%s was %s with %v, and is %s with %v", name, want.Class, want.AnomalyCounts, got.Class, got.AnomalyCounts)
		}
	}
}

func TestAMergedHuntInVirtualTimeIsPlayedByGoTest(t *testing.T) {
	t.Parallel()
	for _, old := range stored(t, "virtual/hunt") {
		to := t.TempDir()
		out, _ := stalemate(t, "", "hunt", "merge", copyOfRun(t, old), "--out", to)
		if want := "go test -run '^TestHunt$' -stalemate.schedule=" + to; !strings.Contains(out, want) {
			t.Errorf("%s: %q is not in\n%s", old, want, out)
		}
		schedules, _ := fs.Glob(os.DirFS(old), "findings/*/schedule.txt")
		for _, name := range schedules {
			if got, want := upgradedSchedule(t, to, name), upgradedSchedule(t, old, name); got != want {
				t.Errorf("%s: got\n%s\nwant\n%s", name, got, want)
			}
		}
	}
}

// upgradedSchedule returns the settings of a schedule as go test applies them, followed by its faults.
func upgradedSchedule(t *testing.T, dir, name string) string {
	t.Helper()
	lines, err := migrate.UpgradeSchedule(strings.Split(fileIn(t, dir, name), "\n"))
	if err != nil {
		t.Fatal(err)
	}
	var settings, faults []string
	for _, line := range lines {
		switch {
		case strings.HasPrefix(line, "# set "):
			settings = append(settings, line)
		case line != migrate.ScheduleVersionLine():
			faults = append(faults, line)
		}
	}
	return strings.Join(slices.Concat(settings, faults), "\n")
}

func TestStoredSettingsGiveTheSameClusterSize(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write(t, dir, runs.InfoFile, `{"version": 2, "system": "redis", "deployment": "local", "settings": {"replicas": "3"}}`)
	run, err := runs.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	x, err := experiment.Repeat(run.Info)
	if err != nil {
		t.Fatal(err)
	}
	if nodes := x.System.Shape(x.Place).Nodes; nodes != 4 {
		t.Errorf("a master with three replicas is repeated with %d nodes", nodes)
	}
}
