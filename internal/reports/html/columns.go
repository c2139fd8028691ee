package html

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"reflect"
	"slices"

	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// columns packs numbers column by column: a header in JSON, then each column's
// numbers, little-endian, at an offset that is aligned to their size. This puts equal
// and slowly growing numbers next to each other, which gzip compresses well, and the
// script can read them in place as typed arrays.
type columns struct {
	list []column
	body bytes.Buffer
}

// column tells the script where one column is. Type is the name of its elements' type in Go.
type column struct {
	Name   string `json:"name"`
	Type   string `json:"type"`
	Offset int    `json:"offset"`
	Length int    `json:"length"`
}

// element is what a column can hold.
type element interface {
	uint8 | uint16 | int32 | float64
}

// add appends a column.
func add[T element](c *columns, name string, values []T) {
	for c.body.Len()%8 != 0 {
		c.body.WriteByte(0)
	}
	c.list = append(c.list, column{name, reflect.TypeFor[T]().Name(), c.body.Len(), len(values)})
	// A bytes.Buffer never fails and these types have a fixed size.
	_ = binary.Write(&c.body, binary.LittleEndian, values)
}

// pack returns the header, including the positions of the columns, and the columns as
// base64 of gzip: eight bytes of length, the JSON, padding to eight, the body.
func (c *columns) pack(header map[string]any) (string, error) {
	header["columns"] = c.list
	head, err := json.Marshal(header)
	if err != nil {
		return "", err
	}
	head = secrets.HideInJSON(head)
	for (len(head)+8)%8 != 0 {
		head = append(head, ' ')
	}
	var out bytes.Buffer
	z := gzip.NewWriter(&out) // the best compression takes many times as long, and saves little
	size := binary.LittleEndian.AppendUint64(nil, uint64(len(head)))
	if _, err := z.Write(slices.Concat(size, head, c.body.Bytes())); err != nil {
		return "", err
	}
	if err := z.Close(); err != nil {
		return "", err
	}
	return base64.StdEncoding.EncodeToString(out.Bytes()), nil
}
