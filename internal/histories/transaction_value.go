package histories

import "slices"

// TxnStep is a step of a transaction, as requested from a client or as answered.
type TxnStep struct {
	// F is the function: "r" reads a key, "append" appends to its list, and "w" writes it
	// if keys are registers.
	F   string
	Key Value
	// Value is what is appended or written. For a read it is what was there: the List of
	// all elements, or Nil if there were none or there is no answer yet.
	Value Value
}

// Changes reports whether the step appends or writes.
func (s TxnStep) Changes() bool { return s.F != "r" }

// Transaction returns the Value of an event whose F is "txn".
func Transaction(steps ...TxnStep) Value {
	all := make([]Value, len(steps))
	for i, s := range steps {
		all[i] = List(String(s.F), s.Key, s.Value)
	}
	return List(all...)
}

// AsTransaction returns the steps of a transaction; ok is false for any other value.
func (v Value) AsTransaction() (steps []TxnStep, ok bool) {
	all, ok := v.Elements()
	for _, one := range all {
		parts, _ := one.Elements()
		if len(parts) != 3 {
			return nil, false
		}
		f, _ := parts[0].Name()
		if !slices.Contains([]string{"r", "append", "w"}, f) {
			return nil, false
		}
		steps = append(steps, TxnStep{f, parts[1], parts[2]})
	}
	return steps, ok
}

// reads reports whether a value is a transaction that reads.
func (v Value) reads() bool {
	steps, _ := v.AsTransaction()
	return slices.ContainsFunc(steps, func(s TxnStep) bool { return !s.Changes() })
}
