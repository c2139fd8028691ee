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

	*scene
	// cast are the accesses whose order the story rests on. Their times get enough digits to differ.
	cast   []*access
	digits int
	// isEarly is set if the whole cast is within the first tenth of a second. Times are then in milliseconds.
	isEarly bool
	cited   []citation
	// culprit is the one of two conflicting reads that the story calls wrong, or nil.
	culprit *access
	// elements are those of sets and lists that the story is about.
	elements []element
}

// citation is an access that a story speaks of. note is for its cell.
type citation struct {
	*access
	role divergence.Role
	note string
}

type element struct {
	key   *key
	value histories.Value
}

// begin starts a tale. Some of the cast may be nil.
func (s *scene) begin(kind divergence.Kind, cast ...*access) *StoryBuilder {
	t := &StoryBuilder{scene: s, Story: divergence.Story{Kind: kind, Outcome: divergence.Unknown}}
	t.Story.Facts = []divergence.Fact{} // a list in JSON, even if the tale cites nothing
	t.cast = slices.DeleteFunc(cast, func(a *access) bool { return a == nil })
	for _, a := range t.cast {
		if a.isWrite {
			t.watch(a.key, a.value())
		}
	}
	t.isEarly = !slices.ContainsFunc(t.cast, func(a *access) bool { return t.instantOf(a).time >= 1e8 })
	for _, t.digits = range []int{1, 3, 4, 6} {
		if t.timesDiffer() {
			break
		}
	}
	return t
}

func (t *StoryBuilder) timesDiffer() bool {
	times := map[string]int64{}
	for _, a := range t.cast {
		at := t.instantOf(a)
		if other, isTaken := times[t.label(at)]; isTaken && other != at.time {
			return false
		}
		times[t.label(at)] = at.time
	}
	return true
}

// watch makes the words for a long set or list say whether it has an element.
func (t *StoryBuilder) watch(k *key, value histories.Value) {
	if e := (element{k, value}); !slices.Contains(t.elements, e) {
		t.elements = append(t.elements, e)
	}
}

// instant is an event of the history.
type instant struct {
	time     int64
	position int32
}

func (t *StoryBuilder) instantOf(a *access) instant {
	if t.isDatedBySending(a) {
		return instant{a.Call, a.Invoked}
	}
	return instant{a.Return, a.Completed}
}

// isDatedBySending reports whether an access has no answer, or is a write that was read before its acknowledgement. A
// story would otherwise say: at 6.0 s it had x = 1, written at 6.3 s.
func (t *StoryBuilder) isDatedBySending(a *access) bool {
	if a.Outcome != histories.Happened || a.Completed == histories.Open {
		return true
	}
	readsItEarlier := func(read *access) bool { return !read.isWrite && read.Completed < a.Completed && read.has(a) }
	return a.isWrite && slices.ContainsFunc(t.cast, readsItEarlier)
}

func (t *StoryBuilder) label(at instant) string {
	if at.time == histories.UnknownTime {
		return words.Moment(at.time, at.position)
	}
	if t.isEarly {
		return timetext.Milliseconds(time.Duration(at.time), t.digits)
	}
	return timetext.Seconds(time.Duration(at.time), t.digits)
}

func (t *StoryBuilder) when(a *access) string { return t.label(t.instantOf(a)) }

// cite adds a fact, unless the story has that access already.
func (t *StoryBuilder) cite(role divergence.Role, a *access, note string) {
	if t.cites(a) {
		return
	}
	t.cited = append(t.cited, citation{a, role, note})
	fact := divergence.Fact{Role: role, Index: int(a.Invoked), Node: a.node(), Key: a.key.value, AtMS: words.KnownMS(t.instantOf(a).time)}
	if _, isCollection := a.key.object.(*collection); a.isWrite || !isCollection {
		fact.Value = a.value()
	}
	t.Story.Facts = append(t.Story.Facts, fact)
}

func (t *StoryBuilder) cites(a *access) bool {
	return slices.ContainsFunc(t.cited, func(c citation) bool { return c.access == a })
}

// blame cites a read as wrong, and its node with it.
func (t *StoryBuilder) blame(read *access, note string) {
	t.cite(divergence.WrongRead, read, note)
	t.Story.Blamed = read.node()
}

// say adds a sentence. Each %s of the format stands for one of the parts.
func (t *StoryBuilder) say(format string, parts ...string) {
	t.Story.Sentences = append(t.Story.Sentences, fill(format, parts))
}

func (t *StoryBuilder) summarize(format string, parts ...string) {
	t.Story.Summary = fill(format, parts)
}

func fill(format string, parts []string) string {
	arguments := make([]any, len(parts))
	for i, part := range parts {
		arguments[i] = part
	}
	return fmt.Sprintf(format, arguments...)
}

// ViolatingOp returns the operation at which the contradiction became visible, or nil.
func (t *StoryBuilder) ViolatingOp() *histories.Operation {
	var found *access
	for _, c := range t.cited {
		switch {
		case c.role == divergence.WrongRead:
			return c.Operation
		case found == nil, c.role == divergence.Conflicting && c.Invoked > found.Invoked:
			found = c.access
		}
	}
	if found == nil && len(t.cast) > 0 {
		found = slices.MaxFunc(t.cast, byCompletion)
	}
	if found == nil {
		return nil
	}
	return found.Operation
}
