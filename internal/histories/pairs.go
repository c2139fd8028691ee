package histories

import "strings"

// EachPair calls visit for every entry that v.Pairs would return, and reports whether v is a map. It allocates no memory
// for integers, keywords and plain strings, which matters since every read of a bank returns a map.
func EachPair(v Value, visit func(key, value Value)) (ok bool) {
	if v.kind != MapKind {
		return false
	}
	var parser *ednParser
	var key Value
	isKey := true
	// The text is canonical: {key value, key value}.
	for pos := 1; pos < len(v.text)-1; isKey = !isKey {
		item, length := leadingScalar(v.text[pos:])
		pos += length
		if length == 0 {
			if parser == nil {
				parser = &ednParser{buf: []byte(v.text), final: true}
			}
			parser.pos = pos
			parsed, found, err := parser.next('}')
			if err != nil || !found {
				return false // impossible: the text is canonical
			}
			item = parsed
			pos = parser.pos
		}
		if isKey {
			key = item
			pos += len(" ")
		} else {
			visit(key, item)
			pos += len(", ")
		}
	}
	return true
}

// leadingScalar reads the value at the start of the rest of a canonical map, if that is a short integer, nil, a keyword
// or a string without escapes. Otherwise the length is 0.
func leadingScalar(text string) (v Value, length int) {
	if text[0] == '"' {
		content := text[1 : 1+strings.IndexByte(text[1:], '"')]
		if strings.IndexByte(content, '\\') >= 0 {
			return Nil, 0
		}
		return Value{kind: StringKind, text: content}, len(content) + 2
	}
	for text[length] != ' ' && text[length] != ',' && text[length] != '}' {
		length++
	}
	if text[0] == ':' {
		return Keyword(text[1:length]), length
	}
	const maxDigits = 18
	if n, ok := shortInt(text[:length]); ok && length <= maxDigits {
		return n, length
	}
	return Nil, 0
}
