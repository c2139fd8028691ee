package causal

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// Besides an operation or none, the source of a read may be one of these.
const (
	noRead    int32 = -2 // the operation reads nothing that counts
	unwritten int32 = -3 // no write explains it
	ambiguous int32 = -4 // several do
)

// registerHistory is a history of reads, writes and compare-and-sets, with the source of each read.
type registerHistory struct {
	view *order.View
	spec *model.Spec
	// By operation. A write without a version has the one that a read returned for it.
	source  []int32
	version []int64
	// candidates has the possible sources of each ambiguous read, in the order of their invocations.
	candidates map[int32][]int32
	toldBy     map[int32]int32 // the read from which a write has its version
	// initialToldBy has a read that returned the initial value of a key, with a version.
	initialToldBy map[int32]int32
	// contradictedBy has, for some unwritten reads, an operation whose version does not fit theirs.
	contradictedBy map[int32]int32
	// stuckAt is an operation that the last search could not get past, or none.
	stuckAt int32
}

func seenBy(op *histories.Operation) histories.Datum {
	if op.F == histories.CAS {
		return op.Argument
	}
	return op.Result
}

func (r *registerHistory) operation(i int32) *histories.Operation {
	return &r.view.History.Operations[i]
}

func joinRegisters(v *order.View, spec *model.Spec) *registerHistory {
	n := len(v.History.Operations)
	r := &registerHistory{
		view: v, spec: spec, source: slices.Repeat([]int32{noRead}, n), candidates: map[int32][]int32{},
		toldBy: map[int32]int32{}, initialToldBy: map[int32]int32{}, contradictedBy: map[int32]int32{},
	}
	if recorded.HasVersions(v.History) {
		r.version = slices.Repeat([]int64{histories.UnknownVersion}, n)
	}
	writers := writersByValue{once: map[histories.Datum]int32{}}
	for key, ops := range v.Keys {
		r.joinKey(int32(key), ops, &writers)
	}
	r.checkInitialVersions()
	return r
}

// versionOf returns the version of a write, which may be unknown.
func (r *registerHistory) versionOf(i int32) int64 {
	if r.version == nil || i == none {
		return histories.UnknownVersion
	}
	return r.version[i]
}

// writersByValue finds the writes of a value to one key. Most values have one.
type writersByValue struct {
	once     map[histories.Datum]int32 // the first write
	repeated map[histories.Datum][]int32
	// byVersion has the writes of repeated values that have a version, and unversioned the others.
	byVersion   map[versionedWrite][]int32
	unversioned map[histories.Datum][]int32
}

func (w *writersByValue) add(value histories.Datum, i int32) {
	first, ok := w.once[value]
	switch {
	case !ok:
		w.once[value] = i
	case w.repeated[value] == nil:
		w.repeated[value] = []int32{first, i}
	default:
		w.repeated[value] = append(w.repeated[value], i)
	}
}

func (r *registerHistory) joinKey(key int32, ops []int32, writers *writersByValue) {
	clear(writers.once)
	writers.repeated = map[histories.Datum][]int32{}
	writers.once[r.spec.Start(key)] = none
	for _, i := range ops {
		if op := r.operation(i); order.Writes(op) {
			writers.add(model.Written(op), i)
			if r.version != nil && op.Outcome == histories.Happened {
				r.version[i] = op.Version
			}
		}
	}
	r.indexVersions(writers)
	for _, i := range ops {
		op := r.operation(i)
		isRead := op.F == histories.Read && !model.SkipsRead(r.spec, op, model.ActRead)
		if isRead || (op.F == histories.CAS && op.Outcome != histories.Failed) {
			r.setSource(i, r.findSource(i, writers))
		}
	}
}

func (r *registerHistory) indexVersions(writers *writersByValue) {
	if r.version == nil || len(writers.repeated) == 0 {
		return
	}
	writers.byVersion = map[versionedWrite][]int32{}
	writers.unversioned = map[histories.Datum][]int32{}
	for value, all := range writers.repeated {
		for _, w := range all {
			if at := (versionedWrite{version: r.versionOf(w), value: value}); at.version != histories.UnknownVersion {
				writers.byVersion[at] = append(writers.byVersion[at], w)
			} else {
				writers.unversioned[value] = append(writers.unversioned[value], w)
			}
		}
	}
}

// findSource returns the source of a read or a compare-and-set.
func (r *registerHistory) findSource(i int32, writers *writersByValue) int32 {
	op := r.operation(i)
	value := seenBy(op)
	hasVersion := op.F == histories.Read && op.Version != histories.UnknownVersion
	source, ok := writers.once[value]
	if !ok {
		return unwritten
	}
	if all := writers.repeated[value]; all != nil {
		if hasVersion {
			all = writers.unversioned[value]
			// A write without a version may have repeated the current value, and so have this version too.
			if exact := writers.byVersion[versionedWrite{version: op.Version, value: value}]; exact != nil {
				all = append(slices.Clip(exact), all[:min(len(all), maxSourceCandidates)]...)
			}
		}
		if len(all) == 2 && slices.Contains(all, i) { // a compare-and-set that changed nothing
			all = slices.DeleteFunc(slices.Clone(all), func(w int32) bool { return w == i })
		}
		if len(all) == 0 {
			return unwritten
		}
		if len(all) > 1 {
			r.candidates[i] = all
			return ambiguous
		}
		source = all[0]
	}
	return source
}

// setSource lets a read have a source, unless their versions differ.
func (r *registerHistory) setSource(i, source int32) {
	op := r.operation(i)
	r.source[i] = source
	if source == i {
		r.source[i] = unwritten
	}
	if r.source[i] < none || op.F != histories.Read || op.Version == histories.UnknownVersion {
		return
	}
	other, isTold := r.toldBy[source]
	switch {
	case source == none:
		if other, isTold = r.initialToldBy[op.Key]; !isTold {
			r.initialToldBy[op.Key] = i
			return
		}
	case r.version[source] == histories.UnknownVersion:
		r.version[source] = op.Version
		r.toldBy[source] = i
		return
	case !isTold:
		other = source
	}
	if r.operation(other).Version != op.Version {
		r.source[i] = unwritten
		r.contradictedBy[i] = other
	}
}

// checkInitialVersions finds the reads of an initial value whose version is not older than the version
// of every write.
func (r *registerHistory) checkInitialVersions() {
	for key, i := range r.initialToldBy {
		read := r.operation(i)
		for _, w := range r.view.Keys[key] {
			version := r.version[w]
			isRepeat := version == read.Version && model.Written(r.operation(w)) == read.Result
			if version != histories.UnknownVersion && version <= read.Version && !isRepeat {
				r.source[i] = unwritten
				r.contradictedBy[i] = w
				break
			}
		}
	}
}

// maxSourceCandidates is far more sources of one read than can be tried.
const maxSourceCandidates = 1 << 12

// buildDependencies returns what follows from the sources. A write of unknown outcome counts only if it was read,
// and an ambiguous read counts as reading nothing. The flaw is a read that no write explains, or nil.
func (r *registerHistory) buildDependencies() (*dependencies, *Flaw) {
	h := r.view.History
	d := newDependencies(h, len(h.Keys))
	unexplained := none
	counts := make([]bool, len(h.Operations))
	for i, op := range r.view.Operations {
		if op.Outcome != histories.Happened || (op.F == histories.Read && r.source[i] == noRead) {
			continue
		}
		counts[i] = true
		for ; r.source[i] >= 0 && r.operation(r.source[i]).Outcome == histories.Unknown && !counts[r.source[i]]; i = r.source[i] {
			counts[r.source[i]] = true
			d.shownBy[r.source[i]] = i
		}
		if r.source[i] == unwritten && unexplained == none {
			unexplained = i
		}
	}
	maps.Copy(d.shownBy, r.toldBy)
	for i := range int32(len(h.Operations)) {
		op := r.operation(i)
		if counts[i] && r.source[i] >= none {
			d.reads = append(d.reads, read{op.Key, r.source[i]})
		}
		if counts[i] && op.F != histories.Read {
			d.writes = append(d.writes, op.Key)
		}
		d.addOperation(counts[i])
	}
	r.orderByVersions(d)
	if unexplained == none {
		return d, nil
	}
	ops := []int32{unexplained}
	if other, ok := r.contradictedBy[unexplained]; ok {
		ops = append(ops, other)
	}
	flaw := d.newFlaw(Causal, UnexplainedRead, nil, ops...)
	flaw.Read = unexplained
	return d, flaw
}

func (r *registerHistory) orderByVersions(d *dependencies) {
	if r.version == nil {
		return
	}
	var writes, revisions []versionedWrite
	for key, ops := range r.view.Keys {
		writes = writes[:0]
		lacksVersions := false
		for _, i := range ops {
			write := versionedWrite{r.version[i], model.Written(r.operation(i)), i}
			if write.version == histories.UnknownVersion {
				lacksVersions = lacksVersions || len(d.writesOf(i)) > 0
				continue
			}
			writes = append(writes, write)
			if d.history.Revisions && r.operation(i).Version == write.version {
				revisions = append(revisions, write)
			}
		}
		d.ordered = inVersionOrder(d.ordered, writes, true)
		d.isOrderIncomplete = d.isOrderIncomplete || (lacksVersions && r.repeatsVersion(int32(key), writes))
	}
	d.acrossKeys = inVersionOrder(nil, revisions, false)
}

// repeatsVersion reports whether one of the sorted writes to a key has the version of the state before it.
func (r *registerHistory) repeatsVersion(key int32, writes []versionedWrite) bool {
	before := histories.UnknownVersion
	if read, ok := r.initialToldBy[key]; ok {
		before = r.operation(read).Version
	}
	for _, write := range writes {
		if write.version == before {
			return true
		}
		before = write.version
	}
	return false
}
