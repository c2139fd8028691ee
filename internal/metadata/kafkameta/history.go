package kafkameta

import "slices"

// maxHistory is how many replaced values a log remembers, so that a watch of months does not grow.
const maxHistory = 200_000

// replacedValues has the values that the records of a log have replaced.
type replacedValues struct {
	// start is the offset from which on no record is forgotten.
	start int64
	// byItem has the replaced values of each item, and order has the item of every value. Both begin with the oldest.
	byItem map[Item][]replacedValue
	order  []Item
}

// replacedValue is the value that an item had until the record at an offset.
type replacedValue struct {
	offset int64
	text   string
	// registration is kept for brokers, whose text depends on a listener that is not known yet.
	registration Registration
}

func newHistory(start int64) *replacedValues {
	return &replacedValues{start: start, byItem: map[Item][]replacedValue{}}
}

func (h *replacedValues) add(item Item, old replacedValue) {
	h.byItem[item] = append(h.byItem[item], old)
	h.order = append(h.order, item)
	if len(h.order) > maxHistory {
		h.forgetOldest()
	}
}

func (h *replacedValues) forgetOldest() {
	item := h.order[0]
	h.order = h.order[1:]
	values := h.byItem[item]
	h.start = max(h.start, values[0].offset+1)
	if len(values) == 1 {
		delete(h.byItem, item)
	} else {
		h.byItem[item] = values[1:]
	}
}

// changedSince reports whether a record at or after an offset has changed an item.
func (h *replacedValues) changedSince(item Item, offset int64) bool {
	values := h.byItem[item]
	return len(values) > 0 && values[len(values)-1].offset >= offset
}

// hadSince reports whether a record at or after an offset has replaced a value of an item.
func (h *replacedValues) hadSince(item Item, text, listener string, offset int64) bool {
	return slices.ContainsFunc(h.byItem[item], func(old replacedValue) bool {
		if old.offset < offset {
			return false
		}
		if old.registration.Addresses != nil {
			listed := old.registration.expectedText(listener)
			return listed == text || (listed == Exists && text != Missing) // without a listener, any address will do
		}
		return old.text == text
	})
}
