package histories

import "strings"

// An Arena holds many values in little memory, for a reader that must keep a whole log. Texts lie
// side by side in large blocks, which the garbage collector need not scan. Unlike Data, it has no
// index, so equal values may be stored twice. The zero Arena is ready to use.
type Arena struct {
	blocks []string // the last one is what block has so far
	block  strings.Builder
	others []Value     // floats, large integers and long texts
	recent [256]Stored // the latest texts by their hash, since a log repeats its words and keys
}

// A Stored is a value in an Arena. The zero Stored is Nil.
//
// Nil, booleans and small integers are stored as in a Datum. The low bits 1100 mark an index into
// others. The low bits 10 mark a text, and are followed by its kind, length, offset and block.
type Stored uint64

const (
	storedText  = 0b10
	storedOther = 0b1100

	kindShift, lengthShift, offsetShift, blockShift = 2, 6, 18, 34

	maxStoredText = 1<<(offsetShift-lengthShift) - 1
	maxBlockBytes = 1 << (blockShift - offsetShift)
	minBlockBytes = 1 << 10
)

// Store adds a value.
func (a *Arena) Store(v Value) Stored {
	if x, ok := inPlace(v); ok {
		return Stored(x)
	}
	if v.num != 0 || len(v.text) > maxStoredText {
		a.others = append(a.others, v)
		return Stored(len(a.others)-1)<<4 | storedOther
	}
	recent := &a.recent[hashOf(v)%uint32(len(a.recent))]
	if a.Load(*recent) != v {
		*recent = a.appendText(v)
	}
	return *recent
}

func (a *Arena) appendText(v Value) Stored {
	if a.block.Len()+len(v.text) >= min(a.block.Cap(), maxBlockBytes) {
		size := min(max(2*a.block.Cap(), minBlockBytes, 2*len(v.text)), maxBlockBytes)
		a.block = strings.Builder{}
		a.block.Grow(size)
		a.blocks = append(a.blocks, "")
	}
	offset := a.block.Len()
	last := len(a.blocks) - 1
	a.block.WriteString(v.text)
	a.blocks[last] = a.block.String()
	return Stored(last)<<blockShift | Stored(offset)<<offsetShift | Stored(len(v.text))<<lengthShift | Stored(v.kind)<<kindShift | storedText
}

// Load returns a value that was stored in this arena. Its text keeps a whole block in memory.
func (a *Arena) Load(x Stored) Value {
	switch {
	case x&3 == storedText:
		offset := x >> offsetShift % maxBlockBytes
		length := x >> lengthShift & maxStoredText
		return Value{kind: Kind(x >> kindShift & 15), text: a.blocks[x>>blockShift][offset : offset+length]}
	case x&15 == storedOther:
		return a.others[x>>4]
	}
	return unpackInPlace(Datum(x))
}
