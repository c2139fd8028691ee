package verify

import (
	"errors"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// The reasons to refuse the reads of a coordination service.
var (
	ErrFolderGoesBack   = errors.New("a read lacks a change, although its observer had seen that zxid or a higher one")
	ErrFolderStaleAtEnd = errors.New("a final read lacks a change")
	ErrFolderStale      = errors.New("a read lacks a change that was known before it began")
	ErrWatchMissed      = errors.New("a read shows a change before the watch for it had fired")
)

// zxidObserver is the session of an answer. For a read without a session, it is the node, or else the client.
type zxidObserver struct {
	session string
	node    int16
	client  int32
}

// observerOfZxid returns who has seen the zxid of an answer. Nobody has if it is a change without a session.
func (op *znodeOp) observerOfZxid() (_ zxidObserver, exists bool) {
	switch {
	case op.session != "":
		return zxidObserver{session: op.session}, true
	case op.Node != 0:
		return zxidObserver{node: op.Node}, !op.isChange()
	}
	return zxidObserver{client: op.Process}, !op.isChange()
}

// zxidsOfObservers returns what each observer has seen.
func (c *Coordination) zxidsOfObservers() map[zxidObserver]risingZxids {
	seen := map[zxidObserver]risingZxids{}
	for _, op := range c.answers {
		if observer, exists := op.observerOfZxid(); exists {
			seen[observer] = append(seen[observer], op)
		}
	}
	for observer, answers := range seen {
		seen[observer] = newRisingZxids(answers)
	}
	return seen
}

// followReads compares each read with the zxids that its observer, and anybody, had seen before it began. It returns
// the stale reads.
func (c *Coordination) followReads(folders []znodeFolder) (stale []StaleRead, _ error) {
	type watch struct {
		session string
		key     int32
	}
	setBy := map[watch]*znodeOp{}
	seen := c.zxidsOfObservers()
	final := finalReadsBegin(c.h)
	for _, read := range c.answers {
		if read.isChange() {
			continue
		}
		folder := &folders[read.Key]
		observer, _ := read.observerOfZxid()
		if folder.isOutdatedAt(read, seen[observer].before(read.Operation)) {
			return nil, refuseAt(read.Operation, ErrFolderGoesBack)
		}
		if folder.isOutdatedAt(read, c.reached.before(read.Operation)) {
			if read.Invoked > final {
				return nil, refuseAt(read.Operation, ErrFolderStaleAtEnd)
			}
			stale = append(stale, StaleRead{Read: read.index, Missed: c.reached.firstFrom(folder.nextChangeAfter(read)).index})
		}
		previous := setBy[watch{read.session, read.Key}]
		if previous != nil && previous.zxid < read.zxid && read.notified == histories.Bool(false) {
			return nil, refuseAt(read.Operation, ErrWatchMissed)
		}
		setBy[watch{read.session, read.Key}] = read
	}
	return stale, nil
}

// NoStaleRead confirms that the history is linearizable.
func (c *Coordination) NoStaleRead() error {
	if len(c.StaleReads) > 0 {
		return refuseAt(&c.h.Operations[c.StaleReads[0].Read], ErrFolderStale)
	}
	return nil
}

// Staleness returns the greatest staleness in the order, or UnknownStaleness.
func (c *Coordination) Staleness() (longest time.Duration) {
	for _, stale := range c.StaleReads {
		missed := &c.h.Operations[stale.Missed]
		read := &c.h.Operations[stale.Read]
		if missed.Return == histories.UnknownTime || read.Call == histories.UnknownTime {
			return UnknownStaleness
		}
		longest = max(longest, time.Duration(read.Call-missed.Return))
	}
	return longest
}
