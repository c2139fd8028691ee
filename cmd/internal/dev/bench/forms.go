//go:build unix

package main

import (
	"bufio"
	"bytes"
	"cmp"
	"io"
)

// withStyle returns a generator of the same registers or transactions as other programs write them:
// with a space after each colon and comma, and with strings for the numbers that are written.
func (write generator) withStyle(spaces, strings bool) generator {
	return func(out *bufio.Writer, operations int) error {
		r, w := io.Pipe()
		defer r.Close()
		go func() {
			compact := bufio.NewWriter(w)
			w.CloseWithError(cmp.Or(write(compact, operations), compact.Flush()))
		}()
		lines := bufio.NewScanner(r)
		for lines.Scan() {
			writeRestyledLine(out, lines.Bytes(), spaces, strings)
		}
		return lines.Err()
	}
}

// writeRestyledLine writes a line whose last field is the value. Flush tells of errors.
func writeRestyledLine(out *bufio.Writer, line []byte, spaces, strings bool) {
	value := bytes.Index(line, []byte(`"value":`))
	quoted := false
	for i, c := range line {
		digit := '0' <= c && c <= '9'
		switch {
		case quoted && !digit:
			quoted = false
			out.WriteByte('"')
		case !strings || quoted || !digit || value < 0 || i < value:
		case line[i-1] == ':' || line[i-1] == '[' || (line[i-1] == ',' && line[i-2] != '"'): // not the key of a step
			quoted = true
			out.WriteString(`"value-`)
		}
		out.WriteByte(c)
		if spaces && (c == ':' || c == ',') {
			out.WriteByte(' ')
		}
	}
	out.WriteByte('\n')
}
