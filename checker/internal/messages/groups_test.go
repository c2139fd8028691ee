package messages_test

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

func TestEachConsumerGroupGetsAMessageOnce(t *testing.T) {
	const (
		send    = "0: send [[:send :t :m]] -> [[:send :t [0 :m]]]; "
		poll    = " poll [[:poll]] -> [[:poll {:t [[0 :m]]}]] "
		enqueue = "0: enqueue :m; "

		holds, violated, undecided = checker.Holds, checker.Violated, checker.Undecided
	)
	for _, c := range []struct {
		rule                    string
		atMostOnce, atLeastOnce checker.Answer
		story                   string
	}{
		{"two members get it", violated, holds, send + "1:" + poll + "group=g; 2:" + poll + "group=g"},
		{"under another name of the field", violated, holds, send + "1:" + poll + "consumerGroup=7; 2:" + poll + `group_id="7"`},
		{"two groups get it", holds, holds, send + "1:" + poll + "group=g; 2:" + poll + "group=h"},
		{"consumers without a group get it", holds, holds, send + "1:" + poll + "; 2:" + poll},
		{"a rebalance gives it to one member again", violated, holds, send + "1: subscribe [:t] group=g; 1:" + poll + "; 1:" + poll},
		{"the first transaction was aborted", holds, holds, send + "1: txn [[:poll]] -> [[:poll {:t [[0 :m]]}]] fail group=g; 2:" + poll + "group=g"},
		{"a member asks for it again", holds, holds, send + "1:" + poll + "group=g; 1: assign [:t] seek-to-beginning?=true; 1:" + poll},

		{"a queue gives it to two members", violated, holds, enqueue + "1: dequeue :m group=g; 2: dequeue :m group=g"},
		{"a queue gives it to two groups", holds, holds, enqueue + "1: dequeue :m group=g; 2: dequeue :m group=h"},
		{"a queue withholds it from one group", holds, violated, enqueue + "1: dequeue :m group=g; 2: dequeue nil group=h"},
		{"a group has not come to it", holds, undecided, enqueue + "0: enqueue :n; 1: drain [:m :n] group=g; 2: dequeue :m group=h"},
		{"a group on the enqueue is one of messages", holds, holds, "0: enqueue :m group=g; 0: enqueue :n group=h; 1: dequeue :m group=g; 2: drain [:n] group=h"},
	} {
		h := script.History(t, script.Untimed, c.story)
		o := checker.Options{Model: checker.Log}
		if strings.Contains(c.story, "enqueue") {
			o.Model = checker.MessageQueue
		}
		v, err := checker.Check(t.Context(), h, o)
		if err != nil {
			t.Fatalf("%s: %v", c.rule, err)
		}
		if v.Levels[checker.AtMostOnce] != c.atMostOnce || v.Levels[checker.AtLeastOnce] != c.atLeastOnce {
			t.Errorf("%s: got %v", c.rule, v.Levels)
		}
		if c.atMostOnce == violated && !strings.Contains(v.Anomalies[0].Text, "consumer group") {
			t.Errorf("%s: the anomaly names no group: %s", c.rule, v.Anomalies[0].Text)
		}
		requireConfirmed(t, h, v)
	}
}
