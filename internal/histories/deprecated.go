package histories

import (
	"errors"
	"math/big"
	"os"
)

// ErrBuilt is what Builder.Add returns after the history was built.
//
// Deprecated: Use a new Builder for each history.
var ErrBuilt = errBuilt

// BigInt returns an integer of any size.
//
// Deprecated: Use [Int] or [ParseEDN].
func BigInt(n *big.Int) Value { return bigInt(n) }

// Symbol returns a symbol.
//
// Deprecated: Use [ParseEDN].
func Symbol(name string) Value { return symbol(name) }

// Char returns a character.
//
// Deprecated: Use [ParseEDN].
func Char(r rune) Value { return char(r) }

// Tagged returns a tagged value. The tag is given without its #.
//
// Deprecated: Use [ParseEDN].
func Tagged(tag string, v Value) Value { return tagged(tag, v) }

// ParseJSON parses one value.
//
// Deprecated: Use [Value.UnmarshalJSON].
func ParseJSON(text string) (Value, error) { return parseJSON(text) }

// AppendEDN appends the value as EDN.
//
// Deprecated: Use [Value.EDN].
func (v Value) AppendEDN(dst []byte) []byte { return v.appendEDN(dst) }

// AppendJSON appends the value as JSON.
//
// Deprecated: Use [Value.MarshalJSON].
func (v Value) AppendJSON(dst []byte) []byte { return v.appendJSON(dst) }

// AppendJSON appends the event as a line of JSONL, without the newline.
//
// Deprecated: Use a [Writer].
func (e *Event) AppendJSON(dst []byte) []byte { return e.appendLine(dst) }

// ReadLogFile reads a log from a file.
//
// Deprecated: Use [ReadLog].
func ReadLogFile(path string) (*Log, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	log, err := ReadLog(f, path)
	return log, errors.Join(err, f.Close())
}
