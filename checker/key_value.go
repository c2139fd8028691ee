package checker

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/functions"
)

// A key that is only read, written and deleted is a register in which a delete writes nil. This file prepares such
// histories for the checks of registers.
//
// A version is the number that a store returns with a read or write, such as a revision. The checks
// of registers take it for the place of a write in the order of its key's writes. A descriptor says
// how the histories of one model are checked. A keyedDatum is a key together with a value, and
// nilDatum is the value nil.

// variantFor returns the descriptor with which a history of the model d is checked. For the model
// key-value, that is its register variant if the history has no appends. Otherwise it is d itself,
// which may be nil.
func (d *descriptor) variantFor(h *histories.History) *descriptor {
	if d == nil || d.withoutAppends == nil {
		return d
	}
	deletes := slices.Index(h.Functions, functions.Delete.Name())
	for i := range h.Operations {
		op := &h.Operations[i]
		fitsRegister := op.F == histories.Read || op.F == histories.Write || op.F == histories.CAS || int(op.F) == deletes
		if !fitsRegister && op.Outcome != histories.Failed {
			return d
		}
	}
	return d.withoutAppends
}

// copyOperations returns a copy of h whose operations may be changed without affecting h.
func copyOperations(h *histories.History) *histories.History { return without(h, nil) }

func isDelete(h *histories.History, op *histories.Operation) bool {
	return model.FunctionName(h, op.F) == functions.Delete.Name()
}

// withDeletesAsWrites returns a history in which each delete has the argument nil, and each version means what it means
// for a register. It returns h itself if nothing needs to change, as for every other model.
//
// A read of a missing key loses its version, since stores variously return 0, the version of the
// delete or their current revision for it. A key loses all its versions if they do not identify its
// writes. withIgnoredVersions is a copy of h with only the versions of such keys, so that the
// caller can report them. It is nil if there are no such keys.
func withDeletesAsWrites(h *histories.History, spec *model.Spec) (prepared, withIgnoredVersions *histories.History) {
	if spec.Model != model.KeyValueRegister {
		return h, nil
	}
	isDeleteWithArgument := func(op histories.Operation) bool { return op.Argument != nilDatum && isDelete(h, &op) }
	if !recorded.HasVersions(h) && !slices.ContainsFunc(h.Operations, isDeleteWithArgument) {
		return h, nil
	}
	prepared = copyOperations(h)
	for i := range prepared.Operations {
		switch op := &prepared.Operations[i]; {
		case isDelete(h, op):
			op.Argument = nilDatum
		case op.F == histories.Read && op.Result == nilDatum:
			op.Version = histories.UnknownVersion
		}
	}
	isIgnored := keysWithUnusableVersions(prepared, spec)
	if !slices.Contains(isIgnored, true) {
		return prepared, nil
	}
	withIgnoredVersions = copyOperations(h)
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

// findKeysWithUnwrittenVersions reports for each key whether some read returned a version that no
// write of the read's value can have received. Reads of the initial value are exempt. readVersions
// has the version that reads returned for each value whose write returned none.
func findKeysWithUnwrittenVersions(h *histories.History, spec *model.Spec) (isUnusable []bool, readVersions map[keyedDatum]int64) {
	type versionedValue struct {
		keyedDatum
		version int64
	}
	// Collect the versions that writes received.
	isAcknowledged := map[versionedValue]bool{}
	hasWriteWithoutVersion := map[keyedDatum]bool{}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.F == histories.Read || op.Outcome == histories.Failed {
			continue
		}
		value := keyedDatum{op.Key, model.Written(op)}
		if op.Version == histories.UnknownVersion {
			hasWriteWithoutVersion[value] = true
		} else {
			isAcknowledged[versionedValue{value, op.Version}] = true
		}
	}

	isUnusable = make([]bool, len(h.Keys))
	readVersions = map[keyedDatum]int64{}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.F != histories.Read || op.Version == histories.UnknownVersion {
			continue
		}
		value := keyedDatum{op.Key, op.Result}
		switch {
		case isAcknowledged[versionedValue{value, op.Version}]:
		case hasWriteWithoutVersion[value]:
			readVersions[value] = op.Version
		case op.Result != spec.Start(op.Key):
			isUnusable[op.Key] = true
		}
	}
	return isUnusable, readVersions
}

// markKeysWithRestartedVersions sets isUnusable for each key that has a delete, and whose versions
// repeat or decrease. On a key without a delete, that is a real anomaly and is left to the checks.
func markKeysWithRestartedVersions(h *histories.History, readVersions map[keyedDatum]int64, isUnusable []bool) {
	isDeleted := make([]bool, len(h.Keys))
	for i := range h.Operations {
		if op := &h.Operations[i]; op.F != histories.Read && op.Outcome != histories.Failed {
			isDeleted[op.Key] = isDeleted[op.Key] || isDelete(h, op)
		}
	}
	newest := make([]*histories.Operation, len(h.Keys)) // the write with the highest version so far
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.F == histories.Read || op.Outcome == histories.Failed || !isDeleted[op.Key] {
			continue
		}
		version := op.Version
		if read, wasRead := readVersions[keyedDatum{op.Key, model.Written(op)}]; wasRead && version == histories.UnknownVersion {
			version = read
		}
		last := newest[op.Key]
		switch {
		case version == histories.UnknownVersion:
		case last == nil || version > last.Version:
			if op.Version != histories.UnknownVersion { // later writes are compared with this field
				newest[op.Key] = op
			}
		case version == last.Version && op.Argument == nilDatum && model.Written(last) == nilDatum:
			// A second delete changes nothing, so it may keep the version of the first.
		case version == last.Version || last.Precedes(op):
			// A lower version is normal only if the two writes were concurrent.
			isUnusable[op.Key] = true
		}
	}
}
