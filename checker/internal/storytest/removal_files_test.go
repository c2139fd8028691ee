package storytest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A savedRecord is a line of JSON: an event, or a whole operation.
type savedRecord map[string]json.RawMessage

func (r savedRecord) text(field string) string { return strings.Trim(string(r[field]), `"`) }
func (r savedRecord) isOfClient() bool         { return !bytes.HasPrefix(r["process"], []byte(`"`)) }

// A savedFile has no indexes and no closing line, which would give away that records are missing.
type savedFile []savedRecord

func saveEvents(t *testing.T, events []histories.Event) (file savedFile) {
	t.Helper()
	var text bytes.Buffer
	if err := histories.WriteEvents(&text, events); err != nil {
		t.Fatal(err)
	}
	for line := range bytes.Lines(text.Bytes()) {
		var r savedRecord
		if err := json.Unmarshal(line, &r); err != nil {
			t.Fatal(err)
		}
		delete(r, "index")
		file = append(file, r)
	}
	return file[:len(events)]
}

func (f savedFile) String() string {
	var text strings.Builder
	for _, r := range f {
		var fields []string
		for _, name := range slices.Sorted(maps.Keys(r)) {
			fields = append(fields, `"`+name+`":`+string(r[name]))
		}
		text.WriteString("{" + strings.Join(fields, ",") + "}\n")
	}
	return text.String()
}

// The following methods return nil if they have nothing to work on.

func (f savedFile) withoutRecords(goes func(savedRecord) bool) savedFile {
	if rest := slices.DeleteFunc(slices.Clone(f), goes); len(rest) < len(f) {
		return rest
	}
	return nil
}

func (f savedFile) withoutField(field string, of func(savedRecord) bool) (rest savedFile) {
	if !slices.ContainsFunc(f, func(r savedRecord) bool { return of(r) && r[field] != nil }) {
		return nil
	}
	for _, r := range f {
		if of(r) {
			r = maps.Clone(r)
			delete(r, field)
		}
		rest = append(rest, r)
	}
	return rest
}

// asRows returns one record for each operation.
func (f savedFile) asRows() (rows savedFile) {
	calls := map[string]savedRecord{}
	for _, r := range f {
		if !r.isOfClient() {
			return nil
		}
		if r.text("type") == "invoke" {
			calls[r.text("process")] = r
			continue
		}
		row := maps.Clone(r)
		row["call_ns"] = calls[r.text("process")]["time"]
		row["return_ns"] = r["time"]
		row["outcome"] = r["type"]
		delete(row, "time")
		delete(row, "type")
		rows = append(rows, row)
	}
	return rows
}

// withRequestsAsClients gives each operation a client of its own.
func (f savedFile) withRequestsAsClients() (renamed savedFile) {
	requests := map[string]int{}
	for at, r := range f {
		if r.text("type") == "invoke" {
			requests[r.text("process")] = at
		}
		if r.isOfClient() {
			r = maps.Clone(r)
			r["process"] = fmt.Append(nil, requests[r.text("process")])
		}
		renamed = append(renamed, r)
	}
	return renamed
}

func (f savedFile) withoutFinalReads(field, value string) savedFile {
	isFinal := false
	return f.withoutRecords(func(r savedRecord) bool {
		isFinal = isFinal || r.text("f") == "final-reads"
		return isFinal && r.text(field) == value
	})
}

// machineOf says which of three machines saves a record.
func machineOf(r savedRecord) int { return int(r["process"][len(r["process"])-1]) % 3 }

// A removal takes one thing out of a file.
type removal struct {
	name  string
	apply func(savedFile) savedFile
	// namedBy has the warnings with which a pass names the loss.
	namedBy []verdicts.Code
	// takes, if set, reports whether the removal takes away or changes what an event did. If a violation rests
	// on such an event, the rest may be a true story in which nothing went wrong.
	takes func(savedRecord) bool
	// takesFinalReads is set if it does. The violation counts only if it has left a trace in earlier reads.
	takesFinalReads bool
	// isRare is set if the rest is nearly always refused, so that it is seldom worth a try.
	isRare bool
	// isMerged is set if each machine has a file of its own.
	isMerged bool
}

func removalOfField(field string, of func(savedRecord) bool, namedBy ...verdicts.Code) removal {
	return removal{name: "the field " + field, namedBy: namedBy, apply: func(f savedFile) savedFile { return f.withoutField(field, of) }}
}

func removalOfColumn(field string, namedBy ...verdicts.Code) removal {
	return removal{name: "the column " + field, namedBy: namedBy, apply: func(f savedFile) savedFile { return f.asRows().withoutField(field, everyRecord) }}
}

func removalOfEvents(field, value string, namedBy ...verdicts.Code) removal {
	return removal{name: "the events " + value, namedBy: namedBy, apply: func(f savedFile) savedFile { return f.withoutRecords(recordsWith(field, value)) }}
}

func removalOfFinalReads(field, value string) removal {
	return removal{
		name: "the final reads of " + value, namedBy: withoutFinalState, takesFinalReads: true,
		apply: func(f savedFile) savedFile { return f.withoutFinalReads(field, value) },
	}
}

func (r removal) taking(takes func(savedRecord) bool) removal {
	r.takes = takes
	return r
}

func (r removal) rarely() removal {
	r.isRare = true
	return r
}

func (r removal) hidingFailover() removal {
	r.namedBy = append(r.namedBy, verdicts.CodeUnrecorded)
	return r
}

func everyRecord(savedRecord) bool { return true }

func recordsWith(field string, values ...string) func(savedRecord) bool {
	return func(r savedRecord) bool { return slices.Contains(values, r.text(field)) }
}

var withoutFinalState = []verdicts.Code{verdicts.CodeNoFinalReads, verdicts.CodeMaybeLost}

func removals() []removal {
	isOnFirstMachine := func(r savedRecord) bool { return r.isOfClient() && machineOf(r) == 0 }
	return []removal{
		{name: "the clients", apply: savedFile.withRequestsAsClients, namedBy: []verdicts.Code{verdicts.CodeNoClients}},
		removalOfColumn("process", verdicts.CodeNoClients),
		removalOfField("process", savedRecord.isOfClient, histories.CodeNoProcess),
		removalOfField("node", savedRecord.isOfClient, verdicts.CodeNoNodes),
		removalOfField("version", everyRecord, verdicts.CodeOpenOrder).taking(func(r savedRecord) bool { return r["version"] != nil }),
		removalOfField("path", everyRecord),
		removalOfField("key", savedRecord.isOfClient).taking(everyRecord),
		removalOfField("time", everyRecord),
		removalOfField("type", everyRecord, histories.CodeNoRealTime).rarely(),
		removalOfField("epoch", everyRecord),
		removalOfField("earliest", everyRecord),
		removalOfColumn("call_ns").rarely(),
		removalOfColumn("return_ns").rarely(),
		removalOfColumn("outcome").taking(recordsWith("type", "fail", "info")),
		removalOfEvents("type", "invoke"),
		removalOfEvents("type", "ok").rarely(),
		removalOfEvents("type", "fail").taking(recordsWith("type", "fail")),
		removalOfEvents("f", "leads"),
		removalOfEvents("f", "resigns").hidingFailover(),
		removalOfEvents("f", "leader-only"),
		removalOfEvents("f", "final-reads", withoutFinalState...),
		removalOfEvents("process", "nemesis", withoutFinalState...).hidingFailover(),
		removalOfFinalReads("path", "near"),
		removalOfFinalReads("path", "far"),
		removalOfFinalReads("node", "n1"),
		{name: "one of three files", apply: func(f savedFile) savedFile { return f.withoutRecords(isOnFirstMachine) }, takes: isOnFirstMachine, isMerged: true},
	}
}

// files returns the texts that are left after a removal, or nil if it does not apply.
func (r removal) files(full savedFile) (texts []string) {
	var parts [3]savedFile
	for _, record := range r.apply(full) {
		machine := 0
		if r.isMerged {
			machine = machineOf(record)
		}
		parts[machine] = append(parts[machine], record)
	}
	for _, part := range parts {
		if part != nil {
			texts = append(texts, part.String())
		}
	}
	return texts
}
