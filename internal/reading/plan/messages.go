package plan

import (
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// NoOffset is the offset of a line that has none.
const NoOffset = -1

// Offset returns the place of a message in its log, or NoOffset.
func (p *Plan) Offset(r Request) int64 {
	offset, isNumber := asNumber(cell.Whole(p.Get(r, vocab.Version))).AsInt()
	if !isNumber {
		return NoOffset
	}
	return max(offset, NoOffset)
}

// Message returns what identifies the message of a send or a poll, or Nil.
func (r Request) Message() histories.Value {
	if r.Name == vocab.Send {
		return asNumber(r.In(r.Argument))
	}
	return asNumber(r.Answer())
}

// asNumber turns digits into their number, since one side may log as text what the other logs as a number.
func asNumber(v histories.Value) histories.Value {
	if text, _ := v.AsString(); text != "" && vocab.IsDigits(text) {
		return cell.Parse(text)
	}
	return v
}
