package html

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"unicode/utf8"
)

// drawn is porcupine's drawings of all witnesses. These pages differ in little except
// their data, so their common beginning and end are stored once.
type drawn struct {
	head, tail string
	middles    []string
}

// drawings collects the pages and sets the number of each anomaly's page.
func drawings(list []*anomaly) drawn {
	var pages [][]byte
	for _, a := range list {
		if a.page != nil {
			a.drawing = len(pages)
			pages = append(pages, a.page)
		}
	}
	if len(pages) == 0 {
		return drawn{}
	}
	head, tail := len(pages[0]), len(pages[0])
	for _, p := range pages {
		head = min(head, common(pages[0], p, func(b []byte, i int) byte { return b[i] }))
	}
	for _, p := range pages {
		tail = min(tail, len(p)-head, common(pages[0], p, func(b []byte, i int) byte { return b[len(b)-1-i] }))
	}
	// Neither cut may split a character.
	for head > 0 && head < len(pages[0]) && !utf8.RuneStart(pages[0][head]) {
		head--
	}
	for tail > 0 && !utf8.RuneStart(pages[0][len(pages[0])-tail]) {
		tail--
	}
	d := drawn{head: string(pages[0][:head]), tail: string(pages[0][len(pages[0])-tail:])}
	for _, p := range pages {
		d.middles = append(d.middles, string(p[head:len(p)-tail]))
	}
	return d
}

// common returns how many bytes are the same, in the order in which take returns
// them.
func common(a, b []byte, take func([]byte, int) byte) int {
	n := 0
	for n < len(a) && n < len(b) && take(a, n) == take(b, n) {
		n++
	}
	return n
}

// scriptHashes returns the hashes of the scripts in a page, in the form of a
// Content-Security-Policy.
func scriptHashes(page []byte) []string {
	var out []string
	for {
		_, opened, _ := bytes.Cut(page, []byte("<script>"))
		script, rest, closed := bytes.Cut(opened, []byte("</script>"))
		if !closed {
			return out
		}
		out = append(out, scriptHash(script))
		page = rest
	}
}

func scriptHash(script []byte) string {
	// A browser converts every line end to a line feed before it computes the hash.
	sum := sha256.Sum256(bytes.ReplaceAll(script, []byte("\r\n"), []byte("\n")))
	return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
}
