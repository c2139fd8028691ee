package histories

// plainEDN reads an event at the start of EDN text that is a map of plain fields: small
// integers, keywords, texts without escapes, nil, vectors of these, in any order and with
// one space between them, as printed by Clojure and so written by Jepsen and stalemate.
// Reading an event this way costs a third. Any other event is left to the general parser,
// which can also report errors: ok is false, and e is not usable. n is the length of the
// event's text.
func plainEDN(text []byte, in *interner, e *Event) (n int, ok bool) {
	s := scanner{text, true}
	s.literal("{")
	f := newFields(e)
	for s.ok {
		field := s.plainField(in, e)
		if !s.ok || f.seen&field != 0 {
			return 0, false
		}
		f.seen |= field
		switch {
		case s.has("}"):
			return len(text) - len(s.rest), f.done() == nil
		case s.has(", "):
		default:
			s.literal(" ")
		}
	}
	return 0, false
}

// plainField reads a name and its value, and returns which field it was.
func (s *scanner) plainField(in *interner, e *Event) fieldSet {
	name := s.keyword()
	s.literal(" ")
	switch string(name) {
	case "index":
		e.Index = int(s.integer())
		return seenIndex
	case "time":
		e.Time = s.integer()
		return seenTime
	case "process":
		e.Process.Client = int(s.integer())
		return seenProcess
	case "type":
		e.Type = s.plainType()
		return seenType
	case "f":
		switch f := s.keyword(); string(f) {
		case "read":
			e.F = "read"
		case "write":
			e.F = "write"
		default:
			e.F = in.string(f)
		}
		return seenF
	case "key":
		e.Key = s.value(in, ' ', "nil")
		return seenKey
	case "value":
		e.Value = s.value(in, ' ', "nil")
		return seenValue
	case "node":
		e.Node = in.string(s.text())
		return seenNode
	case "path":
		e.Path = in.string(s.text())
		return seenPath
	case "version":
		e.Version = At(s.integer())
		return seenVersion
	}
	s.ok = false
	return 0
}

func (s *scanner) plainType() Type {
	switch string(s.keyword()) {
	case "invoke":
		return Invoke
	case "ok":
		return OK
	case "fail":
		return Fail
	case "info":
		return Info
	}
	s.ok = false
	return 0
}

// keyword reads a keyword of small letters and hyphens and returns its name.
func (s *scanner) keyword() []byte {
	if len(s.rest) == 0 || s.rest[0] != ':' {
		s.ok = false
		return nil
	}
	i := 1
	for i < len(s.rest) && (s.rest[i]-'a' < 26 || s.rest[i] == '-') {
		i++
	}
	if i == 1 || i == len(s.rest) || s.rest[i] != ' ' && s.rest[i] != ',' && s.rest[i] != '}' {
		s.ok = false
		return nil
	}
	name := s.rest[1:i]
	s.rest = s.rest[i:]
	return name
}
