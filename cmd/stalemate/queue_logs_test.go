package main

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// The defects that a simulated queue may have.
const (
	noDefect = iota
	losesMessage
	deliversTwice
	inventsMessage
	defectCount
)

// simulateJobQueue returns the log of a queue with one defect, in words and a format that depend on the seed.
func simulateJobQueue(random *rand.Rand, defect int) string {
	pick := func(words ...string) string { return words[random.IntN(len(words))] }
	format := pick(`{"ts_ms":%d,"event":%q,"ID":%q,"worker":%q}`, `ts_ms=%d level=INFO msg=%q ID=%s worker=%s`, `%d,%s,%s,%s`)
	id := pick("job_id", "message_id", "id", "task", "order_id")
	sendWord := pick("enqueued", "job enqueued", "publish", "message_sent", "submitted", "push")
	receiveWords := strings.Split(pick("dequeued", "job processed", "consume", "start,done", "received,acked", "acked", "picked up,email sent", "task.started,task.completed"), ",")
	logsConfirmations := receiveWords[0] != "acked" && random.IntN(3) == 0
	var log strings.Builder
	if strings.HasPrefix(format, "%d,") {
		log.WriteString("ts_ms,event," + id + ",worker\n")
	}
	now := 0
	add := func(word, job, worker string) {
		now += 1 + random.IntN(9)
		fmt.Fprintf(&log, strings.Replace(format, "ID", id, 1)+"\n", now, word, job, worker)
	}
	deliver := func(job string) {
		worker := pick("w1", "w2", "w3")
		for _, word := range receiveWords {
			add(word, job, worker)
		}
	}
	jobs := 6 + random.IntN(10)
	victim := fmt.Sprint("j-", random.IntN(jobs))
	var waiting []string
	for sent := 0; sent < jobs || len(waiting) > 0; {
		if sent < jobs && (len(waiting) == 0 || random.IntN(2) == 0) {
			waiting = append(waiting, fmt.Sprint("j-", sent))
			if random.IntN(8) == 0 {
				add(sendWord+" failed", waiting[len(waiting)-1], "p1")
			}
			add(sendWord, waiting[len(waiting)-1], "p1")
			if logsConfirmations {
				add("confirmed", waiting[len(waiting)-1], "p1")
			}
			sent++
			continue
		}
		at := random.IntN(len(waiting))
		job := waiting[at]
		waiting = append(waiting[:at], waiting[at+1:]...)
		switch {
		case job != victim || defect == noDefect:
			deliver(job)
		case defect == deliversTwice:
			deliver(job)
			deliver(job)
		case defect == inventsMessage:
			deliver(job)
			deliver("j-99")
		}
	}
	return log.String()
}

// flagsForOtherWords returns the flags that a user would choose for the words which are no standard ones.
func flagsForOtherWords(text string) (flags []string) {
	for word, function := range map[string]string{"job enqueued failed": "send", "message_sent failed": "send", "email sent": "none"} {
		if strings.Contains(text, word) {
			flags = append(flags, "--function", word+"="+function)
		}
	}
	return flags
}

func TestLogsOfJobQueuesGetTheRightAnswer(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	wanted := map[string][defectCount]int{
		"":                        {exitHolds, exitUndecided, exitViolated, exitViolated},
		"--word undelivered=fail": {exitHolds, exitViolated, exitViolated, exitViolated},
		"--require at-least-once": {exitHolds, exitUndecided, exitHolds, exitViolated},
	}
	for seed := range uint64(40 + scale.Count(t, 2000)) {
		defect := int(seed % defectCount)
		text := simulateJobQueue(rand.New(rand.NewPCG(seed, 148)), defect)
		words := flagsForOtherWords(text)
		for flags, codes := range wanted {
			if out, code := stalemate(t, text, append(strings.Fields("check - "+flags), words...)...); code != codes[defect] {
				t.Fatalf("seed %d, %s: expected exit code %d, found %d:\n%s%s", seed, flags, codes[defect], code, text, out)
			}
		}
		// Neither a conversion nor a saved mapping changes the answer.
		converted := filepath.Join(t.TempDir(), "history.jsonl")
		mapping := filepath.Join(t.TempDir(), "mapping.yaml")
		stalemate(t, text, append([]string{"convert", "-", "-o", converted}, words...)...)
		stalemate(t, text, append([]string{"check", "-", "--save-mapping", mapping}, words...)...)
		for _, args := range [][]string{{"check", converted}, {"check", "-", "--mapping", mapping}} {
			if out, code := stalemate(t, text, args...); code != wanted[""][defect] {
				t.Fatalf("seed %d, %s: exit code %d:\n%s%s", seed, args, code, text, out)
			}
		}
	}
}

func TestMessagesAreIdentifiedAcrossPartitionsAndRuns(t *testing.T) {
	t.Parallel()
	const send, receive = "producer_send_success", "record_data"
	for _, test := range []struct {
		name, rows, flags string // each row has the word, the partition, the offset and the value
		code              int
	}{
		{"two partitions", "produce,0,0,a produce,1,0,b produce,0,1,b consume,0,0,a consume,1,0,b consume,0,1,b", "", exitViolated},
		{"two partitions", "produce,0,0,a produce,1,0,b produce,0,1,b consume,0,0,a consume,1,0,b consume,0,1,b", "--require at-least-once", exitHolds},
		{"counters in each", "produce,0,0,1 produce,1,0,1 produce,0,1,2 consume,0,0,1 consume,1,0,1 consume,0,1,2", "", exitHolds},
		{"sent twice", "produce,0,0,a produce,0,1,a consume,0,0,a consume,0,1,a", "", exitUsage},
		{"two runs", "startup_complete,,, S,0,0,0 S,0,1,1 startup_complete,,, S,0,2,0 R,0,0,0 R,0,1,1 R,0,2,0", "", exitHolds},
		{"two runs, lost", "startup_complete,,, S,0,0,0 startup_complete,,, S,0,1,0 S,0,2,1 R,0,0,0 R,0,2,1", "", exitViolated},
		{"two runs, copy", "startup_complete,,, S,0,0,0 startup_complete,,, S,0,1,0 R,0,0,0 R,0,1,0 R,0,2,0", "", exitViolated},
		{"older run", "startup_complete,,, S,0,2,0 R,0,0,0 R,0,1,1 R,0,2,0", "", exitHolds},
		{"older run or retry", "startup_complete,,, S,0,1,0 R,0,0,0 R,0,1,0", "", exitUsage},
		{"older run or retry", "startup_complete,,, S,0,1,0 R,0,0,0 R,0,1,0", "--function earlier-run=none", exitHolds},
		{"older run or retry", "startup_complete,,, S,0,1,0 R,0,0,0 R,0,1,0", "--function earlier-run=poll", exitViolated},
	} {
		text := "ts_ms,event,partition,offset,value\n"
		for i, row := range strings.Fields(strings.NewReplacer("S,", send+",", "R,", receive+",").Replace(test.rows)) {
			text += fmt.Sprintf("%d,%s\n", 10*i, row)
		}
		if out, code := stalemate(t, text, strings.Fields("check - "+test.flags)...); code != test.code {
			t.Errorf("%s %s: expected exit code %d, found %d:\n%s%s", test.name, test.flags, test.code, code, text, out)
		}
	}
}
