package reports

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Tested says in a line what a run tested.
func Tested(t *verdicts.Tested) string {
	outcomes := func(o verdicts.Outcomes) string {
		return fmt.Sprintf("%d ok, %d failed%s, %d unknown", o.OK, o.Failed, inBrackets(harmlessFailuresText(o)), o.Unknown) + prefixed(", and ", acceptedMoves(o))
	}
	faults := "no faults"
	effective := xslices.Count(t.Faults, func(f verdicts.TestedFault) bool { return f.TookEffect })
	if len(t.Faults) > 0 {
		faults = fmt.Sprintf("%d of %s took effect", effective, counted(len(t.Faults), "fault"))
	}
	var activity []string
	for _, event := range slices.Sorted(maps.Keys(t.Activity)) {
		if event != election || t.LeaderChanges == nil { // the changes of leader stand for the elections
			activity = append(activity, counted(t.Activity[event], strings.ReplaceAll(event, "-", " ")))
		}
	}
	return "writes: " + outcomes(t.Writes) + "; reads: " + outcomes(t.Reads) + "; " + faults + prefixed("; ", strings.Join(activity, ", ")) +
		prefixed("; ", oldLeaders(t)) + prefixed("; the trouble was triggered: ", momentText(t))
}

// momentText says what happened at the moment of a run's trouble. It is empty if none came.
func momentText(t *verdicts.Tested) string {
	if t.Trouble == nil || !t.Trouble.MomentCame {
		return ""
	}
	return t.Trouble.Text
}

// harmlessFailuresText says why some failures did no harm; "" if that is not known of any.
func harmlessFailuresText(o verdicts.Outcomes) string {
	why := withoutEmpty(ifAny(o.Conflicts, "lost a race with another client"), ifAny(o.Declined, "were leader changes that the controller rightly refused"))
	return prefixed("harmless: ", strings.Join(why, ", and "))
}

// acceptedMoves counts the requests for another leader that were granted; "" if there were none.
func acceptedMoves(o verdicts.Outcomes) string {
	if o.Accepted == 0 {
		return ""
	}
	return counted(o.Accepted, "accepted move")
}

func inBrackets(text string) string {
	if text == "" {
		return ""
	}
	return " (" + text + ")"
}

// election is the name under which verdicts.Tested.Activity counts elections.
const election = "election"

// oldLeaders says how often old leaders were asked. It is empty if the history names no leader.
func oldLeaders(t *verdicts.Tested) string {
	switch reads, _ := t.OldLeaderReads(); {
	case t.LeaderChanges == nil:
		return ""
	case len(t.LeaderChanges) == 0:
		return "no change of leader"
	default:
		return fmt.Sprintf("%s of leader, with %s at an old leader after its successor's first write", counted(len(t.LeaderChanges), "change"), counted(reads, "read"))
	}
}

// Untested returns a sentence for the headline if a run of a system with a leader could not have
// shown a stale-leader read. Otherwise it is empty.
func Untested(v *verdicts.Verdict) string { return asSentence(untestedClause(v)) }

// untestedClause is Untested as a part of a sentence.
func untestedClause(v *verdicts.Verdict) string {
	if v.Tested == nil || v.Tested.LeaderChanges == nil || v.Election != nil { // whose headline says so
		return ""
	}
	why := whyUntested(v)
	if trouble := v.Tested.Trouble; why != "" && trouble != nil && trouble.MomentCame { // so such reads were not its aim
		return "this trouble is no test of stale-leader reads"
	}
	return prefixed("stale-leader reads were not tested: ", why)
}

// untestedBesideFinding is untestedClause if the result is about something worse. Otherwise its opening has the clause.
func (j *Judged) untestedBesideFinding() string {
	if j.answer() == verdicts.Holds && !j.ToleratedFinding() {
		return ""
	}
	return untestedClause(j.Verdict)
}

// whyUntested is Verdict.WhyUntested for a run, in the words of its system.
func whyUntested(v *verdicts.Verdict) string {
	why := v.WhyUntested()
	if why != "" && v.Warns(verdicts.CodeSingleBroker) {
		return "a single broker cannot have a stale leader"
	}
	if why != "" && keptItsController(v) {
		why = "the controller never changed"
		if v.Tested.LedKeys > 0 {
			why += ", nor did the leader of a partition with data"
		}
	}
	return why
}

// keptItsController reports whether a run read who leads partitions, and is known to have had no failover.
// "The leader" would be ambiguous there.
func keptItsController(v *verdicts.Verdict) bool {
	isOpen := v.MissingLeader != "" || slices.ContainsFunc(v.Episodes, func(e verdicts.Episode) bool { return e.Open != nil })
	return v.Model == checker.Leadership.String() && len(v.Tested.LeaderChanges) == 0 && !isOpen
}

// Caveats returns the sentences that belong beside the reason of a verdict: what a pass assumes, which
// servers crashed, an outage that a headline names, that the run did not reach its end, unless that is
// the reason, and what it did not test.
func (j *Judged) Caveats() string {
	v := j.Verdict
	all := append(assumptionSentences(v), assumedText(j.Final()), crashText(v), j.outageSentence(), j.unfinishedSentence(), j.conditionText())
	return joinSentences(append(all, Untested(v))...)
}

// unfinishedSentence says that a run did not reach its end. If that is why it is undecided, the headline has said so.
func (j *Judged) unfinishedSentence() string {
	if j.Verdict.Unfinished == nil {
		return ""
	}
	if doubt := j.firstDoubt(); doubt != nil && doubt.Code == verdicts.CodeUnfinished {
		return "No broken promise was found until then."
	}
	return asSentence(j.Verdict.Unfinished.String())
}

// UnfinishedWord says in a word how a run ended early.
func UnfinishedWord(u *verdicts.Unfinished) string {
	if u.Killed {
		return "killed"
	}
	return "interrupted"
}

// HadDeposedLeader reports whether a deposed leader served stale or contradictory reads.
func HadDeposedLeader(v *verdicts.Verdict) bool {
	return slices.ContainsFunc(v.Episodes, func(e verdicts.Episode) bool { return e.DeposedLeader })
}

// LeaderTable returns a table of the first changes of leader in a run.
func LeaderTable(tested *verdicts.Tested, limit int) *Table {
	t := NewTable("old leader", "new", "at s", "first write s", "reads", "answered")
	for _, c := range tested.LeaderChanges {
		t.Row(c.Old+prefixed(" of ", c.Key), c.New, Seconds(c.AtMS), Seconds(c.FirstWriteMS), strconv.Itoa(c.Reads), strconv.Itoa(c.Answered))
	}
	t.keepFirst(limit)
	return t
}

// minShownHealingMS is how long the healing of faults must take for a table to show it separately
// from the faults.
const minShownHealingMS = 100

// FaultTable returns a table of what the first faults of a run did.
func FaultTable(tested *verdicts.Tested, limit int) *Table {
	heals := slices.ContainsFunc(tested.Faults, func(f verdicts.TestedFault) bool { return f.HealingMS >= minShownHealingMS })
	columns := func(healed string, cells ...string) []string {
		if heals {
			return slices.Insert(cells, 3, healed)
		}
		return cells
	}
	t := NewTable(columns("healed s", "fault", "from s", "to s", "effect", "leader", "no write s", "no read s")...)
	for _, f := range tested.Faults {
		effect := "none"
		leader := "unknown"
		if f.TookEffect {
			effect = "yes"
		}
		if f.LeaderChanged != nil {
			leader = map[bool]string{true: "changed", false: "same"}[*f.LeaderChanged]
		}
		to := f.ToMS
		if heals && to != nil {
			to = new(*to - f.HealingMS)
		}
		t.Row(columns(Seconds(f.ToMS), f.Name+prefixed(" ", strings.Join(f.Targets, " ")), Seconds(f.FromMS), Seconds(to), effect, leader,
			Seconds(&f.WritesUnavailableMS), Seconds(&f.ReadsUnavailableMS))...)
	}
	t.keepFirst(limit)
	if tested.Writes == (verdicts.Outcomes{}) && tested.Reads == (verdicts.Outcomes{}) {
		t.fit(0, "no write s", "no read s")
	}
	return t
}

func (p *printer) writeFaults(v *verdicts.Verdict) {
	if v.Tested == nil || len(v.Tested.Faults) == 0 {
		return
	}
	t := FaultTable(v.Tested, p.limit(maxFaults, math.MaxInt))
	t.fit(p.Width, "healed s", "to s")
	caption := "what each fault did"
	if v.Election == nil {
		caption += ", and for how long no write or read succeeded"
	}
	p.WriteString("\n" + caption + "\n" + t.String())
	for _, n := range v.Tested.NotRestarted {
		p.notRestarted(n)
	}
}

func (p *printer) notRestarted(n verdicts.NotRestarted) {
	p.WriteByte('\n')
	p.wrap("", 0, n.String()+". "+logCaption(n))
	for line := range strings.Lines(n.Log) {
		p.WriteString("  " + strings.TrimSpace(line) + "\n")
	}
}

// logCaption returns the sentence above the log of a node that did not restart.
func logCaption(n verdicts.NotRestarted) string {
	if n.Log == "" {
		return "It left no log."
	}
	return "The end of its log:"
}
