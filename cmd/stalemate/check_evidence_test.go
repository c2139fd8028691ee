package main

import (
	"strings"
	"testing"
)

func TestAResultUsesOnlyWordsThatFitItsLog(t *testing.T) {
	for name, c := range map[string]struct {
		log, flags string
		code       int
		says       string
		avoids     []string
	}{
		"answers with roles, of which one names no server": {
			log: `{"client":1,"op":"write","key":"k","value":1,"start_ms":10,"end_ms":14,"server":"a","role":"leader"}
{"client":1,"op":"write","key":"k","value":2,"start_ms":30,"end_ms":34,"server":"b","role":"leader"}
{"client":2,"op":"read","key":"k","value":1,"start_ms":50,"end_ms":54}`,
			flags: "--require none --fail-on stale-leader", code: exitUndecided,
			says: "give each operation the field node; also give each answer its role", avoids: []string{"resigns", "earliest"},
		},
		"an element that still waits in a queue": {
			log: `{"client":1,"op":"enqueue","value":1,"start_ms":10,"end_ms":14,"server":"a","role":"leader","term":1}
{"client":1,"op":"enqueue","value":2,"start_ms":20,"end_ms":24,"server":"a","role":"leader","term":1}
{"client":2,"op":"dequeue","value":1,"start_ms":30,"end_ms":34,"server":"a","role":"leader","term":1}
{"client":1,"op":"enqueue","value":3,"start_ms":3000,"end_ms":3004,"server":"b","role":"leader","term":2}
{"client":2,"op":"dequeue","value":1,"start_ms":3100,"end_ms":3104,"server":"b","role":"leader","term":2}
{"client":2,"op":"dequeue","value":2,"start_ms":3200,"end_ms":3204,"server":"b","role":"leader","term":2}`,
			code: exitViolated, says: "dequeued more often than enqueued", avoids: []string{"to be lost"},
		},
		"polls of who leads": {
			log: `{"ts_ms":1000,"node":"db3","leader":"db1","term":1}
{"ts_ms":2000,"node":"db3","leader":"db2","term":2}
{"ts_ms":3000,"node":"db3","leader":"db1","term":1}`,
			code: exitViolated, says: "FAIL: db3 went back from epoch 2 to epoch 1", avoids: []string{"broker", "was sent", "acknowledged"},
		},
		"messages": {
			log: `{"ts_ms":1,"event":"produce","client":"p","topic":"t","partition":0,"offset":0,"value":"m0"}
{"ts_ms":2,"event":"produce","client":"p","topic":"t","partition":0,"offset":1,"value":"m1"}
{"ts_ms":3,"event":"consume","client":"c","topic":"t","partition":0,"offset":1,"value":"m1"}`,
			flags: "--offset-reset earliest", code: exitViolated, says: "verdict required and broken: exactly-once", avoids: []string{"one order", "majority"},
		},
	} {
		out, code := stalemate(t, c.log+"\n", strings.Fields("check - "+c.flags)...)
		if code != c.code || !strings.Contains(inOneLine(out), c.says) {
			t.Errorf("%s: exit code %d, want %d and %q in\n%s", name, code, c.code, c.says, out)
		}
		for _, phrase := range c.avoids {
			if strings.Contains(inOneLine(out), phrase) {
				t.Errorf("%s: found %q in\n%s", name, phrase, out)
			}
		}
	}
}
