package loss

import (
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// record is what the system itself says about the writes that it kept, in its own log or in the event "store-has".
type record struct {
	h *histories.History
	// inStore has the keys that "store-has" names.
	inStore map[histories.Value]bool
	// hasLog is set for a complete log, and logShowsLoss if that log lacks an acknowledged write.
	hasLog, logShowsLoss bool
	// unconfirmed has the keys and values of the writes that the log may lack: it has them only as uncertain, less
	// often than they were acknowledged, or it gave their version to another write.
	unconfirmed map[histories.Pair]bool
}

func (s Finder) newRecord(order OrderFacts, log *histories.Log) record {
	r := record{h: s.h, inStore: map[histories.Value]bool{}, unconfirmed: map[histories.Pair]bool{}}
	for _, key := range s.h.StoreHas().Keys {
		r.inStore[key] = true
	}
	// A log that was only made up from the lists in the final reads does not cover all keys.
	r.hasLog = order.HasLog && order.LostByLog != nil && !s.state.HasOnlyLastLists
	r.logShowsLoss = r.hasLog && order.LostByLog.Writes > 0
	if !r.hasLog || r.logShowsLoss {
		return r
	}
	certain := map[histories.Pair]int{}
	type versionOfKey struct {
		key     histories.Value
		version histories.Version
	}
	type versionedWrite struct {
		versionOfKey
		value histories.Value
	}
	// Each entry of the log confirms only one write, even if two writes got the same version and value.
	isTaken := map[versionOfKey]bool{}
	unmatched := map[versionedWrite]int{}
	for i := range log.Writes {
		pair := histories.Pair{Key: log.Writes[i].Key, Value: log.Writes[i].Value}
		count := certain[pair]
		if !log.Writes[i].Uncertain {
			count++
			version := versionOfKey{pair.Key, log.Writes[i].Version}
			isTaken[version] = true
			unmatched[versionedWrite{version, pair.Value}]++
		}
		certain[pair] = count
	}
	for key := written.Key(-len(s.h.Data.StepKeys())); key < written.Key(len(s.h.Keys)); key++ {
		for _, write := range s.index().Writes(key) {
			pair := r.pairOf(key, write)
			count, isLogged := certain[pair]
			mayBeOverwritten := write.F == histories.Txn && !isLogged // by its own transaction
			entry := versionedWrite{versionOfKey{pair.Key, histories.At(write.Version)}, pair.Value}
			hasVersion := key >= 0 && write.Version != histories.UnknownVersion // the keys of transactions are negative
			isVersionOfOtherWrite := hasVersion && isTaken[entry.versionOfKey] && unmatched[entry] == 0
			switch {
			case write.Outcome != histories.Happened || mayBeOverwritten:
			case count == 0 || isVersionOfOtherWrite:
				r.unconfirmed[pair] = true
			default:
				certain[pair]--
				unmatched[entry]--
			}
		}
	}
	return r
}

func (r record) pairOf(key written.Key, write written.Entry) histories.Pair {
	value := r.h.Data.Unpack(write.Datum)
	if key < 0 {
		return histories.Pair{Key: r.h.Data.Unpack(r.h.Data.StepKeys()[^key]), Value: value}
	}
	return histories.Pair{Key: r.h.Keys[key], Value: value}
}

// has reports whether the record says what became of an acknowledged write.
func (r record) has(key written.Key, write written.Entry) bool {
	if r.overrulesReads(key) {
		return true
	}
	return r.hasLog && (len(r.unconfirmed) == 0 || !r.unconfirmed[r.pairOf(key, write)])
}

// overrulesReads reports whether reads of a key can prove no further loss. The event "store-has" says that they come
// from caches, and a log that shows a loss has counted all losses.
func (r record) overrulesReads(key written.Key) bool {
	isInStore := key >= 0 && len(r.inStore) > 0 && r.inStore[r.h.Keys[key]]
	return r.logShowsLoss || isInStore
}
