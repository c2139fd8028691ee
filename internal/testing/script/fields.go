package script

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// fields are the named values of a step, in their order.
type fields []histories.Field

func (f fields) get(name string) (value histories.Value, found bool) {
	for _, field := range f {
		if field.Name == name {
			return field.Value, true
		}
	}
	return histories.Nil, false
}

func (f fields) has(name string) bool {
	_, found := f.get(name)
	return found
}

func (f fields) nanoseconds(name string) int64 {
	value, _ := f.get(name)
	n, _ := value.AsInt()
	return n
}

func (f *fields) add(name string, value histories.Value) {
	*f = append(*f, histories.Field{Name: name, Value: value})
}

func (f fields) without(names ...string) fields {
	return slices.DeleteFunc(slices.Clone(f), func(field histories.Field) bool {
		return slices.Contains(names, field.Name)
	})
}

func (f fields) withDefaults(defaults fields) fields {
	all := slices.Clone(f)
	for _, field := range defaults {
		if !f.has(field.Name) {
			all = append(all, field)
		}
	}
	return all
}

func (f fields) refuseRepeats() error {
	for i, field := range f {
		if f[:i].has(field.Name) {
			return fmt.Errorf("%s is given twice", field.Name)
		}
	}
	return nil
}

// isField reports whether a word is NAME=VALUE, and not a value with an equals sign in it.
func isField(word string) bool {
	name, _, found := strings.Cut(word, "=")
	return found && name != "" && !strings.ContainsAny(name, `"[{(`)
}

func parseField(word string) (histories.Field, error) {
	name, text, _ := strings.Cut(word, "=")
	switch name {
	case "index", "time", "type", "f":
		return histories.Field{}, fmt.Errorf("%s cannot be given as a field", name)
	case "earliest", "lasts", "every":
		nanoseconds, err := parseTime(text)
		return histories.Field{Name: name, Value: histories.Int(nanoseconds)}, err
	}
	value, err := parseValue(text)
	return histories.Field{Name: name, Value: value}, err
}
