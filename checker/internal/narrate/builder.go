package narrate

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/words"
)

// StoryBuilder builds the explanation of one divergence, an anomaly that lag cannot account for. The
// function that has recognized the kind of anomaly (story_*.go) creates it, adds steps, and cites
// the accesses that they rest on. An access is one read or write of one key. The caller then
// takes Story and Steps, and calls BuildTable for the table that goes with it.
type StoryBuilder struct {
	Story divergence.Story
	// Split is set if the story blames a node for a split brain.
	Split *Split
	// Steps are in no particular order, and may be more than a story tells.
	Steps []words.Step
	// TimeFormat is chosen so that different times of the main accesses print differently.
	TimeFormat words.TimeFormat
	// RestsOnLog is set if the system's own log shows a loss. RestsOnFinalReads is set if copies merely
	// differ, which is a contradiction only since the system had settled.
	RestsOnLog, RestsOnFinalReads bool
	// RestsOnNextLeader is set if the story shows a loss by a leader that went on without the write.
	RestsOnNextLeader bool

	*storyFinder
	// restsOnEarlierRead is set if the story shows a loss by a copy that had returned the write.
	restsOnEarlierRead bool
	// mainAccesses are the accesses on whose order the story rests.
	mainAccesses []*access
	cited        []citation
	// stepOfWrite has the index in Steps of each write that has a step.
	stepOfWrite map[*access]int
	// blamedAccess is the one of two conflicting accesses that the story calls wrong, or nil.
	blamedAccess *access
	// highlighted are the elements of sets and lists that the story is about.
	highlighted []element
}

// citation is an access that a story mentions. note is shown in the access's cell of the table.
type citation struct {
	*access
	role divergence.Role
	note string
}

// element is a member of the set or list that a key holds.
type element struct {
	key   *keyView
	value histories.Value
}

// whyNotLag has the values of divergence.Story.WhyNotLag.
var whyNotLag = map[divergence.Kind]string{
	divergence.Skipped:           "A copy that only lags gets changes in order.",
	divergence.WentBack:          "A copy that only lags never goes back.",
	divergence.NeverCaughtUp:     "A copy that only lags catches up once the faults are over.",
	divergence.OppositeOrders:    "Copies that only lag get changes in the same order.",
	divergence.TwoValues:         "Copies that only lag agree on the changes that they have.",
	divergence.SplitBrain:        "With mere lag, every node gets all changes, in the same order.",
	divergence.Lost:              "With mere lag, every acknowledged write arrives in the end.",
	divergence.NeverWritten:      "A copy that only lags has a value that was once written.",
	divergence.ConflictingWrites: "Lag affects only reads.",
}

// newStoryBuilder starts a story. It ignores main accesses that are nil.
func (s *storyFinder) newStoryBuilder(kind divergence.Kind, mainAccesses ...*access) *StoryBuilder {
	sb := &StoryBuilder{storyFinder: s, Story: divergence.Story{Kind: kind, Outcome: divergence.Unknown}, stepOfWrite: map[*access]int{}}
	sb.Story.WhyNotLag = whyNotLag[kind]
	sb.Story.Facts = []divergence.Fact{} // a list in JSON, even if the story cites nothing
	sb.mainAccesses = slices.DeleteFunc(mainAccesses, func(a *access) bool { return a == nil })
	for _, a := range sb.mainAccesses {
		if a.isWrite {
			sb.highlightElement(a.key, a.value())
		}
	}
	sb.chooseTimeFormat()
	return sb
}

// chooseTimeFormat picks the unit, and the fewest decimals that tell the main accesses apart.
func (sb *StoryBuilder) chooseTimeFormat() {
	sb.TimeFormat = words.TimeFormatOf(sb.History)
	needsSeconds := func(a *access) bool { return sb.instantOf(a).Time >= int64(100*time.Millisecond) }
	sb.TimeFormat.InMilliseconds = !slices.ContainsFunc(sb.mainAccesses, needsSeconds)
	for _, decimals := range []int{1, 3, 4, 6} {
		sb.TimeFormat.Decimals = decimals
		if sb.timesDiffer() {
			break
		}
	}
}

// timesDiffer reports whether TimeFormat is enough to tell the times of the main accesses apart.
func (sb *StoryBuilder) timesDiffer() bool {
	times := map[string]int64{}
	for _, a := range sb.mainAccesses {
		at := sb.instantOf(a)
		if other, isTaken := times[sb.TimeFormat.Text(at)]; isTaken && other != at.Time {
			return false
		}
		times[sb.TimeFormat.Text(at)] = at.Time
	}
	return true
}

// highlightElement makes the abbreviated text of a long set or list say whether it has an element.
func (sb *StoryBuilder) highlightElement(k *keyView, value histories.Value) {
	if e := (element{k, value}); !slices.Contains(sb.highlighted, e) {
		sb.highlighted = append(sb.highlighted, e)
	}
}

// instantOf returns when the story says that an access happened. That is usually when it returned.
func (sb *StoryBuilder) instantOf(a *access) words.Instant {
	if sb.isDatedBySending(a) {
		return words.Instant{Time: a.Call, Position: a.Invoked}
	}
	return words.CompletionOf(a.Operation)
}

// isDatedBySending reports whether the story gives the time of an access's request in place of its
// response. It does if the access did not succeed, or is a write that was read before its
// acknowledgement. The read would otherwise come before the write.
func (sb *StoryBuilder) isDatedBySending(a *access) bool {
	if a.Outcome != histories.Happened || a.Completed == histories.Open {
		return true
	}
	readsItEarlier := func(read *access) bool { return !read.isWrite && read.Completed < a.Completed && read.has(a) }
	return a.isWrite && slices.ContainsFunc(sb.mainAccesses, readsItEarlier)
}

func (sb *StoryBuilder) timeText(a *access) string { return sb.TimeFormat.Text(sb.instantOf(a)) }

// cite adds an access to the facts of the story. If it is already cited, its first role and note stay.
func (sb *StoryBuilder) cite(role divergence.Role, a *access, note string) {
	if sb.isCited(a) {
		return
	}
	sb.cited = append(sb.cited, citation{a, role, note})
	fact := divergence.Fact{Role: role, Index: int(a.Invoked), Node: a.node(), Key: a.key.value, AtMS: words.KnownMS(sb.instantOf(a).Time)}
	// A read of a set or list may be huge, so its value is left out.
	if _, isCollection := a.key.semantics.(*collection); a.isWrite || !isCollection {
		fact.Value = a.value()
	}
	sb.Story.Facts = append(sb.Story.Facts, fact)
}

func (sb *StoryBuilder) isCited(a *access) bool {
	return slices.ContainsFunc(sb.cited, func(c citation) bool { return c.access == a })
}

// blameRead cites a read as wrong, and makes its node the one that the story blames.
func (sb *StoryBuilder) blameRead(read *access, note string) {
	sb.cite(divergence.WrongRead, read, note)
	sb.Story.Blamed = read.node()
}

// addReadStep tells what a read returned: "n2 had x = 1". finding, unless it is empty, says what that
// means: "n2 had gone back: it had x = 1".
func (sb *StoryBuilder) addReadStep(rank words.Rank, read *access, finding string) {
	predicate := sb.readPhrase(read)
	if finding != "" {
		predicate = finding + ": it " + predicate
	}
	sb.addStepOfCopy(rank, read, predicate)
}

// addStepOfCopy adds a step at the time of a read, whose subject is the copy that served it.
func (sb *StoryBuilder) addStepOfCopy(rank words.Rank, read *access, predicate string) {
	if read.isFinal() {
		predicate += ", after the system had settled"
	}
	step := words.NewStep(rank, sb.instantOf(read), sb.copyName(read), predicate)
	step.StartsWithName = !strings.Contains(words.Node(read.observer().Name(sb.History)), " ")
	sb.Steps = append(sb.Steps, step)
}

// addWriteStep tells a write, followed by a remark that may be empty. It replaces an earlier step of that write.
func (sb *StoryBuilder) addWriteStep(rank words.Rank, write *access, remark string) {
	if sb.IsOfPolls() { // nobody sent that write
		return
	}
	subject := words.Node(write.node())
	predicate := "was sent " + sb.changeName(write)
	switch {
	case write.Outcome == histories.Failed:
		predicate += ", which failed"
	case write.Outcome == histories.Unknown:
		predicate += ", and never acknowledged it"
	case sb.isDatedBySending(write):
		predicate += ", and later acknowledged it"
	case sb.Data == Leaderships && write.Node == 0: // such changes are taken from the system's own record
		subject = cmp.Or(sb.Names.Store, subject)
		predicate = "committed " + sb.changeName(write)
	default:
		predicate = "acknowledged " + sb.changeName(write)
	}
	step := words.NewStep(rank, sb.instantOf(write), subject, predicate+remark)
	if i, isTold := sb.stepOfWrite[write]; isTold {
		sb.Steps[i] = step
		return
	}
	sb.stepOfWrite[write] = len(sb.Steps)
	sb.Steps = append(sb.Steps, step)
}

// Evidence returns the cited operations that show the divergence, as indexes into History.Operations.
// It leaves out those that only say whether it healed.
func (sb *StoryBuilder) Evidence() (ops []int32) {
	for _, c := range sb.cited {
		if c.role != divergence.HealedRead && c.role != divergence.LastRead {
			ops = append(ops, recorded.IndexOf(sb.History, c.Operation))
		}
	}
	return ops
}

// IsShownBy reports whether a proof has the operations that the story is about. For a loss, that is the lost write
// and all that rules out lag. Otherwise it is the operation that showed the contradiction, and what that lacked: the
// earlier read from which a copy went back, or the missed write.
func (sb *StoryBuilder) IsShownBy(p Proof) bool {
	lacked := divergence.MissedWrite
	if sb.Story.Kind == divergence.WentBack {
		lacked = divergence.EarlierRead
	}
	return !slices.ContainsFunc(sb.cited, func(c citation) bool {
		showsLoss := sb.Story.LostChange != "" && (c.role != divergence.EarlierRead || sb.restsOnEarlierRead)
		isNeeded := showsLoss || c.role == lacked || c.Operation == sb.ViolatingOp()
		return isNeeded && !slices.ContainsFunc(p.Parts, func(part Part) bool { return part.Index == int(c.Invoked) })
	})
}

// ViolatingOp returns the operation at which the contradiction became visible. That is the first read
// that was cited as wrong, or else the latest conflicting access. Failing that, it falls back on the
// first cited access, and then on the last main access. It returns nil if the story has no accesses.
func (sb *StoryBuilder) ViolatingOp() *histories.Operation {
	var found *access
	for _, c := range sb.cited {
		switch {
		case c.role == divergence.WrongRead:
			return c.Operation
		case found == nil, c.role == divergence.Conflicting && c.Invoked > found.Invoked:
			found = c.access
		}
	}
	if found == nil && len(sb.mainAccesses) > 0 {
		found = slices.MaxFunc(sb.mainAccesses, byCompletion)
	}
	if found == nil {
		return nil
	}
	return found.Operation
}
