package html

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"slices"
	"strings"
)

// drawn is porcupine's drawings of all witnesses. These pages differ in little except
// their data, so the lines with which all begin and end are stored once.
type drawn struct {
	head, tail string
	middles    []string
}

// drawings collects the pages and sets the number of each anomaly's page.
func drawings(list []*anomaly) drawn {
	var pages [][]string // each as its lines
	for _, a := range list {
		if a.page != nil {
			a.drawing = len(pages)
			pages = append(pages, strings.SplitAfter(string(a.page), "\n"))
		}
	}
	if len(pages) == 0 {
		return drawn{}
	}
	head, tail := pages[0], pages[0]
	for _, p := range pages {
		for len(head) > len(p) || !slices.Equal(head, p[:len(head)]) {
			head = head[:len(head)-1]
		}
	}
	for _, p := range pages {
		for len(head)+len(tail) > len(p) || !slices.Equal(tail, p[len(p)-len(tail):]) {
			tail = tail[1:]
		}
	}
	d := drawn{head: strings.Join(head, ""), tail: strings.Join(tail, "")}
	for _, p := range pages {
		d.middles = append(d.middles, strings.Join(p[len(head):len(p)-len(tail)], ""))
	}
	return d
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
