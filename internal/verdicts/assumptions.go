package verdicts

import (
	"encoding/json"
	"math/bits"
	"slices"

	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// Assumptions is a set of assumptions about leaders. In JSON it is a list of their names.
//
// A history rarely shows exactly when each node had the leader's role, so an answer may take
// something for granted, and then names it.
type Assumptions uint16

// The assumptions. assumptionTexts states each in words, and the comment of package leaders has an example of each.
const (
	AssumeAllTakeovers Assumptions = 1 << iota
	AssumeTimelyResignation
	AssumeReturnsFollowing
	AssumeUpToDateFollows
	AssumeLeaderOnly
	AssumeHeldRequest
	AssumeIsolation
	AssumeRightfulWrites
	AssumeAnswerOrder
	AssumeDownIsStopped

	// NoAssumptions is the empty set.
	NoAssumptions Assumptions = 0
)

// Assumption is something that an answer about leaders takes for granted, since the history does not
// show it.
type Assumption struct {
	Name string `json:"name"` // The name under which lists of assumptions have it.
	// Text states the assumption in a clause.
	Text string `json:"text"`
	// Event names the kind of event that the history would need to make the assumption unnecessary.
	// Remedy says how to record that event, and is empty if the user can do nothing.
	Event  string `json:"event"`
	Remedy string `json:"remedy,omitempty"`
}

// These tell users what their own recorder must add so that an assumption is no longer needed. The
// words members, leads and resigns are events of the history's file format, and earliest is a field.
const (
	byLeads   = "record the event members, and each event leads with earliest"
	byResigns = "record the event resigns with earliest"
)

// assumptionTexts has the fields of Assumption for each assumption, in the order of their bits.
var assumptionTexts = []struct{ name, text, event, remedy string }{
	{lexicon.AllTakeovers, "no node took over without a trace", "leads", byLeads},
	{lexicon.TimelyResignation, "resignations were recorded without delay", "resigns", byResigns},
	{lexicon.ReturnsFollowing, "a leader that was down comes back as a follower", "resigns", byResigns + RemedyAfterRestart},
	{lexicon.UpToDateFollows, "an old leader whose answers are up to date has given up the lead", "resigns", byResigns},
	{lexicon.LeaderOnly, "only leaders serve what no follower is seen to serve", "resigns", byResigns},
	{lexicon.HeldRequest, "a leader answers waiting requests before it gives up the lead", "leader-only", RemedyDeclareLeaderOnly},
	{lexicon.Isolation, "a node that is cut off, paused or dead commits nothing for others and wins no election", "leads", byLeads},
	{lexicon.RightfulWrites, "a write at a node of unknown role went to the rightful leader", "resigns", "give each write the field node, and " + byResigns},
	{lexicon.AnswerOrder, "the order of the answers shows which leader was elected last", "leads", "give each answer the field term"},
	{lexicon.DownIsStopped, "an instance that a poll found down did not act as leader", "resigns", "record each kill, or log crashed for an instance that died"},
}

// AssumptionsNamed returns the set of the named assumptions. It ignores unknown names.
func AssumptionsNamed(names []string) (set Assumptions) {
	for bit, d := range assumptionTexts {
		if slices.Contains(names, d.name) {
			set |= 1 << bit
		}
	}
	return set
}

// Explain lists the assumptions, with remedies that suit whoever recorded the history.
func (set Assumptions) Explain(recorder Recorder) (list []Assumption) {
	for bit, d := range assumptionTexts {
		if set&(1<<bit) == 0 {
			continue
		}
		one := Assumption{Name: d.name, Text: d.text, Event: d.event}
		switch recorder {
		case RecorderOfUser:
			one.Remedy = d.remedy
		case RecorderOfExperimentFile, RecorderOfGoTest:
			one.Remedy = Remedy(MissingRole, recorder)
			if 1<<bit == AssumeAllTakeovers { // our runs poll, so only consecutive epochs show that no term is missing
				one.Remedy = "let each node tell its term together with its role"
			}
		}
		list = append(list, one)
	}
	return list
}

// MarshalJSON implements json.Marshaler.
func (set Assumptions) MarshalJSON() ([]byte, error) {
	names := []string{}
	for _, one := range set.Explain(RecorderOfUser) {
		names = append(names, one.Name)
	}
	return json.Marshal(names)
}

// UnmarshalJSON implements json.Unmarshaler.
func (set *Assumptions) UnmarshalJSON(text []byte) error {
	var names []string
	err := json.Unmarshal(text, &names)
	*set = AssumptionsNamed(names)
	return err
}

// Fewer reports whether p has fewer assumptions than q.
func Fewer(p, q Assumptions) bool { return FewestFirst(p, q) < 0 }

// FewestFirst compares sets for sorting by their size.
func FewestFirst(p, q Assumptions) int {
	return bits.OnesCount16(uint16(p)) - bits.OnesCount16(uint16(q))
}
