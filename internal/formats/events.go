package formats

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
)

// types maps folded words to the types of events. An error may have taken effect.
var types = map[string]histories.Type{
	"invoke": histories.Invoke, "call": histories.Invoke,
	"ok": histories.OK, "return": histories.OK, "success": histories.OK,
	"fail": histories.Fail, "failed": histories.Fail,
	"info": histories.Info, "unknown": histories.Info, "timeout": histories.Info, "error": histories.Info,
}

// synonyms maps folded names of functions to those of the models.
var synonyms = map[string]string{
	"get": "read", "put": "write", "set": "write", "del": "delete",
	"compareandset": "cas", "compareandswap": "cas", "broadcast": "add",
}

var functions = strings.Fields("read write cas append delete add enqueue dequeue push pop drain ack acquire release transfer generate txn send poll")

// writes reports whether the value of a function is what it writes.
func writes(f string) bool {
	return slices.Contains([]string{"write", "append", "add", "enqueue", "push", "transfer"}, f)
}

// function returns the name that the models have for a function.
func (r *reading) function(v histories.Value) string {
	name := word(v)
	if asked, ok := r.Functions[name]; ok {
		return cmp.Or(synonyms[asked], asked)
	}
	f := cmp.Or(synonyms[fold(name)], fold(name))
	switch {
	case f == name || !slices.Contains(functions, f):
		return name
	case name == "get" || name == "put": // the builder knows these
	case f == fold(name) || fold(name) == "get" || fold(name) == "put":
		r.changed = true
	default:
		r.change("%s is read as %s", fold(name), f)
	}
	return f
}

// event fills an item from the record of one event.
func (r *reading) event(it *item, l *layout, rec record) (err error) {
	if it.at, err = parseStamp(rec.get(l.of["time"]), l.units["time"]); err != nil {
		return err
	}
	r.changed = r.changed || it.at.date || it.at.part != 0
	it.at.known = it.at.known && it.at.whole != histories.UnknownTime
	fields, returns := make([]histories.Field, 0, len(rec.fields)), false
	for _, f := range rec.fields {
		if i := slices.IndexFunc(eventRoles, func(role string) bool { return l.of[role] == f.Name }); f.Name == "" {
			continue
		} else if i >= 0 {
			f.Name = eventRoles[i]
		} else if slices.Contains(eventRoles, f.Name) {
			continue // another field has its role
		}
		switch f.Name {
		case "time":
			f.Value = histories.Nil
		case "type":
			name := word(f.Value)
			if t, ok := types[fold(name)]; ok && name != t.String() {
				r.changed, f.Value, returns = true, histories.String(t.String()), fold(name) == "return"
			}
		}
		fields = append(fields, f)
	}
	if it.Event, err = histories.ParseEvent(fields); err != nil {
		return err
	}
	if strings.EqualFold(it.Process.Name, histories.Nemesis.Name) {
		it.Process = histories.Nemesis
	} else {
		it.F = r.function(histories.String(it.F))
	}
	if returns && it.Error != "" {
		it.Type = histories.Info
	}
	r.indexed = r.indexed || it.Index >= 0
	return nil
}

// nobody is the process of an event that names none.
var nobody = histories.Process{Client: -1}

// numberClients gives numbers to clients if all of them have names, such as c1.
func (r *reading) numberClients(items []item, l *layout) error {
	numbers, numbered := map[string]int{}, false
	for i := range items {
		it := &items[i]
		if it.Process == nobody && l.of["process"] != "" {
			return it.fail("expected a client in the field %s, found none", l.of["process"])
		}
		if it.Process == nobody && !l.intervals {
			it.Process = histories.Process{}
		}
		numbered = numbered || it.Process.IsClient()
		if _, ok := numbers[it.Process.Name]; !ok && it.Type == histories.Invoke && it.Process != histories.Nemesis {
			numbers[it.Process.Name] = len(numbers)
		}
	}
	if numbered || len(numbers) == 0 {
		return nil
	}
	r.change("clients have names, and are numbered from 0 in the order in which they appear")
	for i := range items {
		if n, ok := numbers[items[i].Process.Name]; ok {
			items[i].Process = histories.Process{Client: n}
		}
	}
	return nil
}

// checkIndexes returns an error if the events are not in the order of their indexes.
func checkIndexes(items []item) error {
	last := -1
	for i := range items {
		it := &items[i]
		if it.Index >= 0 && it.Index <= last {
			return it.fail("expected an index above %d, found %d; sort the file by them, or set --order time", last, it.Index)
		}
		last = max(last, it.Index)
	}
	return nil
}
