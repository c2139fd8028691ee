package main

import (
	"html"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestAnOperationOfALogGoesByItsLineEverywhere(t *testing.T) {
	t.Parallel()
	const log = "client,node,op,key,value\n1,a,write,x,1\n1,a,write,y,1\n1,a,write,x,2\n1,a,write,y,2\n" +
		"2,b,read,y,2\n2,b,read,x,1\n3,c,read,x,2\n3,c,read,x,1\n"
	eventNumber := regexp.MustCompile(`\bevents? \d+`)
	for _, flags := range []string{"--order=file", "--require=causal"} {
		page := filepath.Join(t.TempDir(), "report.html")
		out, code := stalemate(t, log, "check", "-", flags, "--verbose", "--report", "html="+page)
		if code != exitViolated || !strings.Contains(out, "(line 4)") {
			t.Fatalf("%s: exit code %d: %s", flags, code, out)
		}
		markup, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		shown, _, _ := strings.Cut(html.UnescapeString(string(markup)), "<script>")
		if found := eventNumber.FindString(out + shown); found != "" {
			t.Errorf("%s: a report names %s:\n%s", flags, found, out)
		}
	}
}
