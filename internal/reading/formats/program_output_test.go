package formats

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/reading/convert"
)

func TestWhatSlogWritesIsRead(t *testing.T) {
	var text strings.Builder
	handler := slog.NewTextHandler(&text, nil)
	log := func(second int, message string, attributes ...slog.Attr) {
		record := slog.NewRecord(time.Date(2026, 1, 1, 10, 0, second, 0, time.UTC), slog.LevelInfo, message, 0)
		record.AddAttrs(attributes...)
		if err := handler.Handle(t.Context(), record); err != nil {
			t.Fatal(err)
		}
	}
	request := func(second int, op, value string, err error) {
		log(second, "request done", slog.Group("req", slog.String("op", op), slog.String("key", "a b")), slog.String("value", value),
			slog.Duration("took", 1500*time.Microsecond), slog.Any("err", err))
	}
	log(0, "starting", slog.Int("workers", 1))
	request(1, "put", `say "hi"`, nil)
	request(2, "put", "x=1", nil)
	request(3, "get", "", errors.New("i/o timeout"))
	log(4, "drill finished", slog.Duration("took", 4*time.Second))
	if got, err := answerAsCommand(t, convert.Options{}, 0, text.String()); got != nothingChecked && got != passes {
		t.Errorf("got %s (%v) for\n%s", got, err, &text)
	}
	request(5, "get", `say "hi"`, nil)
	if got, err := answerAsCommand(t, convert.Options{}, 0, text.String()); got != fails {
		t.Errorf("got %s (%v) for\n%s", got, err, &text)
	}
}

func TestLinesOfSlogWithoutAHandlerAreRead(t *testing.T) {
	const line = "2026/01/01 10:00:0%d.000120 INFO request done op=%s key=a value=%d took=2ms\n"
	text := "2026/01/01 10:00:00.000100 INFO starting\n" + fmt.Sprintf(line, 1, "put", 1) + fmt.Sprintf(line, 2, "put", 2) + fmt.Sprintf(line, 3, "get", 1)
	if got, err := answerAsCommand(t, convert.Options{}, 0, text); got != fails {
		t.Errorf("got %s (%v)", got, err)
	}
}

func TestLinesThatMayBeRequestsAreNotSkipped(t *testing.T) {
	const object = `{"op":"put","key":"a","value":1,"start_ms":1,"end_ms":2}` + "\n"
	const pairs = "op=put key=a value=1 start_ms=1 end_ms=2\n"
	const table = "op,key,value,start_ms,end_ms\nput,a,1,1,2\n"
	for _, text := range []string{
		object + "GET a returned 0\n",
		object + `"key":"a","value":0,"start_ms":3,"end_ms":4}` + "\n",
		object + `{"msg":"done","key":"a","value":0,"start_ms":3,"end_ms":4}` + "\n",
		object + `{"msg":"get failed","start_ms":3}` + "\n",
		object + `{"start_ms":3,"end_ms":4}` + "\n",
		pairs + pairs + "GET a returned 0\n",
		pairs + pairs + `op=get key="a` + "\n",
		table + "GET a returned 0\n",
		table + "get,a\n",
	} {
		if _, err := read(convert.Options{}, text); err == nil || !strings.Contains(err.Error(), fmt.Sprint("f0:", strings.Count(text, "\n"))) {
			t.Errorf("got %v for\n%s", err, text)
		}
	}
}

// A long log is parsed ahead of its conversion, in pieces.
func TestALongLogKeepsItsLineNumbers(t *testing.T) {
	const requests = 9000
	for _, format := range []struct{ head, line, remark, broken string }{
		{"op,key,value,start_ms,end_ms\n", "%s,a,%d,%d,%d\n", "remark of the script\n", "put,a,1,soon,2\n"},
		{"", `{"op":"%s","key":"a","value":%d,"start_ms":%d,"end_ms":%d}` + "\n", "remark of the script\n", `{"op":"put","value":1}` + "\n"},
		{"", "op=%s key=a value=%d start_ms=%d end_ms=%d\n", `msg="still running"` + "\n", "op=put value=1\n"},
	} {
		var text strings.Builder
		text.WriteString(format.head)
		lines := strings.Count(format.head, "\n")
		var want []int
		for i := range requests {
			if i%3 == 2 {
				text.WriteString(format.remark)
				lines++
			}
			fmt.Fprintf(&text, format.line, either(i%2 == 0, "put", "get"), i/2+1, 10*i, 10*i+5)
			lines++
			want = append(want, lines)
		}
		got := mustRead(t, convert.Options{}, text.String())
		var found []int
		for i := range got.History.Operations {
			found = append(found, got.History.OriginOf(&got.History.Operations[i]).Line)
		}
		if !slices.Equal(found, want) || !strings.Contains(strings.Join(got.Notes, "\n"), fmt.Sprint("no requests: ", requests/3)) {
			t.Errorf("%q: got %d operations, and the notes %q", format.line, len(found), got.Notes)
		}
		_, err := read(convert.Options{}, text.String()+format.broken)
		if err == nil || !strings.Contains(err.Error(), fmt.Sprint("f0:", lines+1, ":")) {
			t.Errorf("%q: got %v, want an error in line %d", format.line, err, lines+1)
		}
	}
}

func TestSuggestedFlagsGetFurther(t *testing.T) {
	const events = `{"client":1,"type":"ASK","op":"put","value":1} {"client":1,"type":"GOT","op":"put"} `
	for text, want := range map[string]string{
		events: "--word ASK=call,GOT=return",
		`{"steps":[{"op":"put","value":1,"start":1,"end":2}]}`:                                         "--field list=steps",
		`{"runs":[{"steps":[{"op":"put","value":1,"start":1,"end":2}]}]}`:                              "--field list=runs",
		`{"type":"Header"} {"type":"Row"} {"type":"Row"} {"type":"Row"} {"type":"Row"} {"type":"Row"}`: "",
	} {
		_, err := read(convert.Options{}, rows(text))
		if err == nil || !strings.Contains(err.Error(), want) || (want == "" && (strings.Contains(err.Error(), "--word") || strings.Contains(err.Error(), "list="))) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestLogsThatShowOnlyASignOfAFaultAreUndecided(t *testing.T) {
	const polls = "ts_s,broker,topic,leader,leader_epoch 0,1,t,1,4 0,2,t,1,4 "
	for text, want := range map[string]Answer{
		polls + "5,1,t,1,4 5,2,t,-1,4 50,1,t,1,4 50,2,t,-1,4":           undecided,
		polls + "5,1,t,1,4 5,2,t,-1,4 8,1,t,1,4 8,2,t,-1,4":             passes,
		polls + "5,1,t,-1,5 5,2,t,-1,5 50,1,t,-1,5 50,2,t,-1,5":         passes,
		polls + "5,1,t,2,0 5,2,t,1,4 6,1,t,2,0 6,2,t,2,0":               undecided,
		polls + "5,1,t,2,0 5,2,t,1,4 6,1,t,2,0 6,2,t,1,4":               fails,
		"ts_s,node,leader,term 0,a,a,4 0,b,a,4 5,a,b,0 5,b,b,0":         fails,
		"ts_s,node,leader,term 0,a,a,4 0,b,a,4 5,a,a,4 5,b,,9 9,b,a,10": passes,
	} {
		if got, err := answerAsCommand(t, convert.Options{}, 0, rows(text)); got != want {
			t.Errorf("%s: got %s (%v), want %s", text, got, err, want)
		}
	}
}

func TestColumnsAndLinesThatScriptsAdd(t *testing.T) {
	const (
		sends    = "ts_ms,op,client,%s,topic,partition,offset,value 1,send,p,,t,0,0,a 2,send,p,,t,0,1,b 3,send,p,,t,0,2,c 4,send,p,,t,1,0,d "
		complete = "5,poll,c,g,t,0,0,a 6,poll,c,g,t,0,1,b 7,poll,c,g,t,0,2,c 8,poll,c,g,t,1,0,d "
		handover = "9,poll,d,h,t,0,0,a 10,poll,e,h,t,0,2,c 11,poll,e,h,t,1,0,d"
		release  = "ts_ms,instance,event,%s 0,a,acquired,%s 1000,a,released,%s 2000,b,acquired,%[2]s 4000,a,released,%[2]s 5000,b,released,%[2]s"
		overlap  = "ts_ms,instance,event,%s 0,a,acquired,30 1000,b,acquired,15 3000,a,released,30 4000,b,released,15 5000,c,acquired,15 6000,c,released,15"
		polls    = "ts_s,broker,leader,epoch,error 0,1,1,4, 0,2,1,4, 5,1,1,4, 5,2,-1,-1,%s 50,1,1,4, 50,2,-1,-1,%[1]s"
		roles    = "ts_s,node,role 0,a,primary 0,b,replica 1,a,replica 2,b,primary 3,a,%s 3,b,primary 5,a,%[1]s 5,b,primary 6,a,replica 6,b,primary"
	)
	for text, want := range map[string]Answer{
		fmt.Sprintf(sends, "subscription") + complete + handover:                                            fails,
		fmt.Sprintf(sends, "app") + complete + handover:                                                     asksUser,
		fmt.Sprintf(sends, "group") + complete + "9,poll,d,h,t,0,0,a 9,poll,d,h,t,0,1,b 9,poll,d,h,t,0,2,c": undecided,

		fmt.Sprintf(release, "rc", "0", "1"):           fails,
		fmt.Sprintf(release, "level", "INFO", "ERROR"): asksUser,
		fmt.Sprintf(overlap, "ttl"):                    asksUser,
		fmt.Sprintf(overlap, "shard"):                  asksUser,
		fmt.Sprintf(polls, "LEADER_NOT_AVAILABLE"):     undecided,
		fmt.Sprintf(polls, "timeout"):                  passes,
		fmt.Sprintf(roles, "standalone"):               asksUser,
		fmt.Sprintf(roles, "recovering"):               asksUser,

		"ts_ms,op,topic,partition,offset,value 1,send,t,,0,a 2,send,t,,0,b 3,poll,t,0,0,a 4,poll,t,1,0,b":                                     passes,
		"ts_s,node,role,thread 0,a,primary,t1 0,b,replica,t2 1,a,primary,t2 1,b,replica,t1 2,a,replica,t3 3,b,primary,t1":                     passes,
		"ts_ms,instance,event,lock,task 0,a,acquired,x,red 1000,b,acquired,x,blue 3000,a,released,x,red 4000,b,released,x,blue":               fails,
		"start_ms,op,key,value,end_ms 0,startup,,, 1,put,k,1,2 3,put,k,2,4 5,get,k,1,6":                                                       asksUser,
		"ts_s,node,is_leader 0,a,true 0,b,false 1,a,true 1,b,true 3,a,true 3,b,true 4,a,false":                                                fails,
		"ts_s,host,port,role 0,h,1,primary 0,h,2,replica 1,h,1,replica 2,h,2,primary 3,h,2,primary":                                           passes,
		"start_ms,op,value,duration_ms,elapsed_ms 0,set,1,5,5 100,set,2,5,105 150,get,1,5,155":                                                asksUser,
		`{"time_ms":10,"op":"put","value":1,"took_ms":1} {"time_ms":15,"msg":"reconnecting"} {"time_ms":20,"op":"get","value":1,"took_ms":1}`: passes,
		`{"time_ms":10,"op":"put","value":1,"took_ms":1} {"time_ms":15,"msg":"mismatch"} {"time_ms":20,"op":"get","value":1,"took_ms":1}`:     asksUser,
	} {
		if got, err := answerAsCommand(t, convert.Options{}, 0, rows(text)); got != want {
			t.Errorf("%s: got %s (%v), want %s", text, got, err, want)
		}
	}
}
