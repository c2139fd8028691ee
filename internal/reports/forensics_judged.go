package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/forensics"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// JudgedLogs is the result of judging Kafka's logs, for the reports that pipelines
// read.
type JudgedLogs struct {
	Report *forensics.Report
	Ruling *policy.Ruling
	// Again is the command that judges the logs again.
	Again string
}

// StandardInput is the name for input from there, which is not a file that a report
// can refer to.
const StandardInput = "standard input"

// logsTitle is the name for the logs of a cluster in reports: file names change each
// time, and test results are tracked by name.
const logsTitle = "Kafka's logs"

// logKindWords describes what happened for each kind of finding in Kafka's logs; see
// docs/production.md#after-an-incident for more.
var logKindWords = map[forensics.Kind]string{
	forensics.Conflict:        "Two leaders have the same leader epoch, two ISRs the same partition epoch, two controllers the same controller epoch, two records the same offset in the metadata log, or two states of ZooKeeper the same zxid. Or a broker refuses the controller's topic id.",
	forensics.Zombie:          "A node obeyed a controller with an older epoch after one with a newer epoch.",
	forensics.Regress:         "A node went back to an older leader epoch.",
	forensics.Fork:            "Nodes saw changes of several partitions in opposite orders.",
	forensics.LostRecords:     "A leader lacks records that had been committed.",
	forensics.StaleLeader:     "A server of ZooKeeper says that it leads, and another is in a newer epoch.",
	forensics.Roles:           "ZooKeeper's servers are not one ensemble with one leader.",
	forensics.UncleanElection: "A broker outside the ISR became leader, so committed records may be lost.",
	forensics.DroppedRecords:  "A broker truncated records that are not known to have been committed.",
	forensics.Deposed:         "A broker went on leading a partition after its successor began, and had records that the successor lacked.",
	forensics.Differ:          "Nodes gave different answers, and it is unknown which one is newer.",
	forensics.Lost:            "A broker never received a state that was sent to it, but received later ones.",
	forensics.Behind:          "A node had an older state than another for more than a moment, or when its log ends.",
	forensics.Fenced:          "A node refused a request from a replaced controller, or from a leader with a replaced state.",
	forensics.Refused:         "A node refused a state that is older than its own.",
}

// judged returns the ruling's finding on a kind; nil if the kind was not requested,
// or had nothing to compare.
func (j *JudgedLogs) judged(k forensics.Kind) *policy.Finding {
	i := slices.IndexFunc(j.Ruling.Findings, func(f policy.Finding) bool { return f.Asked == policy.AskedOfLogs(k) })
	if i < 0 {
		return nil
	}
	return &j.Ruling.Findings[i]
}

// worstAgainst returns the requirement with the worst answer that any of some findings is against, or nil.
func (j *JudgedLogs) worstAgainst(findings ...forensics.Finding) (worst *policy.Finding) {
	for i := range j.Ruling.Findings {
		f := &j.Ruling.Findings[i]
		isAgainst := func(found forensics.Finding) bool {
			return f.Asked == policy.AskedOfLogs(found.Kind) || f.IsBrokenInLogs(found)
		}
		if slices.ContainsFunc(findings, isAgainst) && (worst == nil || policy.Worse(f.Counts(), worst.Counts())) {
			worst = f
		}
	}
	return worst
}

// worstAgainstKind is like worstAgainst for all findings of a kind.
func (j *JudgedLogs) worstAgainstKind(k forensics.Kind) *policy.Finding {
	return j.worstAgainst(xslices.Filter(j.Report.Findings, func(f forensics.Finding) bool { return f.Kind == k })...)
}

// askedOfLogs reports whether a kind has a requirement of its own.
func askedOfLogs(k forensics.Kind) bool { return k.Divergence() || k == forensics.Differ }

// ofRoles reports whether a kind is about the roles of ZooKeeper's servers. Such a finding leaves the verdict undecided.
func ofRoles(k forensics.Kind) bool { return k == forensics.StaleLeader || k == forensics.Roles }

// blindSpots returns a clause for each thing that the files cannot show.
func (j *JudgedLogs) blindSpots() []string {
	return xslices.ConvertAll(j.Report.NotChecked, func(text string) string { return notChecked + text })
}

// word returns the result for a kind, in a word or a few.
func (j *JudgedLogs) word(k forensics.Kind) string {
	f := cmp.Or(j.worstAgainstKind(k), j.judged(k))
	switch {
	case f == nil && ofRoles(k) && j.Report.Counts[k] > 0:
		return answerWord(verdicts.Undecided)
	case f == nil && !askedOfLogs(k):
		return "no fault"
	case f == nil:
		return "nothing to compare"
	case f.Excused != "":
		return "allowed"
	}
	return answerWord(f.Answer)
}

// findings returns the first few findings of a kind.
func (j *JudgedLogs) findings(k forensics.Kind) []forensics.Finding {
	var out []forensics.Finding
	for _, f := range j.Report.Findings {
		if f.Kind == k && len(out) < mostFindings(k) {
			out = append(out, f)
		}
	}
	return out
}

// left returns how many findings of a kind are not among those.
func (j *JudgedLogs) left(k forensics.Kind) int { return j.Report.Counts[k] - len(j.findings(k)) }

// mostFindings returns how many findings of a kind are shown if not all are.
func mostFindings(k forensics.Kind) int {
	if k.Divergence() || k == forensics.Deposed || ofRoles(k) {
		return 3
	}
	return 1
}

// text returns everything about a finding of the ruling, for readers who see nothing
// else.
func (j *JudgedLogs) text(f *policy.Finding, k forensics.Kind) string {
	p := newPrinter(TextOptions{Width: 100})
	about := logKindWords[k]
	if about == "" {
		about = f.Why + "."
	}
	p.wrap("", 0, fmt.Sprintf("%s: %s is %s. %s", logsTitle, f.Asked, answerWord(f.Answer), english.Capitalized(about)))
	shown := j.findings(k)
	if i := slices.IndexFunc(j.Report.Findings, f.IsBrokenInLogs); k == "" && i >= 0 {
		shown = j.Report.Findings[i : i+1]
	}
	for _, found := range shown {
		p.finding(j.Report, found)
	}
	if n := j.left(k); n > 0 {
		fmt.Fprintf(p, "\n%s not shown.\n", counted(n, "more finding"))
	}
	differences := j.differencesOf(k)
	p.writeDifferences(differences, closingNotesOn(differences))
	p.again(j.Again)
	return strings.TrimRight(p.String(), "\n")
}

// differencesOf returns the differences between the copies of the metadata that belong to a kind of finding.
func (j *JudgedLogs) differencesOf(k forensics.Kind) []kafkameta.Difference {
	classes := map[forensics.Kind]kafkameta.Class{forensics.Conflict: kafkameta.Divergent, forensics.Differ: kafkameta.Undecided}
	return slices.DeleteFunc(slices.Clone(j.Report.Differences), func(d kafkameta.Difference) bool { return d.Class != classes[k] })
}
