package histories

import "slices"

// Datum is a Value of one history in eight bytes: nil, booleans and integers that fit are
// stored directly, everything else is an index into the history's Data. Within one
// history two data are == iff their values are ==, so checkers compare data without
// unpacking them. The zero Datum is Nil.
//
// The low bits are the type: 1 is an integer of 63 bits, 10 an index into the table, 1100
// a transaction (see transaction.go); otherwise it is one of the three constants.
type Datum uint64

const (
	nilDatum   Datum = 0
	falseDatum Datum = 4
	trueDatum  Datum = 8
)

// Data is the table that holds the values of one history. The zero Data is empty and
// ready to use. Unpack and Find may run concurrently with each other, but Pack must run
// alone.
type Data struct {
	values []Value
	index  valueTable
	base   *Data // see Fork
	txns   *transactions
}

// Fork returns a table with the same contents as d. Pack can add to it without changing
// d. d must not change any more.
func (d *Data) Fork() Data { return Data{values: slices.Clip(d.values), base: d, txns: d.txns} }

// place looks up a value in the table.
func (d *Data) place(v Value, hash uint32) (Datum, bool) {
	for ; d != nil; d = d.base {
		if d.index.used == 0 {
			continue
		}
		if n := d.index.find(d.values, v, hash).number; n != 0 {
			return Datum(n-1)<<2 | 2, true
		}
	}
	return 0, false
}

// inPlace returns the Datum of a value that is stored directly, not in the table.
func inPlace(v Value) (Datum, bool) {
	switch v.kind {
	case NilKind:
		return nilDatum, true
	case BoolKind:
		if v.num != 0 {
			return trueDatum, true
		}
		return falseDatum, true
	case IntKind:
		x := intDatum(v.num)
		return x, int64(x)>>1 == v.num
	}
	return 0, false
}

// intDatum returns the Datum of an integer that fits in 63 bits.
func intDatum(n int64) Datum { return Datum(n)<<1 | 1 }

// Pack returns the Datum for v, adding v to the table if necessary.
func (d *Data) Pack(v Value) Datum {
	if x, ok := inPlace(v); ok {
		return x
	}
	hash := hashOf(v)
	if x, ok := d.place(v, hash); ok {
		return x
	}
	d.index.used++
	d.index.reserve(d.index.used)
	d.values = append(d.values, v)
	*d.index.find(d.values, v, hash) = valueSlot{hash, uint32(len(d.values))}
	return Datum(len(d.values)-1)<<2 | 2
}

// packASCII is Pack for a string of ASCII, which is allocated only if it is new or long.
func (d *Data) packASCII(text []byte) Datum {
	if x, ok := d.findASCII(text); ok {
		return x
	}
	return d.Pack(Value{kind: StringKind, text: string(text)})
}

// findASCII is Find for a string of ASCII.
func (d *Data) findASCII(text []byte) (x Datum, ok bool) {
	v := Value{kind: StringKind, text: string(text)}
	return d.place(v, hashOf(v))
}

// Find returns the Datum for v without adding it; ok is false if the history does not
// contain that value.
func (d *Data) Find(v Value) (x Datum, ok bool) {
	if x, ok = inPlace(v); ok {
		return x, true
	}
	return d.place(v, hashOf(v))
}

// Unpack returns the Value of a Datum. For a Datum of another history it returns Nil or a
// wrong value.
func (d *Data) Unpack(x Datum) Value {
	switch {
	case x&3 == 2:
		if i := uint64(x >> 2); i < uint64(len(d.values)) {
			return d.values[i]
		}
	case isTransaction(x):
		return Value{kind: ListKind, text: string(d.txns.appendText(d, nil, x))}
	}
	return unpackInPlace(x)
}

// unpackInPlace is the inverse of inPlace. It returns Nil for other data.
func unpackInPlace(x Datum) Value {
	switch {
	case x&1 == 1:
		return Int(int64(x) >> 1)
	case x == trueDatum:
		return Bool(true)
	case x == falseDatum:
		return Bool(false)
	}
	return Nil
}
