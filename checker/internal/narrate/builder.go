package narrate

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
)

// StoryBuilder builds the explanation of one divergence, an anomaly that lag cannot account for. The
// function that has recognized the kind of anomaly (story_*.go) creates it, adds sentences, and cites
// the accesses that the sentences mention. An access is one read or write of one key. The caller then
// takes Story, and calls BuildTable for the table that goes with it.
type StoryBuilder struct {
	Story divergence.Story
	// Split is set if the story blames a node for a split brain.
	Split *Split

	*storyFinder
	// mainAccesses are the accesses on whose order the story rests.
	mainAccesses []*access
	// timeDecimals is chosen so that different times of the main accesses print differently.
	timeDecimals int
	// usesMilliseconds is set if all main accesses are within the first tenth of a second.
	usesMilliseconds bool
	cited            []citation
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

// newStoryBuilder starts a story. It ignores main accesses that are nil.
func (s *storyFinder) newStoryBuilder(kind divergence.Kind, mainAccesses ...*access) *StoryBuilder {
	sb := &StoryBuilder{storyFinder: s, Story: divergence.Story{Kind: kind, Outcome: divergence.Unknown}}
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
	needsSeconds := func(a *access) bool { return sb.instantOf(a).time >= int64(100*time.Millisecond) }
	sb.usesMilliseconds = !slices.ContainsFunc(sb.mainAccesses, needsSeconds)
	for _, decimals := range []int{1, 3, 4, 6} {
		sb.timeDecimals = decimals
		if sb.timesDiffer() {
			break
		}
	}
}

// timesDiffer reports whether timeDecimals is enough to tell the times of the main accesses apart.
func (sb *StoryBuilder) timesDiffer() bool {
	times := map[string]int64{}
	for _, a := range sb.mainAccesses {
		at := sb.instantOf(a)
		if other, isTaken := times[sb.instantText(at)]; isTaken && other != at.time {
			return false
		}
		times[sb.instantText(at)] = at.time
	}
	return true
}

// highlightElement makes the abbreviated text of a long set or list say whether it has an element.
func (sb *StoryBuilder) highlightElement(k *keyView, value histories.Value) {
	if e := (element{k, value}); !slices.Contains(sb.highlighted, e) {
		sb.highlighted = append(sb.highlighted, e)
	}
}

// instant is the time, in nanoseconds, and the index of an event in the history.
type instant struct {
	time     int64
	position int32
}

// instantOf returns when the story says that an access happened. That is usually when it returned.
func (sb *StoryBuilder) instantOf(a *access) instant {
	if sb.isDatedBySending(a) {
		return instant{a.Call, a.Invoked}
	}
	return instant{a.Return, a.Completed}
}

// isDatedBySending reports whether the story gives the time of an access's request in place of its
// response. It does if the access did not succeed, or is a write that was read before its
// acknowledgement. A story would otherwise say: "at 6.0 s it had x = 1, written at 6.3 s".
func (sb *StoryBuilder) isDatedBySending(a *access) bool {
	if a.Outcome != histories.Happened || a.Completed == histories.Open {
		return true
	}
	readsItEarlier := func(read *access) bool { return !read.isWrite && read.Completed < a.Completed && read.has(a) }
	return a.isWrite && slices.ContainsFunc(sb.mainAccesses, readsItEarlier)
}

// instantText formats an instant: "6.3 s", "61 ms", or "event 12" if the history has no times.
func (sb *StoryBuilder) instantText(at instant) string {
	if at.time == histories.UnknownTime {
		return words.Moment(at.time, at.position)
	}
	if sb.usesMilliseconds {
		return timetext.Milliseconds(time.Duration(at.time), sb.timeDecimals)
	}
	return timetext.Seconds(time.Duration(at.time), sb.timeDecimals)
}

func (sb *StoryBuilder) timeText(a *access) string { return sb.instantText(sb.instantOf(a)) }

// cite adds an access to the facts of the story. If it is already cited, its first role and note stay.
func (sb *StoryBuilder) cite(role divergence.Role, a *access, note string) {
	if sb.isCited(a) {
		return
	}
	sb.cited = append(sb.cited, citation{a, role, note})
	fact := divergence.Fact{Role: role, Index: int(a.Invoked), Node: a.node(), Key: a.key.value, AtMS: words.KnownMS(sb.instantOf(a).time)}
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

// addSentence adds a sentence to the story. Each %s of the format stands for one of the parts.
func (sb *StoryBuilder) addSentence(format string, parts ...string) {
	sb.Story.Sentences = append(sb.Story.Sentences, formatStrings(format, parts))
}

func (sb *StoryBuilder) setSummary(format string, parts ...string) {
	sb.Story.Summary = formatStrings(format, parts)
}

func formatStrings(format string, parts []string) string {
	arguments := make([]any, len(parts))
	for i, part := range parts {
		arguments[i] = part
	}
	return fmt.Sprintf(format, arguments...)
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
