package requirementtest

import (
	"fmt"
	"slices"
	"strings"
)

// dataType is what a simulated store keeps in its keys.
type dataType string

const (
	registers             dataType = "registers"
	registersWithVersions dataType = "registers with versions"
	registersWithDeletes  dataType = "registers with deletes"
	sets                  dataType = "sets"
	counters              dataType = "counters"
	lists                 dataType = "lists"
	appendedTexts         dataType = "appended texts"
	registersInTxns       dataType = "registers in transactions"
)

var dataTypes = []dataType{registers, registersWithVersions, registersWithDeletes, sets, counters, lists, appendedTexts, registersInTxns}

func (d dataType) holdsOneValue() bool {
	return slices.Contains([]dataType{registers, registersWithVersions, registersWithDeletes, registersInTxns}, d)
}

func (d dataType) isInTransactions() bool { return d == lists || d == registersInTxns }

// change is one write. Its number is unique, and is also the value that it writes or adds.
type change struct {
	key      string
	number   int
	isDelete bool
	// acknowledgedAt is in milliseconds. If the write timed out, it is when a read returned the write.
	acknowledgedAt int
}

// replica has the changes that a node has applied, in order.
type replica []change

func (r replica) ofKey(key string) replica {
	return slices.DeleteFunc(slices.Clone(r), func(c change) bool { return c.key != key })
}

// firstVersion leaves room for the versions of irrelevant writes.
const firstVersion = 10

// writeText returns the operation that made the last change of a replica.
func (d dataType) writeText(r replica) string {
	last := r[len(r)-1]
	switch {
	case last.isDelete:
		return fmt.Sprintf("delete key=%s", last.key)
	case d == registersWithVersions:
		return fmt.Sprintf("write %s %d version=%d", last.key, last.number, firstVersion+len(r.ofKey(last.key)))
	case d == sets:
		return fmt.Sprintf("add %s %d", last.key, last.number)
	case d == counters:
		return fmt.Sprintf("add %s 1", last.key)
	case d == lists:
		return fmt.Sprintf("txn [[:append %s %d]]", last.key, last.number)
	case d == appendedTexts:
		return fmt.Sprintf("append %s \"%d.\"", last.key, last.number)
	case d == registersInTxns:
		return fmt.Sprintf("txn [[:w %s %d]]", last.key, last.number)
	}
	return fmt.Sprintf("write %s %d", last.key, last.number)
}

// readText returns a read of a key that has been written.
func (d dataType) readText(r replica, key string) string {
	changes := r.ofKey(key)
	var numbers []string
	for _, c := range changes {
		numbers = append(numbers, fmt.Sprint(c.number))
	}
	last := changes[len(changes)-1]
	switch {
	case last.isDelete:
		return fmt.Sprintf("read %s nil", key)
	case d == registersWithVersions:
		return fmt.Sprintf("read %s %d version=%d", key, last.number, firstVersion+len(changes))
	case d == sets:
		return fmt.Sprintf("read %s #{%s}", key, strings.Join(numbers, " "))
	case d == counters:
		return fmt.Sprintf("read %s %d", key, len(changes))
	case d == lists:
		return fmt.Sprintf("txn [[:r %s nil]] -> [[:r %s [%s]]]", key, key, strings.Join(numbers, " "))
	case d == appendedTexts:
		return fmt.Sprintf("read %s \"%s.\"", key, strings.Join(numbers, "."))
	case d == registersInTxns:
		return fmt.Sprintf("txn [[:r %s nil]] -> [[:r %s %d]]", key, key, last.number)
	}
	return fmt.Sprintf("read %s %d", key, last.number)
}

// showsLackOf reports whether a read of a replica would reveal that the replica lacks the last change of another one.
// A later value of a register hides that, and so does a counter that has the same sum.
func (d dataType) showsLackOf(r, other replica) bool {
	missing := other[len(other)-1]
	own := r.ofKey(missing.key)
	last := own[len(own)-1]
	switch {
	case slices.Contains(own, missing):
		return false
	case d == counters:
		return len(own) < len(other.ofKey(missing.key))
	case d.holdsOneValue():
		return last.number < missing.number && !last.isDelete
	}
	return true
}
