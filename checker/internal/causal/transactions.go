package causal

import (
	"cmp"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file expects transactions that are read atomic, and write no value twice. It passes over what
// contradicts that.

// txnHistory is a history of transactions, with the writer of each value.
type txnHistory struct {
	*dependencies
	initial map[int32]histories.Datum
	writers map[recorded.KeyedDatum]int32
	lists   map[uint32]*longestListRead
	// toldVersions has the versions that reads returned.
	toldVersions map[recorded.KeyedDatum]int64
}

// longestListRead is the longest of several reads of one list. The other reads returned prefixes of it.
type longestListRead struct {
	key       int32
	length    uint32   // of the longest read, in bytes
	lengths   []uint32 // by element: the length of a read which ends with it
	appenders []int32
	first     int32 // the node of its first state
}

// stepsOf returns the steps of a transaction, and whether its reads have their results.
func stepsOf(h *histories.History, i int32) (from, to uint32, isAnswered bool) {
	op := &h.Operations[i]
	from, to, isAnswered = h.Data.Steps(op.Result)
	if !isAnswered && op.Outcome != histories.Failed {
		from, to, _ = h.Data.Steps(op.Argument)
	}
	return from, to, isAnswered
}

func joinTransactions(h *histories.History, initial map[int32]histories.Datum) *dependencies {
	t := &txnHistory{
		initial:      initial,
		dependencies: newDependencies(h, len(h.Data.StepKeys())),
		writers:      map[recorded.KeyedDatum]int32{}, lists: map[uint32]*longestListRead{}, toldVersions: map[recorded.KeyedDatum]int64{},
	}
	t.eachStep(func(i int32, _ uint32, step histories.Step, isAnswered bool) {
		switch {
		case step.Changes():
			t.writers[recorded.KeyedDatum{Key: step.Key, Value: step.Value}] = i
		case step.Kind == histories.StepList && isAnswered:
			l := cmp.Or(t.lists[step.List], &longestListRead{key: step.Key})
			l.length = max(l.length, step.Length)
			t.lists[step.List] = l
		}
	})
	lists := t.findAppenders()
	t.eachStep(t.noteWhatReadShows)
	for i := range int32(len(h.Operations)) {
		t.addTransaction(i)
	}
	for _, l := range lists {
		for n, appender := range l.appenders {
			t.reads = append(t.reads, read{l.key, appender})
			if n == 0 {
				t.addNode(none)
			} else {
				t.addNode(t.nodeCount() - 1)
			}
		}
	}
	t.orderWrites(lists)
	return t.dependencies
}

func (t *txnHistory) eachStep(visit func(i int32, number uint32, step histories.Step, isAnswered bool)) {
	for i := range int32(len(t.history.Operations)) {
		from, to, isAnswered := stepsOf(t.history, i)
		for s := from; s < to; s++ {
			visit(i, s, t.history.Data.Step(s), isAnswered)
		}
	}
}

// findAppenders completes the lists, and returns them in the order of their nodes.
func (t *txnHistory) findAppenders() (lists []*longestListRead) {
	node := int32(len(t.history.Operations))
	for _, number := range slices.Sorted(maps.Keys(t.lists)) {
		l := t.lists[number]
		t.history.Data.EachOfList(number, func(element histories.Datum, known bool, length uint32) {
			if appender, ok := t.writers[recorded.KeyedDatum{Key: l.key, Value: element}]; ok && known && length <= l.length {
				l.lengths = append(l.lengths, length)
				l.appenders = append(l.appenders, appender)
			}
		})
		l.first = node
		node += int32(len(l.appenders))
		lists = append(lists, l)
	}
	return lists
}

// noteWhatReadShows notes the versions that a read returned, and the writers of unknown outcome that it saw.
func (t *txnHistory) noteWhatReadShows(i int32, number uint32, step histories.Step, isAnswered bool) {
	shown := func(writer int32) {
		if _, ok := t.shownBy[writer]; !ok && t.history.Operations[writer].Outcome == histories.Unknown {
			t.shownBy[writer] = i
		}
	}
	if !isAnswered || step.Changes() {
		return
	}
	if l := t.lists[step.List]; step.Kind == histories.StepList && step.Length == l.length {
		l.length++ // so that the elements are visited once
		for _, appender := range l.appenders {
			shown(appender)
		}
	}
	written := recorded.KeyedDatum{Key: step.Key, Value: step.Value}
	if writer, ok := t.writers[written]; ok && step.Kind == histories.StepRead {
		shown(writer)
		if version, ok := t.history.Data.StepVersion(number).Get(); ok {
			t.toldVersions[written] = version
		}
	}
}

func (t *txnHistory) tookEffect(i int32) bool {
	_, isShown := t.shownBy[i]
	return isShown || t.history.Operations[i].Outcome == histories.Happened
}

// addTransaction adds the node of a transaction.
func (t *txnHistory) addTransaction(i int32) {
	from, to, isAnswered := stepsOf(t.history, i)
	firstWrite := len(t.writes)
	for s := from; s < to && t.tookEffect(i); s++ {
		step := t.history.Data.Step(s)
		writer, isWritten := t.writers[recorded.KeyedDatum{Key: step.Key, Value: step.Value}]
		switch {
		case step.Changes():
			t.writes = append(t.writes, step.Key)
		case !isAnswered:
		case step.Kind == histories.StepList:
			t.reads = append(t.reads, read{step.Key, t.lists[step.List].stateWithout(i, step.Length)})
		case step.Value == t.initial[step.Key]:
			t.reads = append(t.reads, read{step.Key, none})
		case isWritten && writer != i:
			t.reads = append(t.reads, read{step.Key, writer})
		}
	}
	slices.Sort(t.writes[firstWrite:])
	t.writes = t.writes[:firstWrite+len(slices.Compact(t.writes[firstWrite:]))]
	t.addOperation(t.tookEffect(i))
}

// stateWithout returns the state that a read of some length returned, without the reader's own elements.
func (l *longestListRead) stateWithout(reader int32, length uint32) int32 {
	n, _ := slices.BinarySearch(l.lengths, length+1)
	for n > 0 && l.appenders[n-1] == reader {
		n--
	}
	if n == 0 {
		return none
	}
	return l.first + int32(n) - 1
}

// orderWrites finds the order that versions and lists show. An element that nobody read follows all that were.
func (t *txnHistory) orderWrites(lists []*longestListRead) {
	longest := make([][]int32, t.keys)
	isListed := map[read]bool{}
	for _, l := range lists {
		for n, appender := range l.appenders {
			isListed[read{l.key, appender}] = true
			if n > 0 && l.appenders[n-1] != appender {
				t.ordered = append(t.ordered, plainEdge(l.appenders[n-1], appender))
			}
		}
		if len(l.appenders) > len(longest[l.key]) {
			longest[l.key] = l.appenders
		}
	}
	versioned := make([][]versionedWrite, t.keys)
	t.eachStep(func(i int32, number uint32, step histories.Step, _ bool) {
		switch all := longest[step.Key]; {
		case !t.tookEffect(i):
		case step.Kind == histories.StepAppend && len(all) > 0 && !isListed[read{step.Key, i}]:
			t.ordered = append(t.ordered, plainEdge(all[len(all)-1], i))
		case step.Kind == histories.StepWrite:
			version, ok := model.WrittenVersion(t.history, i, number).Get()
			if !ok {
				version, ok = t.toldVersions[recorded.KeyedDatum{Key: step.Key, Value: step.Value}]
			}
			if writes := versioned[step.Key]; ok && (len(writes) == 0 || writes[len(writes)-1].op != i) {
				versioned[step.Key] = append(writes, versionedWrite{version, step.Value, i})
			}
		}
	})
	for _, writes := range versioned {
		t.ordered = inVersionOrder(t.ordered, writes, true)
	}
}
