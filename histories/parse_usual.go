package histories

// usualEvent is canonicalEvent for lines as most libraries write them: the fields are in any
// order, and a space may follow each colon and comma.
func usualEvent(line []byte, in *interner, e *Event, d *draft) (ok bool) {
	s := scanner{line, true}
	*e = Event{Index: unknownIndex, Time: UnknownTime}
	s.literal("{")
	for seen := fieldSet(0); s.ok && len(s.rest) > 2; s.spaced() {
		var field fieldSet
		switch c := s.rest[1]; {
		case c == 'i' && s.has(`"index":`):
			field, e.Index = seenIndex, int(s.spaced().integer())
		case c == 't' && s.has(`"time":`):
			field, e.Time = seenTime, s.spaced().integer()
		case c == 't' && s.has(`"type":`):
			field, e.Type = seenType, s.spaced().eventType()
		case c == 'p' && s.has(`"process":`):
			field, e.Process.Client = seenProcess, int(s.spaced().integer())
		case c == 'f' && s.has(`"f":`):
			field, e.F = seenF, in.string(s.spaced().text())
			s.ok = s.ok && e.F != "" && e.F[0] != ':' // a keyword as text
		case c == 'v' && s.has(`"value":`):
			field, e.Value = seenValue, Value{kind: ListKind, text: "[]"}
			if s.spaced(); d == nil || seen&seenType == 0 || !mayBeDraft(e) || !s.draft(line, d) {
				e.Value = s.value(in)
			}
		case s.has(`"key":`):
			field, e.Key = seenKey, s.spaced().value(in)
		case s.has(`"node":`):
			field, e.Node = seenNode, in.string(s.spaced().text())
		case s.has(`"path":`):
			field, e.Path = seenPath, in.string(s.spaced().text())
		case s.has(`"version":`):
			field, e.Version = seenVersion, At(s.spaced().integer())
		default:
			return false
		}
		s.ok, seen = s.ok && seen&field == 0, seen|field
		if !s.has(",") {
			const needed = seenProcess | seenType
			return s.ok && seen&needed == needed && (string(s.rest) == "}" || string(s.rest) == "}\r")
		}
	}
	return false
}

// spaced skips a space if it is next.
func (s *scanner) spaced() *scanner {
	if len(s.rest) > 0 && s.rest[0] == ' ' {
		s.rest = s.rest[1:]
	}
	return s
}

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
