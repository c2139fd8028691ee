package docker

import (
	"strings"
	"testing"
)

func TestRequestsThatAreRefused(t *testing.T) {
	for _, c := range []struct{ rule, request, want string }{
		{"an unknown word", "drop 10.0.0.1", "expected open, cut ADDRESS"},
		{"nothing at all", "", "expected open, cut ADDRESS"},
		{"a name instead of an address", "cut b1", "expected an IP address"},
		{"a path without quotes", "read /etc/hosts", "expected a quoted path"},
		{"a network", "heal 10.0.0.0/8", "expected an IP address"},
		{"no address", "cut", "expected an IP address"},
	} {
		t.Run(c.rule, func(t *testing.T) {
			var out strings.Builder
			if err := ServeRoutes(strings.NewReader(c.request+"\n"), &out); err != nil {
				t.Fatal(err)
			}
			if answer := out.String(); !strings.Contains(answer, c.want) || strings.Count(answer, "\n") != 1 {
				t.Errorf("answered %q: want one line with %q", answer, c.want)
			}
		})
	}
}
