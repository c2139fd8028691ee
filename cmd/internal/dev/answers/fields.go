package main

import (
	"bytes"
	"encoding/json"
	"slices"
)

// A fieldSet has the fields of a JSON result. It maps the path of each, such as incident.proof, to the path of its
// parent, which is empty at the top. The elements of a list share their paths, so a list may get shorter or change
// its order without losing a field.
type fieldSet map[string]string

// fieldsOf returns the fields in a program's output, which has one JSON value for each history. A field that is
// null counts as absent. Output that is not JSON has no fields.
func fieldsOf(output []byte) fieldSet {
	fields := fieldSet{}
	decoder := json.NewDecoder(bytes.NewReader(asOneValue(output)))
	decoder.UseNumber()
	var value any // the shape of a result is what is being compared, so it has no type here
	if decoder.Decode(&value) == nil {
		fields.addChildren("", value)
	}
	return fields
}

func (f fieldSet) addChildren(parent string, value any) {
	switch value := value.(type) {
	case []any:
		for _, element := range value {
			f.addChildren(parent, element)
		}
	case map[string]any:
		for name, child := range value {
			if child == nil {
				continue
			}
			path := name
			if parent != "" {
				path = parent + "." + name
			}
			f[path] = parent
			f.addChildren(path, child)
		}
	}
}

// lostFields returns the sorted paths that are in before and not in after. If a whole object is lost, its fields are
// not listed.
func lostFields(before, after fieldSet) (lost []string) {
	for path, parent := range before {
		_, isKept := after[path]
		_, isParentKept := after[parent]
		if !isKept && (parent == "" || isParentKept) {
			lost = append(lost, path)
		}
	}
	slices.Sort(lost)
	return lost
}
