package histories

import "strings"

// Elements returns the elements of a list, in order, or of a set, in their canonical
// order; ok is false for any other kind.
func (v Value) Elements() (elements []Value, ok bool) {
	if len(v.text) > 1<<20 { // growing the slice would take several times its size
		n := 0
		v.EachElement(func(Value) { n++ })
		elements = make([]Value, 0, n)
	}
	ok = v.EachElement(func(e Value) { elements = append(elements, e) })
	return elements, ok
}

// leading returns the first elements, at most n.
func (v Value) leading(n int) (elements []Value) {
	v.EachElement(func(e Value) {
		if len(elements) < n {
			elements = append(elements, e)
		}
	})
	return elements
}

// EachElement calls visit for every element that Elements would return, without
// allocating memory for them: reads of a large set return millions.
func (v Value) EachElement(visit func(Value)) (ok bool) {
	pos := 1
	switch v.kind {
	case ListKind:
	case SetKind:
		pos = 2
	default:
		return false
	}
	end := len(v.text) - 1
	var p *ednParser
	for pos < end {
		// Nearly all are small integers, which would take the parser five times as long.
		n, at := int64(0), pos
		for at < end && at < pos+18 && v.text[at]-'0' < 10 {
			n = 10*n + int64(v.text[at]-'0')
			at++
		}
		if at > pos && (at == end || v.text[at] == ' ') {
			visit(Int(n))
			pos = at + 1
			continue
		}
		if text, isPlain := leadingPlainString(v.text[pos:end]); isPlain {
			visit(Value{kind: StringKind, text: text})
			pos += len(text) + len(`"" `)
			continue
		}
		if p == nil {
			p = &ednParser{buf: []byte(v.text), final: true}
		}
		p.pos = pos
		e, found, err := p.next(v.text[end])
		if err != nil || !found {
			return false // impossible: the text is canonical
		}
		visit(e)
		pos = p.pos + 1
	}
	return true
}

// leadingPlainString returns the content of the string with which some EDN begins, if it has no escapes.
func leadingPlainString(edn string) (text string, isPlain bool) {
	rest, isString := strings.CutPrefix(edn, `"`)
	if !isString {
		return "", false
	}
	text, _, isClosed := strings.Cut(rest, `"`)
	return text, isClosed && !strings.Contains(text, `\`)
}
