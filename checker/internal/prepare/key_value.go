package prepare

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// In the model key-value, clients read, write, delete and append. If a history has no appends, each
// key is a register, and a delete is a write of nil. This file prepares such a history for the
// checks of registers.
//
// The difficulty is in the versions, the numbers that a store returns with reads and writes. The
// checks of registers expect each write of a key to get a higher version than the write before, and
// each read to return the version of the write that it saw. Many correct key-value stores number
// differently. Their versions must be dropped, or the checks would report false anomalies.

// WithDeletesAsWrites prepares a key-value history for the checks of registers. It makes three
// changes, in a copy of h:
//
//   - Each delete gets the argument nil, so that it acts as a write of nil.
//   - A read of a missing key loses its version. Stores variously return 0, the version of the
//     delete or their current revision for such a read.
//   - A key loses all its versions if they are unusable (see keysWithUnusableVersions).
//
// prepared is h itself if h is of another model, or has neither versions nor a delete with an
// argument. WithIgnoredVersions is nil unless some key has unusable versions. It is then a copy of
// h in which only those keys have versions, so that the caller can report them.
func WithDeletesAsWrites(h *histories.History, spec *model.Spec) (prepared, withIgnoredVersions *histories.History) {
	if spec.Model != model.KeyValueRegister {
		return h, nil
	}
	isDeleteWithArgument := func(op histories.Operation) bool { return op.Argument != model.NilDatum && recorded.IsDelete(h, &op) }
	if !recorded.HasVersions(h) && !slices.ContainsFunc(h.Operations, isDeleteWithArgument) {
		return h, nil
	}
	prepared = recorded.CopyOperations(h)
	for i := range prepared.Operations {
		switch op := &prepared.Operations[i]; {
		case recorded.IsDelete(h, op):
			op.Argument = model.NilDatum
		case op.F == histories.Read && op.Result == model.NilDatum:
			op.Version = histories.UnknownVersion
		}
	}
	isIgnored := keysWithUnusableVersions(prepared, spec)
	if !slices.Contains(isIgnored, true) {
		return prepared, nil
	}
	withIgnoredVersions = recorded.CopyOperations(h)
	for i := range h.Operations {
		if isIgnored[h.Operations[i].Key] {
			prepared.Operations[i].Version = histories.UnknownVersion
		} else {
			withIgnoredVersions.Operations[i].Version = histories.UnknownVersion
		}
	}
	return prepared, withIgnoredVersions
}

// keysWithUnusableVersions reports for each key whether its versions may mean something other than
// the order of its writes. Checking them would then blame a correct store. Some stores answer a
// read with their current revision, which no write of the key received. Others, such as ZooKeeper,
// count from 0 again after a delete:
//
//	write "a" (version 0); write "b" (version 1); delete; write "c" (version 0)
func keysWithUnusableVersions(h *histories.History, spec *model.Spec) []bool {
	isUnusable, readVersions := findKeysWithUnwrittenVersions(h, spec)
	markKeysWithRestartedVersions(h, readVersions, isUnusable)
	return isUnusable
}

// findKeysWithUnwrittenVersions reports for each key whether some read returned a version that does
// not match any write of the value that it read:
//
//	write "a" (version 5); read "a" (version 9)        9 belongs to no write, so the key is unusable
//	write "a" (no version); read "a" (version 9)       the write may have got version 9
//
// In the second case, readVersions records 9 as the version of "a".
func findKeysWithUnwrittenVersions(h *histories.History, spec *model.Spec) (isUnusable []bool, readVersions map[recorded.KeyedDatum]int64) {
	type versionedValue struct {
		recorded.KeyedDatum
		version int64
	}
	// Collect the versions that writes received.
	isAcknowledged := map[versionedValue]bool{}
	hasWriteWithoutVersion := map[recorded.KeyedDatum]bool{}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.F == histories.Read || op.Outcome == histories.Failed {
			continue
		}
		value := recorded.KeyedDatum{Key: op.Key, Value: model.Written(op)}
		if op.Version == histories.UnknownVersion {
			hasWriteWithoutVersion[value] = true
		} else {
			isAcknowledged[versionedValue{value, op.Version}] = true
		}
	}

	isUnusable = make([]bool, len(h.Keys))
	readVersions = map[recorded.KeyedDatum]int64{}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.F != histories.Read || op.Version == histories.UnknownVersion {
			continue
		}
		value := recorded.KeyedDatum{Key: op.Key, Value: op.Result}
		switch {
		case isAcknowledged[versionedValue{value, op.Version}]: // the read matches a write
		case hasWriteWithoutVersion[value]:
			readVersions[value] = op.Version
		case op.Result != spec.Start(op.Key): // the initial value needs no write
			isUnusable[op.Key] = true
		}
	}
	return isUnusable, readVersions
}

// markKeysWithRestartedVersions sets isUnusable for each key that has a delete, and whose versions
// repeat or decrease. On a key without a delete, that is a real anomaly and is left to the checks.
func markKeysWithRestartedVersions(h *histories.History, readVersions map[recorded.KeyedDatum]int64, isUnusable []bool) {
	isDeleted := make([]bool, len(h.Keys))
	hasDeleteWithoutVersion := make([]bool, len(h.Keys))
	for i := range h.Operations {
		if op := &h.Operations[i]; op.Outcome != histories.Failed && recorded.IsDelete(h, op) {
			isDeleted[op.Key] = true
			hasDeleteWithoutVersion[op.Key] = hasDeleteWithoutVersion[op.Key] || op.Version == histories.UnknownVersion
		}
	}
	newest := make([]*histories.Operation, len(h.Keys)) // the write with the highest version so far
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.F == histories.Read || op.Outcome == histories.Failed || !isDeleted[op.Key] {
			continue
		}
		version := op.Version
		if read, wasRead := readVersions[recorded.KeyedDatum{Key: op.Key, Value: model.Written(op)}]; wasRead && version == histories.UnknownVersion {
			version = read
		}
		last := newest[op.Key]
		// A delete without a version may hide between two writes of one value.
		mayRecreate := hasDeleteWithoutVersion[op.Key] && op.F == histories.Write
		switch {
		case version == histories.UnknownVersion: // nothing to compare
		case last == nil || version > last.Version:
			// The version has increased, as it should. Later writes are compared with last.Version, so a
			// write whose version is known only from a read cannot become the newest.
			if op.Version != histories.UnknownVersion {
				newest[op.Key] = op
			}
		case version == last.Version && model.Written(op) == model.Written(last) && !mayRecreate:
			// A second delete or a repeated value changes nothing, so it may keep the version of the first.
		case version == last.Version || last.Precedes(op):
			// The version is repeated, or is lower although this write began after the newest had
			// ended. Concurrent writes may take effect in either order, so a lower version is normal
			// for them.
			isUnusable[op.Key] = true
		}
	}
}
