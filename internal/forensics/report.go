package forensics

import (
	"errors"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/kafkalogs"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// ErrNothing is returned if no file contains anything that can be judged.
var ErrNothing = errors.New("no line tells of leadership: expected state-change.log, controller.log or server.log of Kafka, " +
	"the output of kafka-dump-log --cluster-metadata-decoder, kafka-topics --describe or kcat -L, partition states from ZooKeeper, or its answers to srvr")

// The verdicts.
const (
	// Divergent: no single order explains what the nodes logged.
	Divergent = "divergent"
	// OrderedLag: one order explains it, and some node was behind.
	OrderedLag = "ordered-lag"
	// OneOrder: one order explains it, and no node is known to have been behind.
	OneOrder = "one-order"
	// Undecided: nodes differ, and it is not known which is newer.
	Undecided = "undecided"
)

// Report is the result of judging Kafka's logs and the saved answers of Kafka and ZooKeeper. The command stalemate diff
// does not take it.
type Report struct {
	Verdict string `json:"verdict"` // The verdict on divergence.
	// Because explains an undecided verdict.
	Because string `json:"because,omitempty"`
	// Reason explains any verdict in one sentence.
	Reason string `json:"reason,omitempty"`
	// Summary is one sentence about the gravest finding, or about the lack of any.
	Summary string `json:"summary,omitempty"`
	// Reservations are what else the reader must know. Unlike doubts, they do not prevent a pass.
	Reservations []string `json:"reservations,omitempty"`
	// Doubts are the reasons not to pass, even if a policy allows every divergence.
	Doubts []string `json:"doubts,omitempty"`
	// Final is the answer that counts, as in the verdict on a history. Its class is OrderedLag also for the verdict OneOrder.
	// In Go, it is nil until the command sets it.
	Final *verdicts.Final `json:"final,omitempty"`
	// Incident is the most serious finding, in the form of an episode. Logs have no reads, so its counts are 0.
	Incident *verdicts.Incident `json:"incident,omitempty"`
	// Findings are the divergences and other noteworthy results, most serious first.
	Findings []Finding `json:"findings,omitempty"`
	// Differences are the items on which the copies of Kafka's metadata disagree: ZooKeeper, the metadata log, the
	// controller and the brokers. In Go, their JSON is stable, but their Go type is not part of the API.
	Differences []kafkameta.Difference `json:"differences,omitempty"`
	// Remedies say that no safe remedy is known for those differences, since files cannot show that one is safe.
	Remedies []string `json:"remedies,omitempty"`
	// Counts is how many findings there are of each kind; Findings holds no
	// more than MaxFindings of each.
	Counts map[Kind]int `json:"counts,omitempty"`
	// Compared is how often each check had two facts to compare. A check that is missing
	// had none, so the lack of findings proves nothing; if all of the checks for
	// divergences are missing, the verdict is undecided. Fenced and Refused are found in
	// a single line each and compare nothing.
	Compared map[Kind]int `json:"compared,omitempty"`
	// Observers are the nodes found in the files, and what is known of them.
	Observers []Observer `json:"observers"`
	// Files describes the result for each file.
	Files []File `json:"files"`
	// Input says what was detected about the files.
	Input []string `json:"input,omitempty"`
	// Warnings are the limits of this judgement.
	Warnings []string `json:"warnings,omitempty"`
	// NotChecked lists what these files cannot show, and which lines to add, so that no verdict is taken for an all-clear.
	NotChecked []string `json:"not_checked,omitempty"`

	// hasUncomparedCopies keeps the summary from speaking for all nodes.
	hasUncomparedCopies bool
}

// MaxFindings is the maximum number of findings of a kind in a Report.
const MaxFindings = 20

// Kind is the kind of a finding.
type Kind string

// The kinds of findings. The first five are divergences.
const (
	Conflict Kind = "conflict" // The files have two values where only one can be, such as two leaders in one leader epoch.
	Regress  Kind = "regress"  // A node went back to an older leader epoch.
	Zombie   Kind = "zombie"   // A node obeyed a controller with an older epoch after one with a newer epoch.
	Fork     Kind = "fork"     // Two nodes saw the changes of two partitions in opposite orders.
	// LostRecords: a leader lacks records that had been committed.
	LostRecords Kind = "lost-records"
	// StaleLeader: a server of ZooKeeper says that it leads, and another is in a newer epoch.
	StaleLeader Kind = "stale-leader"
	// Roles: in any other way, ZooKeeper's servers are not one ensemble with one leader.
	Roles Kind = "roles"
	// UncleanElection: a broker outside the ISR became leader, so committed records may be lost.
	UncleanElection Kind = "unclean-election"
	// DroppedRecords: a broker truncated records that are not known to have been committed, and it is not known to
	// have been a deposed leader.
	DroppedRecords Kind = "dropped-records"
	// Deposed: a broker went on leading a partition after its successor began, and had records that the successor lacked.
	// In Go, runs report the same incident as verdicts.EpisodeDeposedLeader.
	Deposed Kind = "deposed-leader"
	// Differ: two nodes answered differently, in no known order.
	Differ Kind = "differ"
	// Lost: a broker never received a state that was sent to it, although it received
	// later ones.
	Lost Kind = "never-received"
	// Behind: a node's log ends with an older state than another's, or with a leader
	// that acts on a replaced state. Or a node lacked the newest state for more than a moment.
	Behind Kind = "behind"
	// Fenced and Refused: a safeguard worked as intended.
	Fenced  Kind = "fenced"
	Refused Kind = "refused"
)

// kinds lists them in the order used in a report.
var kinds = []Kind{Conflict, Zombie, Regress, Fork, LostRecords, StaleLeader, Roles, Deposed, UncleanElection, DroppedRecords, Differ, Lost, Behind, Fenced, Refused}

// Divergence reports whether findings of this kind are a divergence.
func (k Kind) Divergence() bool {
	return k == Conflict || k == Regress || k == Zombie || k == Fork || k == LostRecords
}

// Kinds lists all kinds, the most serious first.
func Kinds() []Kind { return slices.Clone(kinds) }

// Divergences returns how many divergences were found.
func (r *Report) Divergences() int { return sumOfDivergences(r.Counts) }

// compared returns how many comparisons could have found a divergence, or answers that
// differ.
func (r *Report) compared() int { return r.Compared[Differ] + sumOfDivergences(r.Compared) }

func sumOfDivergences(counts map[Kind]int) (sum int) {
	for _, k := range xslices.Filter(kinds, Kind.Divergence) {
		sum += counts[k]
	}
	return sum
}

// Finding is one finding, with the lines that show it.
type Finding struct {
	Kind      Kind    `json:"kind"`
	Partition string  `json:"partition,omitempty"` // The partition, if the finding is about one.
	Text      string  `json:"text"`                // What was found, in words.
	Lines     []Quote `json:"lines"`               // The lines that show it.
	// Summary is the gist of Text, in one sentence.
	Summary string `json:"summary,omitempty"`
	// Concern is set if the finding is no divergence, and still prevents a pass unless it is allowed.
	Concern Concern `json:"concern,omitempty"`
	// DeposedLeader is set if the kind is Deposed.
	DeposedLeader *DeposedLeader `json:"deposed_leader,omitempty"`
	// Records is how many records are gone, if the kind is LostRecords or DroppedRecords and the logs show it.
	Records int64 `json:"records,omitempty"`

	node, successor string // for the incident, if the finding is about one node
}

// Quote is a line of a file.
type Quote struct {
	File string `json:"file"` // The name of the file.
	Line int    `json:"line"` // The number of the line.
	Text string `json:"text"` // The line itself, which may be shortened.
}

func quote(f *kafkalogs.Fact) Quote { return Quote{f.File, f.Line, f.Text} }

// Observer is what the files show about a node: a broker's metadata cache, its roles, a
// controller, or a metadata log.
type Observer struct {
	Name       string `json:"name"`       // The node, and which of its copies this is.
	Partitions int    `json:"partitions"` // The number of partitions whose state is known.
	Changes    int    `json:"changes"`    // The number of changes that it was seen to make.
}

// File is the result for one file.
type File struct {
	Name    string            `json:"name"`              // The name of the file.
	Lines   int               `json:"lines"`             // The number of lines that were read.
	Facts   int               `json:"facts"`             // The number of facts that were found in them.
	Ignored []kafkalogs.Other `json:"ignored,omitempty"` // The kinds of lines that say nothing about leadership.
	Cut     bool              `json:"cut,omitempty"`     // It is set if the file is compressed and ends too early.
}

// Doubt adds a warning that the logs may be incomplete. Unless they prove a divergence, the verdict
// becomes undecided.
func (r *Report) Doubt(text string) {
	r.Warnings = append(r.Warnings, text)
	r.withDoubt(text)
}

// withDoubt is like Doubt without the warning.
func (r *Report) withDoubt(text string) {
	r.Doubts = append(r.Doubts, text)
	if r.Verdict != Divergent && r.Verdict != Undecided {
		r.Verdict = Undecided
		r.Because = text
		r.setSummaryAndReason()
	}
}
