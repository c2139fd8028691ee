package split

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
)

func withText(t *testing.T, text string, use func(Text) error) error {
	t.Helper()
	plain, err := histories.Decompress(strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	source := Source{Name: "log", Text: plain}
	return source.WithText(use)
}

// describeRecords returns a line such as "2: op=get; key=k" for each record, and then the error if there is one.
func describeRecords(t *testing.T, text string, m mapping.Mapping) (all []string) {
	t.Helper()
	s := Splitter{Mapping: m, Begin: func(Syntax) {}, Take: func(rec Record) error {
		var fields []string
		for _, f := range rec.Fields {
			fields = append(fields, f.Name+"="+cell.Word(f.Value))
		}
		all = append(all, fmt.Sprintf("%d: %s", rec.Line, strings.Join(fields, "; ")))
		return nil
	}}
	err := withText(t, text, func(text Text) error {
		_, err := s.Split(text)
		return err
	})
	if err != nil {
		all = append(all, err.Error())
	}
	return all
}

func TestEachLineBecomesARecord(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, text, list string
		patterns         []string
		// want has the beginning of each line of describeRecords.
		want []string
	}{
		{name: "table with unknown names", text: "Run 7\nwho,did,when\nann,put,1\n", want: []string{"3: who=ann; did=put; when=1"}},
		{name: "table without a header", text: "ann,put,1\nbob,get,x\nann,get,3\n", want: []string{"log: expected a history"}},
		{
			name: "text between rows", text: "op,key,time\nput,k,1\nretrying \"k\", please wait\n# note\nget,k,2\n",
			want: []string{"2: op=put", `3: unmatched text=retrying "k", please wait`, "5: op=get"},
		},
		{name: "damaged row", text: "op,key,time\nput,k\n", want: []string{"log:2: expected 3 columns"}},
		{
			name: "rows behind a prefix", text: "db-1  | ready\napp-1 | op,key,time\napp-1 | put,k,1\ndb-1  | slow query\n",
			want: []string{"3: op=put; key=k; time=1; container=app-1", "4: unmatched text=slow query; container=db-1"},
		},
		{
			name: "text between objects", text: "starting up\n{\"op\":\"put\"}\n[main] put failed\n{\"op\":\"get\"}\n",
			want: []string{"1: unmatched text=starting up", "2: op=put", "3: thread=main; unmatched text=put failed", "4: op=get"},
		},
		{name: "damaged object", text: "{\"op\":\"put\"}\np\":\"get\"}\n", want: []string{"1: op=put", "log:2:"}},
		{
			name: "text between pairs", text: "op=put key=k at=1\nput failed\nop=get key=k at=2\n",
			want: []string{"1: op=put; key=k; at=1", "2: unmatched text=put failed", "3: op=get"},
		},
		{
			name: "output of go test", text: "=== RUN   TestA\n    a_test.go:7: {\"op\":\"put\"}\n--- PASS: TestA (0.00s)\nPASS\nok  \tkv\t0.1s\n",
			want: []string{"2: op=put"},
		},
		{
			name: "object after a message", text: "INFO\telection\tgot the lease\t{\"lock\": \"a\"}\n",
			want: []string{"1: lock=a; level=INFO; source=election; msg=got the lease"},
		},
		{
			name: "object after a match", text: "INFO got the lease {\"lock\": \"a\"}\nINFO lost it {\"lock\": \"a\"}\n", patterns: []string{`^(?P<op>got) the lease$`},
			want: []string{"1: op=got; lock=a; level=INFO", "2: lock=a; unmatched text=lost it; level=INFO"},
		},
		{
			name: "skipped rows", text: "op,key,time\nput,k,1\nwait, please, 2\n", patterns: []string{`^wait`},
			want: []string{"2: op=put; key=k; time=1"},
		},
		{
			name: "skipped message", text: "{\"msg\":\"ready\"}\n{\"op\":\"put\"}\n", patterns: []string{`^ready$`},
			want: []string{"2: op=put"},
		},
		{
			name: "fixed words and pairs", text: "msg=\"flag=a was set by w1 to=on\" at=1\n", patterns: []string{`^was set by (?P<client>\S+)$`},
			want: []string{"1: client=w1; flag=a; to=on; at=1; words=was set by"},
		},
		{
			name: "words after a match", text: "PUT k 1 timed out\n", patterns: []string{`(?P<op>PUT) (?P<key>\S+) (?P<value>\S+)`},
			want: []string{"1: op=PUT; key=k; value=1; rest=timed out"},
		},
		{
			name: "lines that differ in a digit", text: "got 200\ngot 500\ngot 201\n", patterns: []string{`(?P<op>got) 2\d\d`},
			want: []string{"1: op=got", "2: unmatched text=got 500", "3: op=got"},
		},
		{
			name: "pairs in a message", text: "{\"msg\":\"vu=1 set flag=a\"}\n{\"op\":\"send\",\"msg\":\"set n=1\"}\n",
			want: []string{"1: msg=set; vu=1; flag=a", "2: op=send; msg=set n=1"},
		},
		{name: "placeholder", text: "got 1\n", patterns: []string{`got (?P<NAME>\S+)`}, want: []string{"--pattern"}},
		{
			name: "nested list", text: `{"log":{"pages":[[1]],"creator":{"name":"a"},"entries":[{"op":"put"},` + "\n" + `{"op":"get"}],"comment":""},"more":1}`,
			want: []string{"1: op=put", "2: op=get"},
		},
		{name: "named list", text: `{"a":{"b":{"calls":[{"op":"put"}]}}}`, list: "a.b.calls", want: []string{"1: op=put"}},
		{name: "list in a result", text: "{\"op\":\"poll\",\"got\":{\"entries\":[1]}}\n{\"op\":\"send\"}\n", want: []string{"1: op=poll", "2: op=send"}},
	} {
		m := mapping.Mapping{Patterns: c.patterns}
		if c.list != "" {
			m.Fields = map[string]string{"list": c.list}
		}
		if got := describeRecords(t, c.text, m); !slices.EqualFunc(got, c.want, strings.HasPrefix) {
			t.Errorf("%s: expected %q, found %q", c.name, c.want, got)
		}
	}
}

func TestALongTextKeepsTheOrderOfItsRecords(t *testing.T) {
	t.Parallel()
	const count = 30_000
	var text strings.Builder
	for i := range count {
		fmt.Fprintf(&text, "{\"in\":{\"n\":%d}}\n", i)
	}
	got := describeRecords(t, text.String(), mapping.Mapping{})
	if len(got) != count {
		t.Fatalf("expected %d records, found %d", count, len(got))
	}
	for i, record := range got {
		if want := fmt.Sprintf("%d: in={}; in.n=%d", i+1, i); record != want {
			t.Fatalf("expected %q, found %q", want, record)
		}
	}
}

func TestSentences(t *testing.T) {
	t.Parallel()
	for text, want := range map[string][]string{
		"10:00:00 INFO got it ttl=1s\n{\"msg\":\"lost it\"}\n": {"got it ttl=1s", "lost it"},
		"op=put key=k\nop=get key=k\nall done\n":               nil,
		"who,did,when\nann,put,1\n":                            nil,
	} {
		var got []string
		err := withText(t, text, func(text Text) error {
			got = Sentences(text)
			return nil
		})
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%q: expected %q, found %q and %v", text, want, got, err)
		}
	}
}
