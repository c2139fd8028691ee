package histories

// parseUsualEvent is a fast path for parsing a line of JSONL into e. canonicalEvent, the fastest
// path, accepts only the exact form that our Recorder writes. This function accepts lines as most
// JSON libraries write them: the fields are in any order, and a space may follow each colon and
// comma. It returns false for anything else, such as an unknown or repeated field. The caller then
// uses the general parser, which can also report errors.
//
// The interner avoids allocating repeated strings. If d is not nil, the steps of a transaction may
// be left in d as unparsed text, and e.Value is then an empty list. The Builder later parses the
// steps of a request and of its answer in one pass, which is faster.
//
// The scanner consumes the line from the front. Its field ok becomes false at the first unexpected
// byte, and stays false, so it is enough to check it once for each field.
func parseUsualEvent(line []byte, in *interner, e *Event, d *draft) (ok bool) {
	s := scanner{rest: line, ok: true}
	*e = Event{Index: unknownIndex, Time: UnknownTime}
	s.literal("{")
	for seen := fieldSet(0); s.ok && len(s.rest) > 2; {
		var field fieldSet
		// s.rest begins with the quote before a field's name. Comparing the name's first letter is
		// cheaper than comparing the whole name.
		switch c := s.rest[1]; {
		case c == 'i' && s.skipWithSpace(`"index":`):
			field = seenIndex
			e.Index = int(s.integer())
		case c == 't' && s.skipWithSpace(`"time":`):
			field = seenTime
			e.Time = s.integer()
		case c == 't' && s.skipWithSpace(`"type":`):
			field = seenType
			e.Type = s.eventType()
		case c == 'p' && s.skipWithSpace(`"process":`):
			field = seenProcess
			e.Process.Client = int(s.integer())
		case c == 'f' && s.skipWithSpace(`"f":`):
			field = seenF
			e.F = s.function(in)
		case c == 'v' && s.skipWithSpace(`"value":`):
			field = seenValue
			e.Value = Value{kind: ListKind, text: "[]"}
			// Whether the value may stay unparsed depends on the event's type and function.
			mayDefer := d != nil && seen&seenType != 0 && mayBeDraft(e)
			isDeferred := mayDefer && s.draft(line, d)
			if !isDeferred {
				e.Value = s.value(in, ',', "null")
			}
		case s.skipWithSpace(`"key":`):
			field = seenKey
			e.Key = s.value(in, ',', "null")
		case s.skipWithSpace(`"node":`):
			field = seenNode
			e.Node = in.string(s.text())
		case s.skipWithSpace(`"path":`):
			field = seenPath
			e.Path = in.string(s.text())
		case s.skipWithSpace(`"version":`):
			field = seenVersion
			e.Version = At(s.integer()) // At makes a known Version
		default:
			return false
		}
		s.ok = s.ok && seen&field == 0 // reject a repeated field
		seen |= field
		if !s.skipWithSpace(",") {
			const needed = seenProcess | seenType
			return s.ok && seen&needed == needed && (string(s.rest) == "}" || string(s.rest) == "}\r")
		}
	}
	return false
}

// skipWithSpace reports whether the input continues with text and at least one more byte. If so, it
// consumes text, and one space after it if there is one.
func (s *scanner) skipWithSpace(text string) bool {
	n := len(text)
	if len(s.rest) <= n || string(s.rest[:n]) != text {
		return false
	}
	if s.rest[n] == ' ' {
		n++
	}
	s.rest = s.rest[n:]
	return true
}

// eventType consumes the value of the field "type". An unknown value clears s.ok.
func (s *scanner) eventType() Type {
	switch {
	case s.has(`"invoke"`):
		return Invoke
	case s.has(`"ok"`):
		return OK
	case s.has(`"fail"`):
		return Fail
	}
	s.literal(`"info"`)
	return Info
}
