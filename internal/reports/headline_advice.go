package reports

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/reports/internal/naming"
	"github.com/stalemate-io/stalemate/internal/text/known"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// advice is what to do about a finding. nextStep, fix and more become NextStep, Advice and MoreAdvice of an Opening.
type advice struct {
	// recognition ends the headline if the finding is a known bug or known behaviour, or is allowed.
	recognition   string
	nextStep, fix string
	more          []string
}

func (j *Judged) adviceOn(f *finding.Finding) advice {
	v := j.Verdict
	if a, isKnown := j.adviceOnKnownCause(f); isKnown {
		return a
	}
	var a advice
	switch answer := j.answer(); {
	case j.isMissedTroubleTheFinding():
		a.nextStep = j.missedTroubleAdvice()
	case v.Election != nil:
		a = j.adviceOnElection(f)
	case answer == verdicts.Holds:
		a = j.adviceOnPass(f)
	case answer == verdicts.Violated:
		a.nextStep = j.lowerPromiseAdvice()
		if a.nextStep == "" {
			a.fix = joinSentences(j.fixFor(f), j.weakerLevelThatPasses(f))
		}
	}
	a.more = slices.DeleteFunc(slices.Clone(v.Advice), func(text string) bool { return text == j.systemsAdvice(f) })
	if a.nextStep == "" && a.fix == "" && len(a.more) > 0 && f.Kind == finding.None { // it is about the run as a whole
		a.fix = asSentence(a.more[len(a.more)-1])
		a.more = a.more[:len(a.more)-1]
	}
	return a
}

// adviceOnPass names the one condition that fails on the finding. A healthy Kafka, for example, never loses writes but
// does have stale leaders, so naming all conditions would be bad advice.
func (j *Judged) adviceOnPass(f *finding.Finding) advice {
	switch {
	case j.Ruling.HasExcuses(): // the table of requirements has the allowance
		return advice{recognition: whichIsAllowed}
	case f.Kind == finding.Loss && j.Verdict.JudgeLoss().Status == verdicts.LossProven:
		return advice{recognition: whichIsAllowed, nextStep: j.howToFailOn(verdicts.AboutLostWrites), fix: j.fixFor(f)}
	case j.PassesDivergent():
		return advice{recognition: whichIsAllowed, nextStep: j.howToFailOn(verdicts.AboutDivergence), fix: j.fixFor(f)}
	case HadDeposedLeader(j.Verdict):
		return advice{recognition: whichIsAllowed, nextStep: j.howToFailOn(verdicts.AboutStaleLeader), fix: j.fixFor(f)}
	case j.Run != nil: // the paths of a run have their own promises, and one that promises lag cannot be linearizable
	case f.Kind == finding.Lag && f.Incident != nil && !breaksStrongerLevel(j.Verdict): // most healthy systems show it
		return advice{fix: "To fail on stale reads, add " + j.requireSetting(verdicts.Linearizable) + "."}
	}
	return advice{}
}

// systemsAdvice returns what a built-in system says about a finding, or "". Its advice for a read path is about reads,
// and would not help against writes that contradict each other.
func (j *Judged) systemsAdvice(f *finding.Finding) string {
	v := j.Verdict
	hasAdvice := func(p PathVerdict) bool { return p.Name != "" && len(p.Verdict.Advice) > 0 }
	switch path := v.Paths[f.Path]; {
	case isAboutLoss(f), j.isAboutReplacedMessage(f):
		return j.lossAdvice()
	case f.Kind == finding.None, f.Kind >= finding.Conflict, hasTwoWriters(f.Story()):
	case path != nil && len(path.Advice) > 0:
		return path.Advice[0]
	case len(v.Advice) > 0 && j.answer() == verdicts.Violated && !slices.ContainsFunc(Paths(&v.HistoryResult), hasAdvice): // the advice is for all reads
		return v.Advice[0]
	}
	return ""
}

// lossAdvice returns what a built-in system says about the writes that this run has lost, or "".
func (j *Judged) lossAdvice() string {
	return known.BySystem[j.System].LossAdvice(j.Run.SettingsInForce(), j.Verdict.Tested)
}

// isAboutReplacedMessage reports whether a system of logs had two messages at one offset. It has then dropped the first,
// for the same reasons for which it loses writes.
func (j *Judged) isAboutReplacedMessage(f *finding.Finding) bool {
	story := f.Story()
	return story != nil && story.Kind == divergence.TwoValues && known.BySystem[j.System].RegistersAreLogs
}

// wentBackInPowerLoss reports whether a node went back, and the only fault that can be the cause is a power loss that
// dropped some of its data.
func (j *Judged) wentBackInPowerLoss(f *finding.Finding) bool {
	story := f.Story()
	wentBack := story != nil && story.Kind == divergence.WentBack
	if !wentBack || f.Incident.Fault == nil || j.Verdict.Tested == nil {
		return false
	}
	droppedData := func(disk histories.DiskLoss) bool { return disk.Node == story.Blamed && disk.Dropped.Files > 0 }
	return slices.ContainsFunc(j.Verdict.Tested.Faults, func(tested verdicts.TestedFault) bool {
		return beganTogether(&tested.Fault, f.Incident.Fault) && slices.ContainsFunc(tested.Disks, droppedData)
	})
}

func beganTogether(a, b *verdicts.Fault) bool {
	return a.FromMS != nil && b.FromMS != nil && *a.FromMS == *b.FromMS
}

func hasTwoWriters(story *divergence.Story) bool {
	return story != nil && (story.Kind == divergence.TwoValues || story.Kind == divergence.SplitBrain)
}

func isAboutLoss(f *finding.Finding) bool {
	return f.Kind == finding.Loss || (f.Incident != nil && f.Incident.Kind == verdicts.EpisodeRolledBack)
}

// fixFor says how to prevent a finding, or else where to look for its cause.
func (j *Judged) fixFor(f *finding.Finding) string {
	v := j.Verdict
	switch story := f.Story(); {
	case f.Kind == finding.None && !isAbout(f, verdicts.AboutStaleLeader, verdicts.AboutOverlap):
		return ""
	case j.systemsAdvice(f) != "":
		return asSentence(j.systemsAdvice(f))
	case isAboutLoss(f):
		return fixForLoss(v, f)
	case f.Kind == finding.StaleLeader, isAbout(f, verdicts.AboutStaleLeader, verdicts.AboutOverlap):
		return cmp.Or(known.BySystem[j.System].StaleLeaderFix, "Let a leader answer only while it holds a lease, or after it asked a majority.")
	case isAbout(f, verdicts.AboutStaleness, verdicts.AboutP99Staleness):
		return "Let a node refuse reads while it is further behind than the limit, or read from the leader."
	case f.Kind >= finding.Divergence && f.Incident != nil && f.Incident.ClientCache:
		return "The history does not show whether the server or the client's cache is at fault. Compare with a path on which the server answers."
	case j.wentBackInPowerLoss(f):
		return "The power loss dropped data that " + story.Blamed + " had not synced. Let a node acknowledge or show a write only once it is on disk."
	case story != nil:
		return fixForStory(f)
	case f.Kind == finding.Anomaly && subjectOf(v) == verdicts.OfTransactions:
		return "Run these transactions at a stricter isolation level, or lock what they read."
	case f.Kind == finding.Lag && v.JudgeLoss().Status == verdicts.LossSuspected:
		return "The history does not show whether that is lag or a lost write. Search the logs for a restart or a failover before the read."
	case f.Kind == finding.Lag && j.onlyLags():
		return "Serve reads from the newest state, not from a cache or a lagging replica."
	case f.Proof == nil:
		return ""
	}
	// It names an operation only if the verdict shows that it was the wrong one.
	proof := naming.Anomaly(v, f.Proof)
	for n := range proof.Witness {
		if op := &proof.Witness[n]; proof.DeadEnd != nil && op.Index == proof.DeadEnd.Operation {
			return fmt.Sprintf("Find out in the system's logs or code how it handled %s (%s %s).", briefDeed(op), PlaceHeading(op), PlaceCell(op))
		}
	}
	return "Find out in the system's logs or code how it handled the proof's operations."
}

// adviceByStory has the usual causes of each kind of divergence, and what prevents it.
var adviceByStory = map[divergence.Kind]struct{ usualCauses, fix string }{
	divergence.WentBack:          {"a restart, a restored snapshot or an update that arrived late", "Let a node ignore an update that is older than its state."},
	divergence.Skipped:           {"an update that was dropped and not sent again", "Let each node apply updates from one ordered log, so that it notices a gap."},
	divergence.NeverCaughtUp:     {"the point at which updates stopped arriving", "Let each node fetch what it lacks, since a pushed update may never arrive."},
	divergence.OppositeOrders:    {"updates that were applied in another order than they were made", "Let all nodes apply updates in the order of one log."},
	divergence.TwoValues:         {"two nodes that accepted writes at the same time", "Let only one leader accept writes, and fence the former one."},
	divergence.NeverWritten:      {"a failed write that was applied, or a writer that the history lacks", "Let a node show only committed writes."},
	divergence.ConflictingWrites: {"", "Compare and write in one step, on the one node that orders the writes."},
	divergence.SplitBrain:        {"", "Let a node accept a write only after a majority has agreed to it."},
}

// kindsThatBalancingExplains are the divergences that a client also sees if its requests go to several replicas, each
// of which only lags.
var kindsThatBalancingExplains = []divergence.Kind{divergence.WentBack, divergence.Skipped, divergence.OppositeOrders}

const recordTheServer = "record which server answered each request, in the field node."

// namesServerOfWrongRead reports whether a story says which node served a read that it calls wrong.
func namesServerOfWrongRead(story *divergence.Story) bool {
	return slices.ContainsFunc(story.Facts, func(fact divergence.Fact) bool { return finding.IsWrong(fact) && fact.Node != "" })
}

// fixForStory gives the fix for a divergence whose cause is known. Otherwise it says what to look for, and where.
func fixForStory(f *finding.Finding) string {
	story := f.Story()
	a := adviceByStory[story.Kind]
	if story.ShowedUndurableWrite {
		return "Let a node show a write only once it is on disk, or accept that an unacknowledged write may vanish after it was read."
	}
	if slices.Contains(kindsThatBalancingExplains, story.Kind) && !namesServerOfWrongRead(story) {
		return "The history does not say who served these reads. Behind a load balancer, they may come from replicas that only lag. To tell, " + recordTheServer
	}
	if a.usualCauses == "" || (f.Proof != nil && f.Proof.Cause != "") {
		return a.fix
	}
	before := ""
	if atMS := timeOfLastWrongFact(story); atMS != nil {
		before = " up to " + timetext.Time(timetext.FromMS(*atMS))
	}
	return "The history does not show why. Search the logs of " + cmp.Or(story.Blamed, "the nodes") + before + " for " + a.usualCauses + "."
}

// briefDeed returns what an operation did if that is short, and else only "the operation".
func briefDeed(op *verdicts.Witness) string {
	if text := Deed(op, " -> ", histories.Value.Display, nil); len(text) <= maxKeyAndValueWidth {
		return text
	}
	return "the operation"
}

// weakerLevelThatPasses names a flag only if this very history would pass with it, and only for a file whose level
// nobody has chosen.
func (j *Judged) weakerLevelThatPasses(f *finding.Finding) string {
	v := j.Verdict
	isDefaultLevel := func(f policy.Finding) bool { return f.From == policy.Promise && f.Level != "" }
	if j.System != "" || len(v.Doubts) > 0 || v.WithLog != nil || len(j.Ruling.Findings) != 1 || !isDefaultLevel(j.Ruling.Findings[0]) {
		return ""
	}
	switch {
	case j.breaksDefault(), isAboutLoss(f): // no level excuses that
	case j.onlyLags() && !HadDeposedLeader(v):
		return "If stale reads are allowed, add " + j.requireSetting(verdicts.OrderedLag) + "."
	case subjectOf(v) == verdicts.OfMessages && v.Levels[verdicts.AtLeastOnce] == verdicts.Holds:
		return "If a message may be delivered again, add " + j.requireSetting(verdicts.AtLeastOnce) + "."
	case subjectOf(v) == verdicts.OfTransactions && len(v.StrongestHeld) > 0 && v.StrongestHeld[0] != verdicts.None:
		return fmt.Sprintf("If only %s is promised, add %s.", v.StrongestHeld[0], j.requireSetting(v.StrongestHeld[0]))
	}
	return ""
}

// setting returns a flag, or for a Go program the option that stands for it.
func (j *Judged) setting(flag, option string) string {
	if j.InGo {
		return option
	}
	return flag
}

func (j *Judged) requireSetting(level verdicts.Level) string {
	return j.setting("--require "+string(level), fmt.Sprintf("Options{Require: %q}", level))
}

// howToFailOn returns the sentence that names the flag with which the finding of a pass is a failure.
func howToFailOn(condition verdicts.About) string {
	return "Add --fail-on " + string(condition) + " to fail on this."
}

func (j *Judged) howToFailOn(condition verdicts.About) string {
	return j.setting(howToFailOn(condition), fmt.Sprintf("Add Options{FailOn: %q} to fail on this.", condition))
}
