package narrate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file has the phrases from which the stories build their steps. Most functions describe an
// access, which is one read or write of one key. Some phrases depend on sb.mainAccesses, the few
// accesses that the story is about.
//
// Stories say which copy of the data served a read. A copy is one node as seen through one read path,
// such as local reads. If the history names no node for a read, its field Node is 0, and its client
// stands in for the copy.

// copyName names the copy that served an access. It adds the read path if the story involves several.
func (sb *StoryBuilder) copyName(a *access) string {
	name := words.Node(a.observer().Name(sb.History))
	if a.Node == 0 && sb.Data != Logs { // the client itself did nothing wrong
		name += "'s view"
	}
	isReadOnOtherPath := func(other *access) bool { return !other.isWrite && other.Path != a.Path }
	if !a.isWrite && slices.ContainsFunc(sb.mainAccesses, isReadOnOtherPath) {
		name += words.Prefixed(" on path ", sb.History.Paths[a.Path])
	}
	return name
}

// bothCopyNames names the copies of two reads: "n1 and n2", or "two reads of n1".
func (sb *StoryBuilder) bothCopyNames(a, b *access) string {
	if a.observer() == b.observer() {
		return "two reads of " + sb.copyName(a)
	}
	if a.Node == 0 && b.Node == 0 && len(sb.History.ClientNames) == 0 {
		return fmt.Sprintf("clients %d and %d", a.Process, b.Process)
	}
	return sb.copyName(a) + " and " + sb.copyName(b)
}

var keyNouns = map[Data]string{Registers: "register", Leaderships: "partition", Sets: "set", Counters: "counter", Lists: "list", Logs: "log"}

// name returns what a sentence calls a key. A bare number would read as a value, so it becomes
// "register 3", for example.
func (k *keyView) name() string {
	name := k.History.KeyLabel(k.value)
	switch {
	case k.value.IsNil():
		return "the " + keyNouns[k.Data]
	case k.Names.Keys[name] != "":
		return k.Names.Keys[name]
	case strings.Trim(name, "0123456789") == "": // the name has only digits
		return keyNouns[k.Data] + " " + name
	}
	return name
}

// leaderAndEpoch splits a value such as "b2/5", in a history of who leads Kafka's partitions. ok is
// false for any other kind of value.
func (a *access) leaderAndEpoch() (leader, epoch string, ok bool) {
	if a.key.Data != Leaderships {
		return "", "", false
	}
	return words.Leadership(a.value())
}

// maxCollectionTextLength is the most bytes that the text of a set or list may have before it is abbreviated.
const maxCollectionTextLength = 20

// valueText returns the value of an access without its key: "blue", "b2 (epoch 5)", "[1 4]", or "[…
// 17 …] without 16". It adds the version if the story has the same value with another version.
func (sb *StoryBuilder) valueText(a *access) string {
	if leader, epoch, ok := a.leaderAndEpoch(); ok {
		return leader + epochSuffix(epoch)
	}
	text := sb.History.Label(a.value())
	_, isCollection := a.key.semantics.(*collection)
	differsOnlyInVersion := func(b *access) bool {
		hasSameValue := b.key == a.key && b.datum == a.datum
		return hasSameValue && b.hasVersion() && b.version != a.version
	}
	switch {
	case a.isMessage() && a.hasVersion():
		return fmt.Sprintf("%s at offset %d", text, a.version)
	case a.hasVersion() && slices.ContainsFunc(sb.mainAccesses, differsOnlyInVersion):
		return fmt.Sprintf("%s (version %d)", text, a.version)
	case !isCollection || a.isWrite:
		return text
	case a.value().IsNil():
		return "[]"
	case len(text) > maxCollectionTextLength:
		return sb.collectionExcerpt(a)
	}
	return text
}

func epochSuffix(epoch string) string {
	if epoch == "" {
		return ""
	}
	return " (epoch " + epoch + ")"
}

// collectionExcerpt abbreviates a long set or list. It shows only the elements that the story is
// about, or else the last element. It also shows elements that differ from these only in type,
// since that may be the whole anomaly: ["0" …] without 0.
func (sb *StoryBuilder) collectionExcerpt(read *access) string {
	all, _ := read.value().Elements()
	highlighted := map[histories.Value]bool{}
	for _, e := range sb.highlighted {
		if e.key == read.key {
			highlighted[words.WithoutType(e.value)] = true
		}
	}
	var shown, missing []string
	isInGap := false // each run of omitted elements becomes one ellipsis
	for i, e := range all {
		isShown := highlighted[words.WithoutType(e)] || (len(highlighted) == 0 && i == len(all)-1)
		if isShown {
			shown = append(shown, sb.History.Label(e))
		} else if !isInGap {
			shown = append(shown, "…")
		}
		isInGap = !isShown
	}
	for _, e := range sb.highlighted {
		if e.key == read.key && !slices.Contains(all, e.value) {
			missing = append(missing, sb.History.Label(e.value))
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

// stateText returns the value of an access with its key: "colour = blue", or "b2 leads t-0 (epoch 5)".
func (sb *StoryBuilder) stateText(a *access) string {
	if leader, epoch, ok := a.leaderAndEpoch(); ok {
		return leader + " leads " + a.key.name() + epochSuffix(epoch)
	}
	switch {
	case a.isMessage():
		return "message " + sb.valueText(a) + " of " + a.key.name()
	case a.key.Names.RegistersAreLogs && a.key.Data == Registers:
		return "no message in " + a.key.name()
	case a.key.value.IsNil():
		return sb.valueText(a)
	}
	return a.key.name() + " = " + sb.valueText(a)
}

// readPhrase says what a copy returned, to follow the copy's name: "had colour = blue", or "said
// that b2 leads t-0 (epoch 5)".
func (sb *StoryBuilder) readPhrase(read *access) string {
	switch _, _, namesLeader := read.leaderAndEpoch(); {
	case namesLeader:
		return "said that " + sb.stateText(read)
	case read.key.Data == Logs && read.Node == 0:
		return "polled " + sb.stateText(read)
	case read.key.Data == Logs:
		return "delivered " + sb.stateText(read)
	}
	return "had " + sb.stateText(read)
}

// changeName names a write: "the change of colour to blue".
func (sb *StoryBuilder) changeName(write *access) string {
	name := write.key.name()
	if leader, epoch, ok := write.leaderAndEpoch(); ok {
		if sb.isMove(write) || epoch == "" {
			return "the move of " + name + " to " + leader
		}
		return "epoch " + epoch + " of " + name + " (led by " + leader + ")"
	}
	if write.isDeletion() {
		return "the deletion of " + name
	}
	if write.isMessage() {
		return sb.stateText(write)
	}
	switch write.key.Data {
	case Sets, Counters:
		return "the addition of " + sb.valueText(write) + " to " + name
	case Lists:
		return "the append of " + sb.valueText(write) + " to " + name
	default:
		return "the change of " + name + " to " + sb.valueText(write)
	}
}

// isMove reports whether a write gave a partition a different leader. Not every new epoch does: from
// "b2/5", the write "b3/6" is a move, but "b2/6" is not, and nor is an epoch without a leader. The
// previous leader is taken from the story's reads that lack the write.
func (sb *StoryBuilder) isMove(write *access) bool {
	leader, _, ok := write.leaderAndEpoch()
	hadSameLeaderBefore := func(read *access) bool {
		other, _, _ := read.leaderAndEpoch()
		return !read.isWrite && other == leader && read.lacks(write)
	}
	return ok && leader != words.NoLeader && !slices.ContainsFunc(sb.mainAccesses, hadSameLeaderBefore)
}

// describeHowKnown adds a step with the evidence that a write took effect before a later access: a read
// that had already returned it. None is needed if the write was acknowledged in time.
func (sb *StoryBuilder) describeHowKnown(write, later *access) {
	isAcknowledged := write.Outcome == histories.Happened && write.Precedes(later.Operation)
	if !isAcknowledged && write.knownAt() < later.Invoked {
		sb.cite(divergence.PeerRead, write.proofOfEffect(), "")
		sb.addReadStep(words.Ending, write.proofOfEffect(), "")
	}
}
