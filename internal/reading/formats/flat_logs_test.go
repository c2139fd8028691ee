package formats

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// rows puts each word of a text on its own line.
func rows(text string) string { return strings.Join(strings.Fields(text), "\n") + "\n" }

func TestLogsOfScripts(t *testing.T) {
	const (
		database = "ts_ms,took_ms,worker,query,row_id,balance 0,1,w,UPDATE,a,5 10,1,w,UPDATE,a,6 20,1,w,INSERT,b,7 "
		messages = "ts_ms,event,client,topic,partition,offset,value,acked 0,produce,p,t,0,0,a,true 1,produce,p,t,0,1,b,true 2,produce,p,t,0,2,c,true "
		polls    = "ts_ms,broker,topic,partition,leader,leader_epoch 0,1,t,0,1,4 0,2,t,0,1,4 10,1,t,0,2,5 "
		lock     = "ts_ms,instance,event,lock 0,a,acquired,x "
		markers  = "start_ms,end_ms,op,key,value,server 0,1,write,k,1,a 2,3,write,k,2,a "
	)
	for _, test := range []struct {
		name    string
		files   []string
		promise verdicts.Level
		want    Answer
		shows   string // a part of the verdict's JSON
	}{
		{"words of SQL", []string{database + "30,1,r,SELECT,a,6"}, "", passes, ""},
		{"a stale SELECT", []string{database + "30,1,r,SELECT,a,5"}, "", fails, `"ordered-lag"`},
		{"two fields for values", []string{"start_ms,end_ms,verb,id,payload,data 0,1,POST,a,5, 2,3,POST,a,6, 4,5,GET,a,,5"}, "", fails, `"ordered-lag"`},
		{"the id of a request is no key", []string{"start_ms,end_ms,op,id,value 0,1,insert,r1,5 2,3,select,r2,5 4,5,select,r3,"}, "", fails, ""},
		{"writer and reader", []string{"start_ms,end_ms,op,id,amount 0,1,insert,a,5 2,3,insert,b,6", "start_ms,end_ms,op,id,amount 4,5,select,a,5"}, "", passes, ""},

		{"all consumed", []string{messages + "5,consume,c,t,0,0,a, 5,consume,c,t,0,1,b, 6,consume,c,t,0,2,c,"}, "", passes, ""},
		{"a lost message", []string{messages + "5,consume,c,t,0,0,a, 6,consume,c,t,0,2,c,"}, verdicts.AtLeastOnce, fails, "lost-write"},
		{"redelivery", []string{messages + "5,consume,c,t,0,0,a, 6,consume,c,t,0,1,b, 7,consume,c,t,0,1,b, 8,consume,c,t,0,2,c,"}, verdicts.AtLeastOnce, passes, ""},
		{"a rebalance", []string{messages + "5,consume,c,t,0,0,a, 6,consume,d,t,0,1,b, 7,consume,c,t,0,2,c,"}, "", passes, ""},
		{"retries and timeouts", []string{messages + "3,produce,p,t,,,d,false 4,produce,p,t,0,3,d,true 4,produce,p,t,0,-1,e,false " +
			"5,consume,c,t,0,0,a, 5,consume,c,t,0,1,b, 6,consume,c,t,0,2,c, 7,consume,c,t,0,3,d,"}, "", passes, ""},
		{"consumed before the acknowledgment is logged", []string{"ts_ms,op,topic,offset,value 1,receive,t,7,old 2,receive,t,8,a 3,publish,t,8,a"}, "", passes, ""},

		{"a send without its acknowledgment", []string{"ts_ms,op,topic,offset,value 1,send,t,,a 2,ack,t,0,a 3,send,t,,b 4,poll,t,0,a"}, "", passes, ""},

		{"no offset and no error", []string{"ts_ms,op,topic,offset,value,error 1,send,t,0,a, 2,send,t,,b, 3,send,t,1,c, 4,send,t,,d,timeout 5,poll,t,0,a, 6,poll,t,1,c,"}, "", passes, ""},
		{"acknowledgments without offsets", []string{"ts_ms,op,topic,offset,value 1,ack,t,,a 2,ack,t,,b 3,ack,t,,c 5,poll,t,0,a 6,poll,t,1,c"}, "", fails, "lost-write"},

		{"a failed poll", []string{"ts_ms,broker,leader,epoch,error 0,1,1,4, 0,2,1,4, 10,1,0,0,timeout 10,2,1,4,"}, "", passes, ""},
		{"a count of failed polls", []string{"ts_ms,broker,leader,epoch,failed_polls 0,1,1,4,0 10,1,2,5,1 10,2,3,5,1"}, "", fails, "dual-leader"},
		{"Raft's leader 0", []string{"ts_ms,node,leader,term 0,1,1,4 0,2,1,4 10,1,0,5 10,2,2,5 20,1,2,5"}, "", passes, ""},
		{"Kafka's broker 0", []string{polls + "11,2,t,0,0,5"}, "", fails, "dual-leader"},
		{"a re-created topic", []string{"ts_ms,broker,topic,topic_id,leader,epoch 0,1,t,A,1,4 0,2,t,A,1,4 10,1,t,B,2,0 10,2,t,B,2,0"}, "", passes, ""},
		{"a broker lags", []string{polls + "11,2,t,0,1,4 20,2,t,0,2,5"}, "", passes, `"leadership"`},
		{"two leaders in one epoch", []string{polls + "11,2,t,0,3,5"}, "", fails, "dual-leader"},
		{"a broker goes back", []string{polls + "20,1,t,0,1,4"}, "", fails, `"divergent"`},
		{"final polls", []string{`{"ts_ms":0,"node":"a","leader":"a","term":1} {"ts_ms":5,"node":"b","leader":"b","term":2} ` +
			`{"process":"nemesis","type":"info","f":"final-reads"} {"ts_ms":9,"node":"a","leader":"a","term":1}`}, "", fails, "stuck"},
		{"no leader for a moment", []string{polls + "11,2,t,0,-1,5 20,2,t,0,2,5"}, "", passes, ""},
		{"partitions are polled one by one", []string{polls + "10,1,t,1,1,4 10,2,t,1,2,5 10,2,t,0,1,4"}, "", passes, ""},

		{"one holder", []string{lock + "1000,a,released,x 1000,b,acquired,x 1500,b,heartbeat,x 2000,b,released,x"}, "", passes, ""},
		{"two holders", []string{lock + "1000,b,acquired,x 3000,a,released,x 4000,b,released,x"}, "", fails, ""},
		{"a file for each instance", []string{"ts_ms,event 0,became_leader 3000,lost_leadership", "ts_ms,event 1000,became_leader 4000,lost_leadership"}, "", fails, ""},
		{"polled roles", []string{"ts_ms,node,role 0,a,leader 0,b,follower 1000,a,leader 1000,b,follower 2000,b,leader 2500,a,follower 3000,b,leader"}, "", passes, ""},
		{"a file for each node", []string{"ts_ms,role 0,leader 1000,follower", "ts_ms,role 0,follower 2000,leader", "ts_ms,role 0,follower 2000,follower"}, "", passes, ""},
		{"roles under any name", []string{"ts_ms,server,zk_state 0,a,leader 0,b,follower 1000,a,follower 1001,b,leader 2000,a,follower 2001,b,leader"}, "", passes, ""},
		{"two primaries", []string{"ts_ms,host,pg 0,a,primary 0,b,replica 1000,a,primary 1001,b,primary 3000,a,primary 3001,b,primary 4000,a,replica"}, "", fails, ""},
		{"a leader is polled once", []string{"ts_ms,node,role 0,a,leader 0,b,follower 3000,b,leader 5000,b,leader 6000,a,follower 6000,b,leader"}, "", undecided, ""},
		{"a request waits", []string{lock + "1000,b,acquire,x 3000,a,released,x 3001,b,acquired,x 4000,b,released,x"}, "", passes, ""},
		{"a crash frees all locks", []string{lock + "10,a,acquired,y 20,a,crashed, 3000,b,acquired,x 4000,b,released,x"}, "", passes, ""},
		{"a flag beside the word", []string{"ts_ms,instance,event,value 0,a,is_leader,true 1000,b,is_leader,false 2000,a,is_leader,false 3000,b,is_leader,true"}, "", passes, ""},
		{"a handover within one tick", []string{lock + "1000,b,acquired,x 1000,a,released,x 2000,b,released,x"}, "", passes, ""},
		{"a holder may have died", []string{lock + "1000,b,acquired,x 2000,b,released,x"}, "", undecided, "had died"},
		{"it may have been restarted", []string{lock + "1000,b,acquired,x 2000,b,released,x 3000,a,acquired,x"}, "", undecided, "had died"},
		{"the same with two locks", []string{lock + "1000,b,acquired,x 2000,b,released,x 3000,c,acquired,y"}, "", undecided, "had died"},
		{"the same with polls", []string{"ts_ms,node,role 0,a,leader 0,b,follower 3000,b,leader 6000,b,follower 7000,a,leader"}, "", undecided, "had died"},
		{"two locks", []string{lock + "1000,b,acquired,y 3000,a,released,x 4000,b,released,y 5000,a,acquired,y"}, "", passes, ""},
		{"two holders of one of two locks", []string{lock + "1000,b,acquired,y 2000,b,acquired,x 3000,a,released,x"}, "", fails, ""},

		{"leaders among operations", []string{"start_ms,end_ms,op,value,server 0,0,leads,,a 1,2,update,1,a 3,4,update,2,a 5,6,select,1,b"}, "", fails, `"register"`},
		{"lag without a marker", []string{markers + "6,7,read,k,1,b"}, verdicts.OrderedLag, passes, ""},
		{"final reads", []string{markers + "4,,start-kill,,,a 5,,stop-kill,,,a 6,,final-reads,,, 7,8,read,k,1,b"}, verdicts.OrderedLag, fails, "stuck"},
		{"final reads without a time", []string{markers + ",,final_reads,,, 7,8,read,k,1,b"}, verdicts.OrderedLag, fails, "stuck"},
		{"a stale read before the final reads", []string{markers + "4,5,read,k,1,b ,,final-reads,,, 7,8,read,k,2,b"}, verdicts.OrderedLag, passes, ""},
		{"the manual's marker", []string{`{"op":"write","value":1,"start":0,"end":1} {"process":"nemesis","type":"info","f":"final-reads"} {"op":"read","value":null,"start":2,"end":3}`},
			verdicts.OrderedLag, fails, "stuck"},
	} {
		t.Run(test.name, func(t *testing.T) {
			var texts []string
			for _, file := range test.files {
				texts = append(texts, rows(file))
			}
			got := mustRead(t, convert.Options{}, texts...)
			o := got.CheckOptions(checker.Options{Promise: test.promise})
			judged, err := Checking(t.Context(), o)(Reading{History: got.History, Initial: o.Default})
			if err != nil || judged.Answer != test.want {
				t.Errorf("got %q and %v, want %q", judged.Answer, err, test.want)
			}
			verdict, err := checker.CheckWithLog(t.Context(), got.History, nil, o)
			text, _ := json.Marshal(verdict)
			if err != nil || !strings.Contains(string(text), test.shows) {
				t.Errorf("want %s in %s, error %v", test.shows, text, err)
			}
		})
	}
}

func TestLogsThatCannotDecide(t *testing.T) {
	for text, want := range map[string]string{
		"ts_ms,instance,event,lock,lease 0,a,acquired,x,71 1000,b,acquired,x,72 3000,a,released,x,71 4000,b,released,x,72": "which unit lease has",
		"ts_ms,op,topic,offset,value 1,send,t,,a 2,send,t,,b 3,send,t,,c 5,poll,t,0,a 6,poll,t,1,c":                        "no-offset=ok",
	} {
		got, err := read(convert.Options{}, rows(text))
		if err == nil {
			o := got.CheckOptions(checker.Options{})
			judge := Checking(t.Context(), o)
			first, _ := judge(Reading{History: got.History, Initial: o.Default})
			_, err = got.Confirm(first, judge)
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}

func TestAssumptionsAboutLogsOfScripts(t *testing.T) {
	const sends = "ts_ms,op,client,group,topic,offset,value 1,send,p,,t,0,a 2,send,p,,t,1,b "
	for text, want := range map[string]string{
		sends + "5,poll,c,,t,0,a 6,poll,d,,t,0,a":                           "went to several consumers",
		sends + "5,poll,c,g,t,0,a 6,poll,d,h,t,1,b":                         "--offset-reset earliest",
		"ts_ms,instance,event,lock 0,a,acquired,x 1,b,acquired,y 2,b,work,": "only under its lock",
	} {
		if notes := strings.Join(mustRead(t, convert.Options{}, rows(text)).Notes, "\n"); !strings.Contains(notes, want) {
			t.Errorf("%s: want %s in %s", text, want, notes)
		}
	}
}

func TestReadsThatBeginLateInALongLog(t *testing.T) {
	const rowsOfEach = 3000
	text := "start,end,query,id,data\n"
	for _, verb := range []string{"INSERT", "SELECT"} {
		for i := range rowsOfEach {
			text += fmt.Sprintf("%d,%[1]d,%s,r%d,%[3]d\n", len(text), verb, i)
		}
	}
	if h := mustRead(t, convert.Options{}, text).History; len(h.Keys) != rowsOfEach {
		t.Errorf("got %d keys", len(h.Keys))
	}
}

func TestAdviceOnLogsOfScripts(t *testing.T) {
	for text, want := range map[string]string{
		"ts,broker,partition,leader 0,1,0,1 1,2,0,1":                        "record the epoch",
		"city,rain Oslo,3 Rome,1":                                           "candidates: city, rain",
		"ts,instance,event 0,a,elected 1,a,resigned":                        "--merge",
		"ts,event,topic,offset,value 0,consume,t,0,a":                       "only consumed",
		"start,end,query,sku,qty,tag 0,1,bump,a,1,x 2,3,peek,a,1,y":         "--function bump=FUNCTION",
		"start,end,op,sku,qty 0,1,update,a,1 2,3,update,b,2 4,5,select,a,9": "--field value=NAME",
	} {
		if _, err := read(convert.Options{}, rows(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}
