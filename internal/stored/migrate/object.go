package migrate

import "encoding/json"

// object is a JSON object whose values are not decoded. So a step keeps every field that it does not change exactly as it
// was stored.
type object map[string]json.RawMessage

// has reports whether a field is present, and not null.
func (o object) has(name string) bool { return o[name] != nil && string(o[name]) != "null" }

// field returns the value of a field, or the zero value if the field is absent. A value of the wrong type also counts
// as absent. A step need not report such a value, because decoding the upgraded file will.
func field[T any](o object, name string) (value T) {
	if err := json.Unmarshal(o[name], &value); err != nil {
		var zero T
		return zero
	}
	return value
}

// setField sets a field to a value that JSON can represent.
func setField[T any](o object, name string, value T) {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err) // steps set only strings, numbers and values that were decoded from JSON
	}
	o[name] = text
}

// changeObject calls change for the object in a field, if there is one, and stores the result.
func (o object) changeObject(name string, change func(object)) {
	if inner := field[object](o, name); inner != nil {
		change(inner)
		setField(o, name, inner)
	}
}

// changeValues is like changeObject for each value of the map in a field.
func (o object) changeValues(name string, change func(object)) {
	o.changeObject(name, func(values object) {
		for key := range values {
			values.changeObject(key, change)
		}
	})
}

// changeElements is like changeObject for each element of the list in a field.
func (o object) changeElements(name string, change func(object)) {
	elements := field[[]object](o, name)
	if elements == nil {
		return
	}
	for _, element := range elements {
		if element != nil {
			change(element)
		}
	}
	setField(o, name, elements)
}
