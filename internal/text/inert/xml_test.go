package inert

import (
	"encoding/xml"
	"strings"
	"testing"
	"unicode"
)

func TestXMLIsValidWithEveryCharacter(t *testing.T) {
	var all strings.Builder
	all.WriteString("]]> \xff \xed\xa0\x80")
	for r := range unicode.MaxRune + 1 {
		all.WriteRune(r)
	}
	var text string
	if err := xml.Unmarshal([]byte("<a>"+XML(all.String())+"</a>"), &text); err != nil {
		t.Fatal(err)
	}
}
