package narrate

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/timetext"
)

// StoryBuilder is a story with the accesses behind it.
type StoryBuilder struct {
	Story divergence.Story
	// Split is set if the story blames a node for a split brain.
	Split *Split

	*storyFinder
	// mainAccesses are the accesses whose order the story rests on. Their times get enough digits to differ.
	mainAccesses []*access
	timeDecimals int
	// usesMilliseconds is set if the whole cast is within the first tenth of a second. Times are then in milliseconds.
	usesMilliseconds bool
	cited            []citation
	// blamedAccess is the one of two conflicting reads that the story calls wrong, or nil.
	blamedAccess *access
	// highlighted are those of sets and lists that the story is about.
	highlighted []element
}

// citation is an access that a story speaks of. note is for its cell.
type citation struct {
	*access
	role divergence.Role
	note string
}

type element struct {
	key   *keyView
	value histories.Value
}

// newStoryBuilder starts a tale. Some of the cast may be nil.
func (s *storyFinder) newStoryBuilder(kind divergence.Kind, mainAccesses ...*access) *StoryBuilder {
	sb := &StoryBuilder{storyFinder: s, Story: divergence.Story{Kind: kind, Outcome: divergence.Unknown}}
	sb.Story.Facts = []divergence.Fact{} // a list in JSON, even if the tale cites nothing
	sb.mainAccesses = slices.DeleteFunc(mainAccesses, func(a *access) bool { return a == nil })
	for _, a := range sb.mainAccesses {
		if a.isWrite {
			sb.highlightElement(a.key, a.value())
		}
	}
	sb.usesMilliseconds = !slices.ContainsFunc(sb.mainAccesses, func(a *access) bool { return sb.instantOf(a).time >= 1e8 })
	for _, sb.timeDecimals = range []int{1, 3, 4, 6} {
		if sb.timesDiffer() {
			break
		}
	}
	return sb
}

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

// highlightElement makes the words for a long set or list say whether it has an element.
func (sb *StoryBuilder) highlightElement(k *keyView, value histories.Value) {
	if e := (element{k, value}); !slices.Contains(sb.highlighted, e) {
		sb.highlighted = append(sb.highlighted, e)
	}
}

// instant is an event of the history.
type instant struct {
	time     int64
	position int32
}

func (sb *StoryBuilder) instantOf(a *access) instant {
	if sb.isDatedBySending(a) {
		return instant{a.Call, a.Invoked}
	}
	return instant{a.Return, a.Completed}
}

// isDatedBySending reports whether an access has no answer, or is a write that was read before its acknowledgement. A
// story would otherwise say: at 6.0 s it had x = 1, written at 6.3 s.
func (sb *StoryBuilder) isDatedBySending(a *access) bool {
	if a.Outcome != histories.Happened || a.Completed == histories.Open {
		return true
	}
	readsItEarlier := func(read *access) bool { return !read.isWrite && read.Completed < a.Completed && read.has(a) }
	return a.isWrite && slices.ContainsFunc(sb.mainAccesses, readsItEarlier)
}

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

// cite adds a fact, unless the story has that access already.
func (sb *StoryBuilder) cite(role divergence.Role, a *access, note string) {
	if sb.isCited(a) {
		return
	}
	sb.cited = append(sb.cited, citation{a, role, note})
	fact := divergence.Fact{Role: role, Index: int(a.Invoked), Node: a.node(), Key: a.key.value, AtMS: words.KnownMS(sb.instantOf(a).time)}
	if _, isCollection := a.key.semantics.(*collection); a.isWrite || !isCollection {
		fact.Value = a.value()
	}
	sb.Story.Facts = append(sb.Story.Facts, fact)
}

func (sb *StoryBuilder) isCited(a *access) bool {
	return slices.ContainsFunc(sb.cited, func(c citation) bool { return c.access == a })
}

// blameRead cites a read as wrong, and its node with it.
func (sb *StoryBuilder) blameRead(read *access, note string) {
	sb.cite(divergence.WrongRead, read, note)
	sb.Story.Blamed = read.node()
}

// addSentence adds a sentence. Each %s of the format stands for one of the parts.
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

// ViolatingOp returns the operation at which the contradiction became visible, or nil.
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
