package narrate

import (
	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/checker/internal/order"
)

// findPeerRead returns a read that fits, of another node on the path of a wrong read and near it in time, or nil.
func findPeerRead(wrong *access, fits func(*access) bool) (nearest *access) {
	distance := func(read *access) int32 { return max(read.Completed-wrong.Completed, wrong.Completed-read.Completed) }
	k := wrong.key
	for _, o := range k.observers() {
		if first := k.readAccess(k.readsOf(o)[0]); first.Node == 0 || first.Node == wrong.Node || first.Path != wrong.Path {
			continue
		}
		if read := k.readAround(o, wrong.Invoked, fits); read != nil && (nearest == nil || distance(read) < distance(nearest)) {
			nearest = read
		}
	}
	return nearest
}

// readAround returns the last read of a copy before a position if that fits, or else its next read if that does, or nil.
func (k *keyView) readAround(o order.Observer, position int32, fits func(*access) bool) *access {
	all := k.readsOf(o)
	next := countInvokedBefore(all, position)
	for _, entry := range all[max(0, next-1):min(next+1, len(all))] {
		if read := k.readAccess(entry); fits(read) {
			return read
		}
	}
	return nil
}

// describePeer says what another node had. The read may be nil, or one that the story has told already.
func (sb *StoryBuilder) describePeer(read *access) {
	if read != nil && !sb.isCited(read) {
		sb.addPeerSentence(read, "%s %s at %s.", sb.copyAsSubject(read), sb.readPhrase(read), sb.timeText(read))
	}
}

func (sb *StoryBuilder) addPeerSentence(read *access, format string, parts ...string) {
	sb.cite(divergence.PeerRead, read, "")
	sb.addSentence(format, parts...)
}

// finalReads returns the last read of each copy of a key, if that came after the system had settled.
func (k *keyView) finalReads() (reads []*access) {
	for _, o := range k.observers() {
		all := k.readsOf(o)
		if last := k.readAccess(all[len(all)-1]); last.isFinal() {
			reads = append(reads, last)
		}
	}
	return reads
}
