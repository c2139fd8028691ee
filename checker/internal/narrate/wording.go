package narrate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/english"
)

// who names the copy that a read asked. It names the path too if the story has several.
func (t *StoryBuilder) who(a *access) string {
	name := words.Node(a.observer().Name(t.History))
	if a.Node == 0 && t.Data != Logs { // the client itself did nothing wrong
		name += "'s view"
	}
	if slices.ContainsFunc(t.cast, func(b *access) bool { return !a.isWrite && !b.isWrite && b.Path != a.Path }) {
		name += words.Prefixed(" on path ", t.History.Paths[a.Path])
	}
	return name
}

// subject is like who, for the beginning of a sentence. The name of a node keeps its spelling.
func (t *StoryBuilder) subject(a *access) string {
	if words.Node(a.node()) == a.node() {
		return t.who(a)
	}
	return english.Capitalized(t.who(a))
}

// both names the copies of two reads.
func (t *StoryBuilder) both(a, b *access) string {
	if a.observer() == b.observer() {
		return "two reads of " + t.who(a)
	}
	if a.Node == 0 && b.Node == 0 {
		return fmt.Sprintf("clients %d and %d", a.Process, b.Process)
	}
	return t.who(a) + " and " + t.who(b)
}

var nouns = map[Data]string{Registers: "register", Leaderships: "partition", Sets: "set", Counters: "counter", Lists: "list", Logs: "log"}

// name returns what a sentence calls a key. A bare number would read as a value.
func (k *key) name() string {
	name := k.History.KeyLabel(k.value)
	switch {
	case k.value.IsNil():
		return "the " + nouns[k.Data]
	case k.Names.Keys[name] != "":
		return k.Names.Keys[name]
	case strings.Trim(name, "0123456789") == "":
		return nouns[k.Data] + " " + name
	}
	return name
}

// leadership returns the leader and the epoch in the value of an access, if it is one of who leads.
func (a *access) leadership() (leader, epoch string, ok bool) {
	if a.key.Data != Leaderships {
		return "", "", false
	}
	return words.Leadership(a.value())
}

// longestWhole is the length of the longest set or list that is written out.
const longestWhole = 20

// bare returns the value of an access without its key: blue, b2 (epoch 5), [1 4] or [… 17 …] without 16.
func (t *StoryBuilder) bare(a *access) string {
	if leader, epoch, ok := a.leadership(); ok {
		return leader + inEpoch(epoch)
	}
	text := t.History.Label(a.value())
	_, isCollection := a.key.object.(*collection)
	isTwin := func(b *access) bool {
		return b.key == a.key && b.datum == a.datum && b.hasVersion() && b.version != a.version
	}
	switch {
	case a.key.Data == Logs && a.hasVersion():
		return fmt.Sprintf("%s at offset %d", text, a.version)
	case a.hasVersion() && slices.ContainsFunc(t.cast, isTwin):
		return fmt.Sprintf("%s (version %d)", text, a.version)
	case !isCollection || a.isWrite:
		return text
	case a.value().IsNil():
		return "[]"
	case len(text) > longestWhole:
		return t.excerpt(a)
	}
	return text
}

func inEpoch(epoch string) string {
	if epoch == "" {
		return ""
	}
	return " (epoch " + epoch + ")"
}

// excerpt shows only those elements of a long set or list that the story is about, or else its last one.
// It includes those that differ only in their type: ["0" …] without 0.
func (t *StoryBuilder) excerpt(read *access) string {
	all, _ := read.value().Elements()
	watched := map[histories.Value]bool{}
	for _, e := range t.elements {
		if e.key == read.key {
			watched[words.WithoutType(e.value)] = true
		}
	}
	var shown, missing []string
	isInGap := false
	for i, e := range all {
		isShown := watched[words.WithoutType(e)] || (len(watched) == 0 && i == len(all)-1)
		if isShown {
			shown = append(shown, t.History.Label(e))
		} else if !isInGap {
			shown = append(shown, "…")
		}
		isInGap = !isShown
	}
	for _, e := range t.elements {
		if e.key == read.key && !slices.Contains(all, e.value) {
			missing = append(missing, t.History.Label(e.value))
		}
	}
	opening := "["
	closing := "]"
	if read.value().Kind() == histories.SetKind {
		opening = "#{"
		closing = "}"
	}
	return opening + strings.Join(shown, " ") + closing + words.Prefixed(" without ", strings.Join(missing, ", "))
}

// state returns the value of an access with its key: colour = blue, or b2 leads t-0 (epoch 5).
func (t *StoryBuilder) state(a *access) string {
	if leader, epoch, ok := a.leadership(); ok {
		return leader + " leads " + a.key.name() + inEpoch(epoch)
	}
	switch {
	case a.key.Data == Logs:
		return "message " + t.bare(a) + " of " + a.key.name()
	case a.key.value.IsNil():
		return t.bare(a)
	}
	return a.key.name() + " = " + t.bare(a)
}

// had returns what a copy did in a read: had colour = blue, or said that b2 leads t-0 (epoch 5).
func (t *StoryBuilder) had(read *access) string {
	switch _, _, namesLeader := read.leadership(); {
	case namesLeader:
		return "said that " + t.state(read)
	case read.key.Data == Logs && read.Node == 0:
		return "polled " + t.state(read)
	case read.key.Data == Logs:
		return "delivered " + t.state(read)
	}
	return "had " + t.state(read)
}

// change names a write: the change of colour to blue.
func (t *StoryBuilder) change(write *access) string {
	name := write.key.name()
	if leader, epoch, ok := write.leadership(); ok {
		if t.isMove(write) || epoch == "" {
			return "the move of " + name + " to " + leader
		}
		return "epoch " + epoch + " of " + name + " (led by " + leader + ")"
	}
	if write.isDeletion() {
		return "the deletion of " + name
	}
	switch write.key.Data {
	case Sets, Counters:
		return "the addition of " + t.bare(write) + " to " + name
	case Lists:
		return "the append of " + t.bare(write) + " to " + name
	case Logs:
		return t.state(write)
	default:
		return "the change of " + name + " to " + t.bare(write)
	}
}

// isMove reports whether a write gave a partition a leader that the older answers of the story do not name. A new epoch
// may also keep the leader, or have none.
func (t *StoryBuilder) isMove(write *access) bool {
	leader, _, ok := write.leadership()
	namesIt := func(read *access) bool {
		other, _, _ := read.leadership()
		return !read.isWrite && other == leader && read.lacks(write)
	}
	return ok && leader != words.NoLeader && !slices.ContainsFunc(t.cast, namesIt)
}

var participles = map[Data]string{Sets: "added", Counters: "added", Lists: "appended", Logs: "acknowledged"}

// made says when a write was made: written at 5.0 s.
func (t *StoryBuilder) made(write *access) string {
	if t.isDatedBySending(write) {
		return "sent at " + t.when(write)
	}
	if write.isDeletion() {
		return "deleted at " + t.when(write)
	}
	return cmp.Or(participles[write.key.Data], "written") + " at " + t.when(write)
}

// hadWith says that a read has a write: had size = large, written at 5.0 s.
func (t *StoryBuilder) hadWith(read, write *access) string {
	switch {
	case !t.holdsOneValue():
		return fmt.Sprintf("%s, which includes the %s %s", t.had(read), t.bare(write), t.made(write))
	case read.datum != write.datum:
		return fmt.Sprintf("%s, which came after %s, %s", t.had(read), t.bare(write), t.made(write))
	}
	return t.had(read) + ", " + t.made(write)
}

// hadWithout says that a read lacks a write: still had colour = red, although the change to blue was written at 3.0 s.
func (t *StoryBuilder) hadWithout(read, write *access) string {
	if !t.holdsOneValue() {
		return fmt.Sprintf("%s, although %s was %s", t.had(read), t.bare(write), t.made(write))
	}
	switch {
	case write.isDeletion() && t.isDatedBySending(write):
		return fmt.Sprintf("still %s, although its deletion was %s", t.had(read), t.made(write))
	case write.isDeletion():
		return fmt.Sprintf("still %s, although %s was %s", t.had(read), write.key.name(), t.made(write))
	}
	return fmt.Sprintf("still %s, although the change to %s was %s", t.had(read), t.bare(write), t.made(write))
}

// sayHowKnown says how a write is known to have taken effect before an access began, unless its acknowledgement shows that.
func (t *StoryBuilder) sayHowKnown(write, later *access) {
	isAcknowledged := write.Outcome == histories.Happened && write.Precedes(later.Operation)
	switch shown := write.shownBy(); {
	case isAcknowledged:
	case write.knownAt() < later.Invoked:
		t.sayOfPeer(shown, "%s already %s at %s.", t.subject(shown), t.had(shown), t.when(shown))
	default:
		t.say("That change has the lower revision.")
	}
}

// sayIfOnlyClient names what a story about two reads of one client assumes. The client may have changed its node.
func (t *StoryBuilder) sayIfOnlyClient(read *access) {
	if read.Node == 0 {
		t.say("These reads name no node, so their client counts as one copy.")
	}
}
