package formats

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// withEvent returns a history in several formats. Line 4 has an event with one more field.
func withEvent(process, function, field, value string) []string {
	jsonl := fmt.Sprintf(`
{"time":1,"process":0,"type":"invoke","f":"write","value":1}
{"time":2,"process":0,"type":"ok","f":"write","value":1}
{"time":3,"process":%q,"type":"info","f":%q,"node":"n1",%q:%s}`, process, function, field, value)
	edn := fmt.Sprintf(`
{:time 1 :process 0 :type :invoke :f :write :value 1}
{:time 2 :process 0 :type :ok :f :write :value 1}
{:time 3 :process :%s :type :info :f :%s :node "n1" :%s %s}`, process, function, field, value)
	csv := fmt.Sprintf("time,client,type,op,value,node,%s\n1,c1,invoke,put,1,,\n2,c1,ok,put,1,,\n3,%s,info,%s,,n1,%s\n", field, process, function, value)
	return []string{jsonl + "\n", "[" + strings.ReplaceAll(jsonl, "}\n", "},\n") + "]", edn, csv}
}

func TestWhatNoCheckReadsInEventsIsListedOrRefused(t *testing.T) {
	ignore := func(field string) mapping.Mapping { return mapping.Mapping{Ignore: []string{field}} }
	rename := func(from, to string) mapping.Mapping { return mapping.Mapping{Functions: map[string]string{from: to}} }
	for _, c := range []struct {
		texts  []string
		want   string
		remedy mapping.Mapping
	}{
		{withEvent("nemesis", "final_reads", "settled", "true"), "final_reads (did you mean final-reads?)", rename("final_reads", vocab.FinalReads)},
		{withEvent("nemesis", "strat-kill", "deposes", "true"), "(did you mean start-kill?)", rename("strat-kill", vocab.None)},
		{withEvent("cluster", "elected", "epoch", "1"), "elected (did you mean leads?)", rename("elected", "leads")},
		{withEvent("monitor", "gc", "size", "1")[:3], "the event gc", rename("gc", vocab.None)},
		{withEvent("cluster", "members", "role", `"voter"`), "a list of nodes", rename("members", vocab.None)},
		{withEvent("cluster", "leads", "ballot", "1"), "ballot of the event leads (did you mean epoch?)", ignore("ballot")},
		{withEvent("cluster", "leads", "version", "1"), "(did you mean epoch?)", ignore("version")},
		{withEvent("cluster", "claims", "epoch", `"e1"`), "(expected an integer)", ignore("epoch")},
		{withEvent("cluster", "resigns", "writes", "true"), "writes of the event resigns", ignore("writes")},
		{withEvent("nemesis", "kill", "depose", "true"), "(did you mean deposes?)", ignore("depose")},
	} {
		for _, text := range c.texts {
			for _, order := range []mapping.Order{"", mapping.ByTime} {
				var o convert.Options
				o.Order = order
				got, err := read(o, text)
				if err != nil || !strings.Contains(fmt.Sprint(got.Notes), c.want) {
					t.Errorf("%s\nwant %s, got %q, %v", text, c.want, got.Notes, err)
				}
				o.Strict = true
				_, err = read(o, text)
				if refusal := fmt.Sprint(err); !strings.HasPrefix(refusal, "f0:4:") || !strings.Contains(refusal, c.want) || !strings.Contains(refusal, c.remedy.FormatFlags()) {
					t.Errorf("%s\nwant %s, got %v", text, c.want, err)
				}
				o.Mapping = c.remedy
				if _, err = read(o, text); err != nil {
					t.Errorf("%s\nwith %s: %v", text, c.remedy.FormatFlags(), err)
				}
			}
		}
	}
}

func TestADroppedResultIsListedOrRefused(t *testing.T) {
	for _, cells := range []string{"0,", "1,", "2,"} {
		text := "client,op,value,start_ms,end_ms,result,found\n1,put,7,0,1,OK,\n1,del,,2,3," + cells + "\n2,get,,4,5,,\n"
		if got, err := read(convert.Options{}, text); !strings.Contains(fmt.Sprint(got.Notes), "what delete returns") {
			t.Errorf("%s: %q, %v", cells, got.Notes, err)
		}
		strict := convert.Options{Strict: true}
		if _, err := read(strict, text); !IsDoubtful(err) {
			t.Errorf("%s: %v", cells, err)
		}
		strict.Returns = map[string]string{"delete": vocab.None}
		if _, err := read(strict, text); err != nil {
			t.Errorf("%s: %v", cells, err)
		}
	}
}
