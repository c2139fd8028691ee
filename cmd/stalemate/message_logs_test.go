package main

import (
	"strings"
	"testing"
)

func TestTimesAndClientsInLogsOfMessages(t *testing.T) {
	t.Parallel()
	const (
		spans   = "start_ms,end_ms,client,op,value "
		offsets = "ts_ms,event,client,group,topic,offset,value 10,produce,p1,,t,0,a "
		sent    = offsets + "11,produce,p1,,t,1,b 12,produce,p1,,t,2,c "
		polled  = "30,consume,c,g,t,0,a 31,consume,c,g,t,1,b 32,consume,c,g,t,2,c "
		jobs    = "ts_ms,event,worker,job_id 1,enqueued,p,a 2,enqueued,p,b 3,enqueued,p,c 4,received,w,a 5,received,w,b 6,received,w,c "
	)
	for _, test := range []struct {
		name, rows, flags string
		code              int
		says              string
	}{
		{"enqueues overlap", spans + "1,20,0,ENQ,a 3,4,2,ENQ,b 5,6,1,DEQ,b", "--model queue", exitHolds, ""},
		{"dequeued too early", spans + "1,2,1,DEQ,a 5,6,0,ENQ,a 11,12,0,ENQ,b", "--model queue", exitViolated, ""},
		{"received too early", spans + "1,2,1,receive,a 5,6,0,send,a", "", exitViolated, ""},
		{"a queue seems empty", spans + "1,2,0,send,a 3,4,1,receive, 5,6,1,receive,a", "--model queue", exitViolated, ""},
		{"two producers race", offsets + "20,produce,p2,,t,2,c 21,produce,p1,,t,1,b " + polled, "", exitHolds, ""},
		{"one producer is reordered", offsets + "20,produce,p1,,t,2,c 21,produce,p1,,t,1,b " + polled, "", exitViolated, ""},
		{"a delivery lacks its consumer", sent + polled + "33,consume,,,t,1,b", "", exitUsage, "expected the consumer in the field client"},
		{"a consumer skips", sent + "30,consume,c,g,t,0,a 32,consume,c,g,t,2,c", "", exitViolated, "whether a consumer skipped it"},
		{"a group skips", sent + polled + "40,consume,d,h,t,0,a 42,consume,d,h,t,2,c", "", exitViolated, "consumer group h skipped message b"},
		{"a later stage is repeated", jobs + "7,done,w,a 8,done,w,b 9,done,w,c 10,done,w,c", "", exitUsage, "done=poll"},
		{"a rare word may be a second delivery", jobs + "7,consumed,w,a", "", exitUsage, "consumed=none"},
		{"a second delivery", jobs + "7,redelivered,w,a", "", exitViolated, ""},
	} {
		text := strings.Join(strings.Fields(test.rows), "\n") + "\n"
		out, code := stalemate(t, text, strings.Fields("check - "+test.flags)...)
		if code != test.code || !strings.Contains(strings.Join(strings.Fields(out), " "), test.says) || strings.Contains(out, "majority") {
			t.Errorf("%s: expected exit code %d and %q, found %d:\n%s%s", test.name, test.code, test.says, code, text, out)
		}
	}
}

func TestALineOfKafkasClientDoesNotMakeALogOneOfABroker(t *testing.T) {
	t.Parallel()
	const log = `{"ts_ms":0,"message":"Kafka version: 3.7.0","logger_name":"org.apache.kafka.common.utils.AppInfoParser","level":"INFO"}
{"ts_ms":1,"message":"Record sent","level":"INFO","topic":"t","offset":0,"value":"m0"}
{"ts_ms":2,"message":"Record consumed","level":"INFO","topic":"t","offset":0,"value":"m0"}
`
	const functions = "Record consumed=poll,Record sent=send"
	if out, code := stalemate(t, log, "check", "-"); code != exitUsage || !strings.Contains(out, functions) {
		t.Errorf("exit code %d without flags:\n%s", code, out)
	}
	if out, code := stalemate(t, log, "check", "-", "--function", functions); code != exitHolds {
		t.Errorf("exit code %d with the proposed flag:\n%s", code, out)
	}
}
