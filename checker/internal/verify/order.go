package verify

import (
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// The ways in which an order breaks the definition of ordered lag. objects.go has those about values.
var (
	ErrNotInHistory     = errors.New("is in the order twice, or cannot have happened")
	ErrNotInOrder       = errors.New("is missing")
	ErrOfAnotherKey     = errors.New("is among the operations of another key")
	ErrAgainstRealTime  = errors.New("follows a write that began after it had ended")
	ErrReadGoesBack     = errors.New("follows a later read of its observer")
	ErrAgainstClient    = errors.New("follows a later operation of its client")
	ErrFinalReadIsStale = errors.New("shows a newer state than a later final read")
)

// refuseInOrder adds the number of an operation's event to the reason why it does not fit.
func refuseInOrder(op *histories.Operation, reason error) error {
	return fmt.Errorf("in the order, the operation of event %d %w", op.Invoked, reason)
}

// OrderedLag confirms that one order of all writes agrees with real time, that every observer moves forward through
// it, and that no final read is stale. order has all reads, and the writes that took effect. The result is the
// greatest staleness in that order, or UnknownStaleness.
func OrderedLag(h *histories.History, objects Objects, order []int32) (staleness time.Duration, _ error) {
	w := newWalk(h, objects)
	if !objects.AllowsStuckNodes {
		w.final = finalReadsBegin(h)
	}
	for _, i := range order {
		if _, err := w.place(i); err != nil {
			return UnknownStaleness, err
		}
	}
	if err := w.errIfIncomplete(); err != nil {
		return UnknownStaleness, err
	}
	return w.maxStaleness(), nil
}

// finalReadsBegin returns the position after which reads are final, or histories.Open. A run that tries its final
// reads again says so.
func finalReadsBegin(h *histories.History) int32 {
	position := histories.Open
	again := histories.Field{Name: "again", Value: histories.Bool(true)}
	for i := range h.Faults {
		if e := &h.Faults[i]; e.F == "final-reads" && (position == histories.Open || slices.Contains(e.Extra, again)) {
			position = int32(e.Index)
		}
	}
	return position
}

// walk goes through an order, and checks each operation against the operations before it.
type walk struct {
	h        *histories.History
	objects  Objects
	isPlaced []bool
	keys     []walkedKey
	// final is the position after which reads must be fresh, and isPerKey marks the paths that are ordered only per key.
	final    int32
	isPerKey []bool
	// These have the latest invocation so far: of any write, of the reads of each node and path, and of the reads of
	// all other observers.
	latestWrite    int32
	latestAtNode   []int32
	latestObserved map[observer]int32
	// latestOfClient has the same for the writes and the reads of each client, if the clocks do not show their order.
	latestOfClient map[observer]int32
	// mayGoBack is set if observers need not move forward. staleness is the greatest so far.
	mayGoBack bool
	staleness time.Duration
	// preloaded means nothing. It keeps the compiler from removing the loads in preloading.
	preloaded int64
}

type walkedKey struct {
	object
	// latestRead is the read of the key that began last so far. latestOlderRead is the same among the reads of earlier
	// states than the present one. Both may be nil.
	latestRead, latestOlderRead *histories.Operation
	// firstTimed ended first among the operations with a time that latestOlderRead missed. firstUntimed is an operation
	// without a time that a read may have missed before any other. Both may be nil.
	firstTimed, firstUntimed *histories.Operation
}

// observer is the node that answered a read, or the client if the read names no node, on one path. On a path that is
// ordered only per key, each key has its own observers. Fields that do not matter are -1.
type observer struct {
	node, path  int16
	client, key int32
}

func newWalk(h *histories.History, objects Objects) *walk {
	return &walk{
		h: h, objects: objects, isPlaced: make([]bool, len(h.Operations)), keys: make([]walkedKey, len(h.Keys)),
		final: histories.Open, isPerKey: h.OrderedPerKey(), latestAtNode: make([]int32, len(h.Nodes)*len(h.Paths)),
		latestObserved: map[observer]int32{}, latestOfClient: map[observer]int32{},
	}
}

// restart begins an order that has nothing to do with the operations so far.
func (w *walk) restart() {
	w.latestWrite = 0
	clear(w.latestAtNode)
	clear(w.latestObserved)
	clear(w.latestOfClient)
}

// place makes an operation the next one of the order, and reports whether it changes its key.
func (w *walk) place(i int32) (isChange bool, err error) {
	isOperation := i >= 0 && int(i) < len(w.isPlaced)
	if !isOperation || w.isPlaced[i] || !w.objects.counts(&w.h.Operations[i]) {
		return false, fmt.Errorf("operation %d %w", i, ErrNotInHistory)
	}
	w.isPlaced[i] = true
	op := &w.h.Operations[i]
	key := &w.keys[op.Key]
	if key.object == nil {
		key.object = w.objects.newObject(w.h, op.Key)
	}
	isChange, err = key.execute(op)
	switch {
	case err != nil && op.Outcome == histories.Unknown: // such as a compare-and-set that met another value
		return false, nil
	case err != nil:
	case !w.agreesWithRealTime(op):
		err = ErrAgainstRealTime
	case w.objects.isRead(op) && !w.mayGoBack && !w.movesForward(op):
		err = ErrReadGoesBack
	case w.h.ClientsOverlap && !w.keepsOrderOfClient(op):
		err = ErrAgainstClient
	case w.measureStaleness(op, isChange) > w.final:
		err = ErrFinalReadIsStale
	}
	if err != nil {
		return false, refuseInOrder(op, err)
	}
	return isChange, nil
}

// preloading yields the order of one key, and brings its next operations into the processor's cache. They are scattered
// over the history, and a tight loop waits for many of them at once, while place would wait for each in turn.
func (w *walk) preloading(order []int32) iter.Seq[int32] {
	return func(yield func(int32) bool) {
		for batch := range slices.Chunk(order, 256) {
			for _, i := range batch {
				if i >= 0 && int(i) < len(w.h.Operations) {
					w.preloaded += w.h.Operations[i].Call + int64(w.h.Operations[i].F) // which may be in two lines of the cache
				}
			}
			for _, i := range batch {
				if !yield(i) {
					return
				}
			}
		}
	}
}

// placeOnKey is place for the order of one key.
func (w *walk) placeOnKey(i, key int32) (isChange bool, err error) {
	isChange, err = w.place(i)
	if err == nil && w.h.Operations[i].Key != key {
		return false, refuseInOrder(&w.h.Operations[i], ErrOfAnotherKey)
	}
	return isChange, err
}

// agreesWithRealTime reports whether no write so far began after an operation had ended.
func (w *walk) agreesWithRealTime(op *histories.Operation) bool {
	if !w.objects.isRead(op) {
		w.latestWrite = max(w.latestWrite, op.Invoked)
	}
	return op.Completed >= w.latestWrite
}

// movesForward reports whether no read so far of the same observer began after a read had ended.
func (w *walk) movesForward(read *histories.Operation) bool {
	if read.Node != 0 && !w.isPerKey[read.Path] { // the usual case needs no map
		latest := &w.latestAtNode[int(read.Node)*len(w.h.Paths)+int(read.Path)]
		*latest = max(*latest, read.Invoked)
		return read.Completed >= *latest
	}
	o := w.observerOf(read)
	w.latestObserved[o] = max(w.latestObserved[o], read.Invoked)
	return read.Completed >= w.latestObserved[o]
}

func (w *walk) observerOf(read *histories.Operation) observer {
	o := observer{node: read.Node, path: read.Path, client: -1, key: -1}
	if read.Node == 0 {
		o.client = read.Process
	}
	if w.isPerKey[read.Path] {
		o.key = read.Key
	}
	return o
}

// keepsOrderOfClient applies the two rules above to the operations of one client. Such an operation had ended before
// the client began its next one, whatever the clocks say.
func (w *walk) keepsOrderOfClient(op *histories.Operation) bool {
	writes := observer{node: -1, path: -1, client: op.Process, key: -1}
	own := writes
	if w.objects.isRead(op) && w.mayGoBack {
		return op.Invoked >= w.latestOfClient[writes]
	}
	if w.objects.isRead(op) {
		own = w.observerOf(op)
		own.client = op.Process
	}
	w.latestOfClient[own] = max(w.latestOfClient[own], op.Invoked)
	return op.Outcome != histories.Happened || op.Invoked >= max(w.latestOfClient[own], w.latestOfClient[writes])
}

// errIfIncomplete returns an error if the order has left out a read or an acknowledged write.
func (w *walk) errIfIncomplete() error {
	for i, isPlaced := range w.isPlaced {
		if op := &w.h.Operations[i]; !isPlaced && op.Outcome == histories.Happened && w.objects.counts(op) {
			return refuseInOrder(op, ErrNotInOrder)
		}
	}
	return nil
}
