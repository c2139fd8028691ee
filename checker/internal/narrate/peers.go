package narrate

import (
	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/checker/internal/order"
)

// A story about a wrong node is more convincing if it adds what a healthy node, a peer, returned at about
// the same time. This file finds and describes such reads. A copy, identified by an order.Observer, is
// one node as seen through one read path. A position is the index of an event in the history.

// findPeerRead returns a read of another node, on the same key and read path as the wrong read, for
// which fits returns true. It picks the read that is closest to the wrong read, and returns nil if
// no neighbouring read fits.
func findPeerRead(wrong *access, fits func(*access) bool) (nearest *access) {
	distance := func(read *access) int32 { return max(read.Completed-wrong.Completed, wrong.Completed-read.Completed) }
	k := wrong.key
	for _, o := range k.observers() {
		sample := k.readAccess(k.readsOf(o)[0]) // all reads of a copy have the same node and path
		isOtherNamedNode := sample.Node != 0 && sample.Node != wrong.Node
		if !isOtherNamedNode || sample.Path != wrong.Path {
			continue
		}
		if read := k.readAround(o, wrong.Invoked, fits); read != nil && (nearest == nil || distance(read) < distance(nearest)) {
			nearest = read
		}
	}
	return nearest
}

// readAround tries a copy's last read before a position, and then its next read. It returns the
// first of the two for which fits returns true, or nil.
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

// describePeer adds a sentence about what a peer returned. It does nothing if the read is nil, or
// if the story already cites it.
func (sb *StoryBuilder) describePeer(read *access) {
	if read != nil && !sb.isCited(read) {
		sb.addPeerSentence(read, "%s %s at %s.", sb.copyAsSubject(read), sb.readPhrase(read), sb.timeText(read))
	}
}

// addPeerSentence cites a peer's read as evidence, and adds a sentence.
func (sb *StoryBuilder) addPeerSentence(read *access, format string, parts ...string) {
	sb.cite(divergence.PeerRead, read, "")
	sb.addSentence(format, parts...)
}

// finalReads returns the last read of each copy of the key. It omits copies that were not read at
// the end of the run, after the system had settled.
func (k *keyView) finalReads() (reads []*access) {
	for _, o := range k.observers() {
		all := k.readsOf(o)
		if last := k.readAccess(all[len(all)-1]); last.isFinal() {
			reads = append(reads, last)
		}
	}
	return reads
}
