// Package runcheck checks a run: one test of a system, stored in a folder with its history, its
// settings (run.json) and the servers' logs. It calls the checker on the history, and adds what
// only the run knows, such as crashes, what was left untested, and quotes from the logs.
//
// Most additions are warnings or doubts. A warning only informs the user. A doubt is a reason why
// the run shows less than it seems to, and turns a pass into undecided.
//
// The package imports no system under test, so a program that only checks histories links none. See
// Register.
package runcheck

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/outfile"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/known"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// leadersAsSeenWarning explains the limits of a run on the user's own Kafka brokers.
const leadersAsSeenWarning = "what the system committed is not known, so a leader counts from when a client first saw it: " +
	"real lags may be longer, and changes that no client saw are not checked"

// RecoverAndJudge checks a stored run, and also returns its history. The options take precedence over the
// run's own settings. If they set a promise (the required consistency level), it applies to every read path.
//
// If the run was killed before it had written its history, that is recovered first.
func RecoverAndJudge(ctx context.Context, run *runs.Run, o checker.Options) (*histories.History, *verdicts.Verdict, error) {
	h, justRecovered, err := readOrRecoverHistory(ctx, run)
	if err != nil {
		return nil, nil, err
	}
	v, err := judgeAndExplain(ctx, run, h, o, justRecovered)
	return h, v, err
}

// JudgeWithoutWriting is like RecoverAndJudge, but does not save a history that it has recovered.
func JudgeWithoutWriting(ctx context.Context, run *runs.Run, o checker.Options) (*histories.History, *verdicts.Verdict, error) {
	if !lacksHistory(run) {
		return RecoverAndJudge(ctx, run, o)
	}
	h, err := recoverInTemporaryFolder(ctx, run)
	if err != nil {
		return RecoverAndJudge(ctx, run, o) // whose errors name the run's own files
	}
	const justRecovered = true
	v, err := judgeAndExplain(ctx, run, h, o, justRecovered)
	return h, v, err
}

// JudgeRead is like RecoverAndJudge for a run whose history the caller has already read.
func JudgeRead(ctx context.Context, run *runs.Run, h *histories.History, o checker.Options) (*verdicts.Verdict, error) {
	const justRecovered = false
	return judgeAndExplain(ctx, run, h, o, justRecovered)
}

// judgeAndExplain checks h with JudgeHistory, and then adds what the other files in the run's
// folder explain: causes, quotes from logs, and advice. justRecovered is set if the caller has just
// recovered the history.
func judgeAndExplain(ctx context.Context, run *runs.Run, h *histories.History, o checker.Options, justRecovered bool) (*verdicts.Verdict, error) {
	log, err := run.Log()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	v, err := JudgeHistory(ctx, &run.Info, h, log, o)
	if err != nil {
		return nil, err
	}
	addCauses(ctx, run, v)
	ExplainIncident(&run.Info, os.DirFS(run.Dir), v)
	v.Advice = adviceForViolations(&run.Info, v)
	if v.Warns(verdicts.CodeNeverResumed) && builtIn.HasFixedWriters(run) {
		v.Advice = append(v.Advice, "if another node can take over, let writers follow it with writes: leader")
	}
	if justRecovered || wasRecovered(run) {
		v.Warn(verdicts.CodeRecovered, "the run ended before its history was complete; the rest was recovered from the disks of the nodes")
	}
	return v, nil
}

// JudgeHistory checks a run's history without reading any file. info is the content of run.json,
// and log is the system's own record of what it committed, or nil. The verdict has the doubts about the run.
func JudgeHistory(ctx context.Context, info *runs.Info, h *histories.History, log *histories.Log, o checker.Options) (*verdicts.Verdict, error) {
	o, err := Options(info, o)
	if err != nil {
		return nil, err
	}
	h, droppedVersions := withoutVersions(WithNodeNames(info, h), o.Model)
	h = histories.WithClientCaches(h, known.BySystem[info.System].ClientCachePaths)
	o.Names = displayNames(info, h)
	// Run the checker. If a fault erased a node's data as a side effect, wipe describes that, since
	// it may explain any failure.
	wipe := describeFirstWipe(info, h)
	v, err := checker.CheckWithLog(ctx, h, log, o)
	if err != nil && wipe != "" {
		return nil, fmt.Errorf("%w\n%s; %s", err, wipe, tmpfsRemedy)
	}
	if err != nil {
		return nil, prependCrashes(info, err)
	}
	if droppedVersions {
		v.Warn(verdicts.CodeVersionsUnused, "the client returned versions, which the model "+v.Model+" does not check")
	}
	if info.Deployment == string(systems.Connected) && info.Model == "leadership" {
		v.Warn(verdicts.CodeLeadersAsSeen, leadersAsSeenWarning)
	}
	// Summarize what the run tested. The warnings and doubts below are based on this summary.
	v.Tested = checker.NewTested(h, o.Model)
	v.Tested.PathsOutOfReach = pathsOutOfReach(info, h, v.Tested)
	v.Unfinished = unfinishedProgress(info, h)
	v.Metadata = info.Metadata.WithAliases(o.Names.Keys)
	addHarmlessFailures(&v.Tested.Writes, info)
	addRunNotes(v, info, h)
	// The warnings about disk faults depend on whether the run passed, so they come after the
	// doubts.
	passed := v.Answer() == verdicts.Holds
	for _, n := range diskWarnings(v.Tested, passed) {
		v.Warn(n.Code, n.Text)
	}
	if wipe != "" {
		addWipe(v, wipe)
	}
	// Add what reports need to know about the system and the run's settings.
	markKnownStalePaths(info, v)
	v.OverlapBound = overlapBound(info, v)
	v.SetRecorder(recorderOf(info))
	// Compute the final answer. A nil policy requires only what the system itself promises.
	var noPolicy *policy.Policy
	v.Final = new(noPolicy.Judge(v, info.System, time.Time{}).Final(v))
	return v, nil
}

// addRunNotes adds the notes in run.json to v, and those that follow from the run's settings and history.
// verdicts.IsRunDoubt says which of them are doubts. The first doubt becomes the reason of the verdict, so causes come
// before their consequences. addServerDetails also updates v.Tested, which the later steps read.
func addRunNotes(v *verdicts.Verdict, info *runs.Info, h *histories.History) {
	addNotes(v, slices.Concat(
		guardsOffWarnings(info),
		addServerDetails(v.Tested, info),
		earlyEndDoubts(info, h),
		stoppedNodeDoubts(info, h, v.Tested),
		proxiedCutDoubts(info, v),
		neverResumedDoubts(v.Tested),
		info.Notes,
		ineffectiveFaultDoubts(info, v.Tested),
		nodesDownDoubts(info, h),
		missedAimNotes(info, h, v),
		noRecoveryWarnings(info, v.Tested),
	))
	addTroubleResult(info, h, v)
	// The checker may have advised changing the load (CodeTryLoad). Drop that general advice if the
	// user's own system has a more specific warning (CodeSystemRemark), such as that its programs
	// are slow, since that warning has its own remedy.
	if !isBuiltIn(info.System) && v.Warns(verdicts.CodeSystemRemark) && v.Warns(verdicts.CodeTryLoad) {
		v.Unwarn(verdicts.CodeTryLoad)
	}
}

func addNotes(v *verdicts.Verdict, notes []verdicts.Note) {
	for _, n := range notes {
		if verdicts.IsRunDoubt(n.Code) {
			v.Doubt(n.Code, n.Text)
		} else {
			v.Warn(n.Code, n.Text)
		}
	}
}

// withoutVersions returns h without its versions if the model m would refuse them, and reports
// whether it removed any. A user's client may serve all workloads, and return versions in each.
func withoutVersions(h *histories.History, m checker.Model) (*histories.History, bool) {
	mayUseVersions := m == (checker.Model{}) || m.IsRegister() // the zero model is yet to be detected
	hasVersion := func(op histories.Operation) bool { return op.Version != histories.UnknownVersion }
	if mayUseVersions || !slices.ContainsFunc(h.Operations, hasVersion) {
		return h, false
	}
	plain := *h
	plain.Operations = slices.Clone(h.Operations)
	for i := range plain.Operations {
		plain.Operations[i].Version = histories.UnknownVersion
	}
	return &plain, true
}

// Options fills in o from run.json. The model, promises and limit on staleness are taken from the
// run unless o sets them. The initial values always are.
func Options(info *runs.Info, o checker.Options) (checker.Options, error) {
	if o.Model == (checker.Model{}) {
		var err error
		if o.Model, err = checker.ParseModel(info.Model); err != nil {
			return o, err
		}
	}
	if o.Promise == "" {
		o.Promises = make(map[string]verdicts.Level, len(info.Promises))
		for path, level := range info.Promises {
			o.Promises[path] = verdicts.Level(level)
		}
	}
	o.MaxStaleness = cmp.Or(o.MaxStaleness, info.MaxStaleness)
	o.Initial = make(map[histories.Value]histories.Value, len(info.Initial))
	for _, i := range info.Initial {
		o.Initial[i.Key] = i.Value
	}
	return o, nil
}

// SaveVerdict writes the verdict of a run that this program has just made.
func SaveVerdict(run *runs.Run, v *verdicts.Verdict) error {
	defer run.Unlock()
	return writeVerdict(outfile.Owned(run.Path(runs.VerdictFile)), v)
}

// AddVerdict writes the verdict of an earlier run. It fails if the run has one, even a damaged one.
func AddVerdict(run *runs.Run, v *verdicts.Verdict) error {
	return writeVerdict(outfile.New(run.Path(runs.VerdictFile)), v)
}

func writeVerdict(file outfile.File, v *verdicts.Verdict) error {
	text, err := VerdictJSON(v)
	if err == nil {
		err = file.Write(text)
	}
	if err != nil {
		return fmt.Errorf("the verdict could not be written: %w", err)
	}
	return nil
}

// VerdictJSON returns the content of verdict.json.
func VerdictJSON(v *verdicts.Verdict) ([]byte, error) {
	text, err := json.MarshalIndent(v, "", "  ")
	return append(text, '\n'), err
}

// adviceForViolations returns a built-in system's advice for the promises that the run violated.
// The most serious comes first: lost writes, then divergent paths, then the other paths. It also
// stores the advice for each path in that path's verdict.
func adviceForViolations(info *runs.Info, v *verdicts.Verdict) (advice []string) {
	s := Named(info.System)
	if s == nil {
		return nil
	}
	var lost, divergent, others []string
	if v.Lost != nil && v.Lost.Writes > 0 {
		lost = append(lost, known.BySystem[info.System].LossAdvice(info.SettingsInForce(), v.Tested))
	}
	for _, w := range s.Describe().Workloads {
		if w.Model != info.Model {
			continue
		}
		// verdicts.Together stands for the check of all read paths together.
		for _, path := range append(w.Paths, systems.Path{Name: verdicts.Together, Advice: w.Together}) {
			p := v.Paths[path.Name]
			if p == nil || p.Kept != verdicts.Violated || !path.HasAdviceFor(info.Settings) {
				continue
			}
			p.Advice = []string{path.Advice}
			if p.Class == verdicts.ClassDivergent {
				divergent = append(divergent, path.Advice)
			} else {
				others = append(others, path.Advice)
			}
		}
	}
	for _, text := range slices.Concat(lost, divergent, others) {
		if text != "" && !slices.Contains(advice, text) {
			advice = append(advice, text)
		}
	}
	return advice
}

// addHarmlessFailures corrects the counts of writes. The history records three kinds of write as
// failed although nothing was wrong, and only run.json has their numbers:
//
//   - Accepted: a request to move a partition's leader succeeded, but the response named no epoch.
//   - Declined: such a request was pointless, for example because it named the current leader.
//   - Conflicts: a conditional write or a transaction lost a race with another client.
//
// The numbers are ignored if one is negative, or if they add up to more than the failed writes.
func addHarmlessFailures(writes *verdicts.Outcomes, info *runs.Info) {
	harmless := info.Harmless
	isNegative := min(harmless.Accepted, harmless.Declined, harmless.Conflicts) < 0
	if isNegative || harmless.Accepted+harmless.Declined+harmless.Conflicts > writes.Failed {
		return
	}
	// Only accepted writes stop counting as failed. They did take effect, and the history records
	// that effect separately, as a write by the system.
	writes.Failed -= harmless.Accepted
	writes.Accepted = harmless.Accepted
	writes.Declined = harmless.Declined
	writes.Conflicts = harmless.Conflicts
}
