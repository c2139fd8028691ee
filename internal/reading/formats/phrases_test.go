package formats

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
)

// A logWithQuestion is a log that needs the user once.
type logWithQuestion struct {
	name, text string
	// flags are printed by the question, and answer has them as a mapping file.
	flags, answer string
	want          Answer
}

func expectOneQuestion(t *testing.T, logs []logWithQuestion) {
	t.Helper()
	for _, log := range logs {
		got, err := answerAsCommand(t, convert.Options{}, 0, log.text)
		if got != asksUser || !strings.Contains(err.Error(), log.flags) {
			t.Errorf("%s: got %s (%v), want a question with %s", log.name, got, err, log.flags)
		}
		m, err := mapping.ParseMapping([]byte(log.answer))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := answerAsCommand(t, convert.Options{Settings: plan.Settings{Mapping: m}}, 0, log.text); got != log.want {
			t.Errorf("%s: got %s (%v) after the answer, want %s", log.name, got, err, log.want)
		}
	}
}

func TestOnlyTheVerbOfAPhraseIsUnderstood(t *testing.T) {
	expectOneQuestion(t, []logWithQuestion{
		{
			name: "the verb is not the first word, and a write that failed has no effect",
			text: `msg="cache set" key=k value=1 start_ms=0 end_ms=1
msg="cache set failed" key=k value=2 start_ms=2 end_ms=3
msg="cache get" key=k value=1 start_ms=4 end_ms=5
`,
			flags:  "--function 'cache get=read,cache set=write,cache set failed=write'",
			answer: "function: {cache get: read, cache set: write, cache set failed: write}",
			want:   passes,
		},
		{
			name: "each request has two lines",
			text: `ts_ms=0 msg="client ready" peers=3
ts_ms=1 msg="put start" client=a key=k value=1
ts_ms=2 msg="get start" client=b key=k
ts_ms=3 msg="put done" client=a key=k
ts_ms=4 msg="get done" client=b key=k value=1
`,
			flags:  "--field f=msg,type=msg --word 'get done=return,get start=call,put done=return,put start=call'",
			answer: "{field: {f: msg, type: msg}, word: {get done: return, get start: call, put done: return, put start: call}}",
			want:   passes,
		},
		{
			name:   "two words of a function take turns",
			text:   rows("ts_ms,client,op,value 0,a,put,1 1,b,get, 2,a,wrote,1 3,b,read,1 4,b,get, 5,b,read,1"),
			flags:  "--word get=call,put=call,read=return,wrote=return",
			answer: "{field: {f: op, type: op}, word: {get: call, put: call, read: return, wrote: return}}",
			want:   passes,
		},
		{
			name:   "one word for a read never has a result",
			text:   rows("op,value,start_ms,end_ms put,1,0,1 lookup,,2,2 get,1,2,3"),
			flags:  "--function lookup=none",
			answer: "function: {lookup: none}",
			want:   passes,
		},
		{
			name: "a rare phrase says that nothing happened",
			text: `msg="put fine" key=k value=1 start_ms=0 end_ms=1
msg="put fine" key=k value=2 start_ms=2 end_ms=3
msg="put declined" key=k value=3 start_ms=4 end_ms=5
msg="get" key=k value=2 start_ms=6 end_ms=7
`,
			flags:  "--function 'put declined=none'",
			answer: "function: {put declined: none}",
			want:   passes,
		},
		{
			name: "each subscriber has its own phrase",
			text: `ts_ms=0 msg="published" value=m0
ts_ms=1 msg="received by mail" value=m0
ts_ms=2 msg="published" value=m1
ts_ms=3 msg="received by search" value=m0
ts_ms=4 msg="received by search" value=m1
ts_ms=5 msg="received by mail" value=m1
`,
			flags:  "--field f=msg,group=msg",
			answer: "field: {f: msg, group: msg}",
			want:   passes,
		},
		{
			name: "a producer reports a delivery that timed out, without its topic",
			text: `ts_ms=0 msg="produced order" value=m0 topic=t offset=0
ts_ms=1 msg="delivery timed out" value=m1
ts_ms=2 msg="consumed order" value=m0 topic=t offset=0
ts_ms=3 msg="consumed order" value=m1 topic=t offset=1
`,
			flags:  "--function 'delivery timed out=send'",
			answer: "function: {delivery timed out: send}",
			want:   passes,
		},
	})
}

func TestTheFirstScreenHasAllThatALogNeeds(t *testing.T) {
	const templates = `t_ms=1 tpl="Added {N} to {W}" amount=5 wallet=a took_ms=1
t_ms=3 tpl="Total of {W} is {B}" sum=5 wallet=a took_ms=1
t_ms=5 tpl="Added {N} to {W}" amount=2 wallet=b took_ms=1
t_ms=7 tpl="Total of {W} is {B}" sum=2 wallet=b took_ms=1
`
	const ofTemplates = `{field: {f: tpl, output: sum, key: wallet, return: t_ms}, function: {"Added {N} to {W}": increment, "Total of {W} is {B}": read}}`
	expectOneQuestion(t, []logWithQuestion{
		{
			name: "an id pairs the lines, and a response has no function",
			text: `ts_ms=0 msg="going out" rid=x action=put value=1
ts_ms=1 msg="going out" rid=y action=get
ts_ms=2 msg="came back" rid=x
ts_ms=3 msg="came back" rid=y value=1
ts_ms=4 msg="going out" rid=z action=put value=2
ts_ms=5 msg="it timed out" rid=z
`,
			flags:  "--field id=rid,type=msg --word 'came back=return,going out=call,it timed out=unknown'",
			answer: "{field: {id: rid, type: msg}, word: {came back: return, going out: call, it timed out: unknown}}",
			want:   passes,
		},
		{
			name:   "an unknown word stands beside a missing role",
			text:   rows("msg,zork,start_ms,end_ms put,1,0,1 put,2,2,3 hit,1,4,5"),
			flags:  "--function hit=FUNCTION",
			answer: "{field: {value: zork}, function: {hit: read}}",
			want:   fails,
		},
		{
			name:   "a field with one known word has the function",
			text:   rows("msg,rpc,value,start_ms,end_ms done,Put,1,0,1 done,Put,2,2,3 done,Range,1,4,5"),
			flags:  "--function Range=FUNCTION",
			answer: "{field: {f: rpc}, function: {Range: read}}",
			want:   fails,
		},
		{
			name:   "a message is received again, but deleted once",
			text:   rows("ts_ms,event,value 0,sent,a 1,received,a 2,received,a 3,purged,a 4,sent,b 5,received,b 6,purged,b"),
			flags:  "--function purged=poll,received=none",
			answer: "function: {purged: poll, received: none}",
			want:   passes,
		},
		{
			name:   "some lines of an election name the leader",
			text:   rows("ts_s,node,msg,leader,term 1,a,crowned,,1 2,b,obeys,a,1 3,a,retired,,1 4,b,crowned,,2"),
			flags:  "--function crowned=FUNCTION",
			answer: "function: {crowned: leads, obeys: follows, retired: resigns}",
			want:   passes,
		},
		{
			name:   "a reply has the outcome of a write and the result of a read",
			text:   rows("op,zork,sent,reply,start_ms,end_ms put,p,a,OK,0,1 put,q,b,OK,2,3 put,r,b,OK,4,5 get,s,,a,6,7"),
			flags:  "--field output=reply,value=sent",
			answer: "field: {output: reply, value: sent}",
			want:   fails,
		},
		{
			name:   "the line of an empty queue has a word for a failure",
			text:   rows("ts_ms,event,value,queue 0,sent,a,q 1,received,a,q 2,sent,b,q 9,idle_shutting_down,,q"),
			flags:  "--function idle_shutting_down=drain",
			answer: "function: {idle_shutting_down: drain}",
			want:   fails,
		},
		{
			name:   "a word for the leader names no node",
			text:   rows("ts_s,node,leader,epoch 1,a,a,1 2,b,a,1 3,a,vacant,2 4,b,b,2 5,a,b,2"),
			flags:  "--word vacant=absent",
			answer: "word: {vacant: absent}",
			want:   passes,
		},
		{
			name:   "a duration that only rises is the time",
			text:   rows("elapsed,event,value 0.1,sent,a 0.25,received,a 0.3,sent,b 1.5,received,b"),
			flags:  "--field time=elapsed",
			answer: "field: {time: elapsed}",
			want:   passes,
		},
		{
			name:   "a flag of reads is no result",
			text:   rows("op,value,hit,start_ms,end_ms get,0,false,0,1 zork,a,,2,3 put,b,,4,5 get,b,true,6,7"),
			flags:  "--field found=hit",
			answer: "{field: {found: hit}, function: {zork: write}}",
			want:   passes,
		},
		{name: "the phrases of an unknown field", text: templates, flags: "--function 'Added {N} to {W}=FUNCTION'", answer: ofTemplates, want: passes},
		{name: "the side of a time beside unknown phrases", text: templates, flags: "--field return=t_ms", answer: ofTemplates, want: passes},
		{name: "the fields beside unknown phrases", text: templates, flags: "no role: amount, wallet, sum.", answer: ofTemplates, want: passes},
		{
			name:   "polls have no function",
			text:   rows("ts_s,asked,named,epoch 1,a,a,1 2,b,a,1 3,a,b,2 4,b,a,2"),
			flags:  "--field leader=LEADER,node=NODE",
			answer: "field: {leader: named}",
			want:   fails,
		},
		{
			name:   "unknown lines remove some findings of a failure",
			text:   rows("ts_s,instance,event,token,ttl 1,a,acquired,5,9s 2,a,zork,, 3,b,acquired,6,9s 4,b,zork,, 5,a,acquired,4,9s 6,a,zork,,"),
			flags:  "FAIL WITH FEWER FINDINGS if it gives up the lock or the lead",
			answer: "function: {zork: released}",
			want:   fails,
		},
	})
}

func TestOrdinaryLogsNeedNoQuestion(t *testing.T) {
	const twoLocks = "ts_s,instance,event,lock 1,a,acquired,x 2,a,acquired,y 3,a,released,y 4,b,acquired,y 5,a,works, 6,a,released,x 7,b,released,y"
	const granted = `[2026-03-02T10:00:0%d+00:00] app.INFO: Lock %s {"lock":"x","owner":"%s"} []` + "\n"
	for name, log := range map[string]struct {
		text string
		want Answer
	}{
		"work is done under the lock that is still held": {rows(twoLocks), passes},
		"work is done without any lock":                  {rows(strings.Replace(twoLocks, "2,a,acquired,y", "1.5,a,released,x 2,a,acquired,y", 1)), fails},
		"a fetch is a delivery, unless it finds nothing": {
			rows("ts_ms,op,value,status 1,publish,a,ok 2,fetch,a,ok 3,fetch,-,empty 4,fetch,-,empty 5,publish,b,ok 6,fetch,b,ok"), passes,
		},
		"a dash or a standard word is no leader": {rows("ts_s,node,leader,epoch 1,a,a,1 2,b,a,1 3,a,-,2 3.5,a,unknown,2 4,b,b,2 5,a,b,2"), passes},
		"a flag of reads cannot excuse all writes": {
			rows("op,value,hit,start_ms,end_ms put,1,,0,1 put,2,,2,3 put,3,,4,5 put,4,,6,7 put,5,,8,9 get,5,true,10,11 put,6,,12,13 get,5,true,14,15"), fails,
		},
		"a remark begins like a request": {
			"time=0 msg=\"store pool ready\"\n" + "time=5 msg=done op=put key=k value=1 took_ms=1 level=info\n" + "time=9 msg=done op=get key=k value=1 took_ms=1 level=info\n", passes,
		},
		"offsets in quotes show a skipped message": {
			rows(`{"ts_ms":0,"event":"produce","offset":"0","value":"a"} {"ts_ms":1,"event":"produce","offset":"1","value":"b"}` +
				` {"ts_ms":2,"event":"produce","offset":"2","value":"c"} {"ts_ms":3,"event":"consume","offset":"0","value":"a"}` +
				` {"ts_ms":4,"event":"consume","offset":"2","value":"c"}`), fails,
		},
		"a version in quotes has two values": {
			rows(`{"op":"put","value":1,"version":"1","start_ms":0,"end_ms":1} {"op":"put","value":2,"version":"2","start_ms":2,"end_ms":3}` +
				` {"op":"put","value":3,"version":"2","start_ms":4,"end_ms":5} {"op":"get","value":3,"version":"2","start_ms":6,"end_ms":7}`), fails,
		},
		"a logger adds more after the object": {
			fmt.Sprintf(granted, 1, "granted", "a") + fmt.Sprintf(granted, 2, "granted", "b") + fmt.Sprintf(granted, 4, "released", "a"), fails,
		},
	} {
		if got, err := answerAsCommand(t, convert.Options{}, 0, log.text); got != log.want {
			t.Errorf("%s: got %s (%v), want %s", name, got, err, log.want)
		}
	}
}

func TestAPhraseThatNamesAKeyIsNoRemark(t *testing.T) {
	const log = `msg=put key=cart value=new start_ms=0 end_ms=1
msg=get key=cart value=new start_ms=2 end_ms=3
msg="get cart old" start_ms=4
`
	if got, err := answerAsCommand(t, convert.Options{}, 0, log); got == passes {
		t.Errorf("got %s (%v), although the last line may be a stale read", got, err)
	}
}

func TestAnUnusedFieldThatChangesTheAnswerIsAskedAbout(t *testing.T) {
	expectOneQuestion(t, []logWithQuestion{
		{
			name:   "one read of a short history returns the value of another key",
			text:   rows("client,op,user,value,start_ms,end_ms 1,put,a,10,0,5 1,get,a,10,6,8 2,put,b,20,10,15 1,get,a,20,20,25 2,get,b,20,30,35"),
			flags:  "--field key=user",
			answer: "field: {key: user}",
			want:   fails,
		},
		{
			name:   "a damaged payload",
			text:   rows("ts_ms,event,offset,value,payload 0,produce,0,m0,a 1,consume,0,m0,a 2,produce,1,m1,b 3,consume,1,m1,x"),
			flags:  "--field value=payload",
			answer: "field: {value: payload}",
			want:   fails,
		},
		{
			name: "a status within a response",
			text: rows(`{"op":"put","value":1,"response":{"zq":"success"},"start_ms":0,"end_ms":1}` +
				` {"op":"put","value":2,"response":{"zq":"timeout"},"start_ms":2,"end_ms":3}` +
				` {"op":"get","response":{"zq":"success","value":1},"start_ms":4,"end_ms":5}`),
			flags:  "--field outcome=response.zq",
			answer: "field: {outcome: response.zq}",
			want:   passes,
		},
	})
}

func TestABankMayHaveAuditsWithoutAClientAndAFieldForEachAccount(t *testing.T) {
	const before = "op,client,from,to,amount,bal_a,bal_b,start_ms,end_ms audit,,,,,5,5,0,1 transfer,1,a,b,2,,,2,3 transfer,1,b,a,1,,,4,5 "
	for audit, want := range map[string]Answer{"audit,,,,,4,6,6,7": passes, "audit,,,,,4,5,6,7": fails} {
		if got, err := answerAsCommand(t, convert.Options{}, 0, rows(before+audit)); got != want {
			t.Errorf("%s: got %s (%v), want %s", audit, got, err, want)
		}
	}
}
