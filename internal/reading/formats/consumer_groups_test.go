package formats

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
)

// In each form, c1 of the group g gets a message, and then c2 of the group SECOND.
func TestConsumerGroupsCountInEveryForm(t *testing.T) {
	for form, text := range map[string]string{
		"a flat log":   rows("ts_ms,op,client,FIELD,topic,offset,value 1,send,p,,t,0,a 5,poll,c1,g,t,0,a 6,poll,c2,SECOND,t,0,a"),
		"a flat queue": rows("ts_ms,op,client,FIELD,queue,job_id 1,enqueued,p,,q,a 5,received,c1,g,q,a 6,received,c2,SECOND,q,a"),
		"operations":   rows("start_ms,end_ms,client,op,value,FIELD 1,2,p,enqueue,a, 3,4,c1,dequeue,a,g 5,6,c2,dequeue,a,SECOND"),
		"events": `{"process":0,"type":"invoke","f":"send","value":[["send","t",1]]}
{"process":0,"type":"ok","f":"send","value":[["send","t",[0,1]]]}
{"process":1,"type":"invoke","f":"poll","value":[["poll"]],"FIELD":"g"}
{"process":1,"type":"ok","f":"poll","value":[["poll",{"t":[[0,1]]}]]}
{"process":2,"type":"invoke","f":"poll","value":[["poll"]]}
{"process":2,"type":"ok","f":"poll","value":[["poll",{"t":[[0,1]]}]],"FIELD":"SECOND"}
`,
	} {
		for _, field := range []string{"group", "group.id", "consumerGroup", "kafka.group_id", "subscription", "team"} {
			for second, want := range map[string]checker.Answer{"g": checker.Violated, "h": checker.Holds} {
				var options convert.Options
				if field == "team" {
					options.Fields = map[string]string{"group": field}
				}
				got := mustRead(t, options, strings.NewReplacer("FIELD", field, "SECOND", second).Replace(text))
				var o checker.Options
				if form == "operations" {
					o.Model = checker.MessageQueue
				}
				v, err := checker.Check(t.Context(), got.History, o)
				if err != nil {
					t.Fatalf("%s with %s: %v", form, field, err)
				}
				notes := strings.Join(got.Notes, "\n")
				if v.Levels[checker.ExactlyOnce] != want || v.Levels[checker.AtLeastOnce] != checker.Holds || strings.Contains(notes, "ignored fields") {
					t.Errorf("%s with %s, second group %s: got %v, and the notes\n%s", form, field, second, v.Levels, notes)
				}
			}
		}
	}
}
