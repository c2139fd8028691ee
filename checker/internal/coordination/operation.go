package coordination

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// The functions of the operations.
const (
	Create = "create"
	Delete = "delete"
	Elect  = "elect"
	Read   = "read"
	Close  = "close"
)

// fields lists what the request and the answer of each function may hold. The first is required,
// but a read needs no request.
var fields = map[string]struct{ request, answer []string }{
	Create: {[]string{"name", "session", "epoch", "ephemeral"}, []string{"zxid"}},
	Delete: {[]string{"name", "session", "epoch"}, []string{"zxid"}},
	Elect:  {[]string{"name", "session"}, []string{"zxid", "epoch"}},
	Read:   {[]string{"session"}, []string{"zxid", "children", "session", "notified", "stats"}},
	Close:  {[]string{"session"}, nil},
}

// op is an operation with its request and answer decoded.
type op struct {
	*histories.Operation
	index int32
	f     string

	name, session string
	ephemeral     bool
	epoch         int64 // that an election began, or that a change requires; 0 for none
	zxid          int64
	children      []string // sorted
	// watched is true if the session's last read of the key left a watch, and notified if that has fired.
	watched, notified bool
	stats             []histories.Pair

	// outlived is the answer with the lowest zxid that shows the end of a session whose node a read lists.
	outlived *op
	// deposed is the epoch of a leader that a read shows to have a successor.
	deposed int64
	// succession shows that: the election of that leader, the end of its session, and an election of unknown outcome.
	succession []*op
	// unfenced is set if a change is reported because its epoch was over.
	unfenced bool
}

func (o *op) happened() bool { return o.Outcome == histories.Happened }

func (o *op) listsChild(name string) bool {
	_, found := slices.BinarySearch(o.children, name)
	return found
}

// noteOutlivedSession notes that a read lists a node of a session that has ended, if ended is not nil.
func (o *op) noteOutlivedSession(ended *op) {
	if ended == nil || ended.zxid <= o.zxid {
		return
	}
	if o.outlived == nil || ended.zxid < o.outlived.zxid {
		o.outlived = ended
	}
}

func decodeOperation(h *histories.History, i int32) (*op, error) {
	o := &op{Operation: &h.Operations[i], index: i}
	o.f = h.Functions[o.F]
	request := h.Data.Unpack(o.Argument)
	if o.f == Read {
		request = sessionIn(request)
	}
	var err error
	if o.f != Read || !request.IsNil() {
		err = o.decodeFields(request, fields[o.f].request)
	}
	if err == nil && o.happened() {
		err = o.decodeFields(h.Data.Unpack(o.Result), fields[o.f].answer)
	}
	needsSession := o.ephemeral || o.f == Elect || o.watched
	switch {
	case err != nil:
		return nil, fmt.Errorf("event %d: %s: %w", o.Invoked, o.f, err)
	case needsSession && o.session == "" && o.Outcome != histories.Failed:
		return nil, fmt.Errorf("event %d: %s: expected the field session", o.Invoked, o.f)
	case o.f == Elect && o.happened() && o.epoch == 0:
		return nil, fmt.Errorf("event %d: %s: expected an answer with an epoch from 1", o.Invoked, o.f)
	}
	return o, nil
}

// sessionIn returns a map with only the session of a request, or Nil if it names none.
func sessionIn(request histories.Value) histories.Value {
	pairs, _ := request.Pairs()
	for _, p := range pairs {
		if name, _ := p.Key.Name(); name == "session" && !p.Value.IsNil() {
			return histories.Map(p)
		}
	}
	return histories.Nil
}

// decodeFields decodes a map with the given fields.
func (o *op) decodeFields(v histories.Value, names []string) error {
	if len(names) == 0 {
		return nil
	}
	pairs, _ := v.Pairs()
	complete := false
	for _, p := range pairs {
		name, _ := p.Key.Name()
		if !slices.Contains(names, name) {
			return fmt.Errorf("expected only the fields %q, found %.60s", names, p.Key.EDN())
		}
		if !o.setField(name, p.Value) {
			return fmt.Errorf("the field %s cannot be %.60s", name, p.Value.EDN())
		}
		complete = complete || name == names[0]
	}
	if !complete {
		return fmt.Errorf("expected a map with the field %s, found %.60s", names[0], v.EDN())
	}
	return nil
}

// setField sets a field, and reports whether the value has its type.
func (o *op) setField(field string, v histories.Value) (ok bool) {
	switch field {
	case "name":
		o.name, ok = v.Name()
	case "session":
		o.session, ok = v.Name()
	case "ephemeral":
		o.ephemeral, ok = v.AsBool()
	case "epoch":
		o.epoch, ok = v.AsInt()
	case "zxid":
		o.zxid, ok = v.AsInt()
	case "notified":
		o.notified, ok = v.AsBool()
		o.watched = true
	case "stats":
		o.stats, ok = v.Pairs()
	case "children":
		var all []histories.Value
		all, ok = v.Elements()
		for _, child := range all {
			name, named := child.Name()
			o.children = append(o.children, name)
			ok = ok && named
		}
		slices.Sort(o.children)
	}
	return ok && o.zxid >= 0 && o.epoch >= 0
}

// describe says what an operation did to the folder key.
func (o *op) describe(key string) string {
	path := o.name
	if key != "" {
		path = key + "/" + o.name
	}
	text := o.f + " of " + path
	switch {
	case o.f == Close:
		return "close of session " + o.session
	case o.f == Read && key == "":
		text = Read
	case o.f == Read:
		text = "read of " + key
	case o.f == Elect && o.happened():
		text = fmt.Sprintf("election for epoch %d", o.epoch)
	case o.f == Elect:
		text = "election"
	case o.ephemeral:
		text = "create of ephemeral " + path
	}
	if o.f != Elect && o.epoch > 0 {
		text += fmt.Sprintf(" as leader of epoch %d", o.epoch)
	}
	if o.happened() {
		text += fmt.Sprintf(" at zxid %#x", o.zxid)
	}
	if o.session != "" {
		text += " in session " + o.session
	}
	return text
}
