package messages_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// logFaults are what can go wrong in a simulated log, with the level that it breaks.
var logFaults = map[string]checker.Level{
	"nothing":                "",
	"a message is lost":      checker.AtLeastOnce,
	"a client is passed by":  checker.AtLeastOnce,
	"a message comes twice":  checker.AtMostOnce,
	"a client is set back":   checker.AtMostOnce,
	"a failed send is kept":  checker.ExactlyOnce,
	"two orders of messages": checker.OrderedLag,
}

// simulateLog records a log that works but for one fault. Two clients send, two poll everything
// to the end, over two paths in turn. Each offset is withheld with a probability, from who sent
// and from who polled.
func simulateLog(t *testing.T, seed uint64, fault string, withheld float64) *histories.History {
	t.Helper()
	r, hide := rand.New(rand.NewPCG(seed, 1)), rand.New(rand.NewPCG(seed, 2))
	offset := func(n int) string {
		if hide.Float64() < withheld {
			return "nil"
		}
		return fmt.Sprint(n)
	}
	type stored struct{ offset, value int }
	var log []stored
	var text strings.Builder
	event := func(client int, kind, f, value string) {
		fmt.Fprintf(&text, "{:process %d, :type :%s, :f :%s, :value %s, :path \"p%d\"}\n", client, kind, f, value, text.Len()%2)
	}
	const messages = 8
	odd, next := 1+r.IntN(messages-2), 0
	for value := range messages {
		client := value % 2
		event(client, "invoke", "send", fmt.Sprintf("[[:send :k %d]]", value))
		next += 1 + r.IntN(2)
		outcome := "ok"
		switch {
		case value == odd && fault == "a failed send is kept":
			outcome = "fail"
		case value == odd && fault == "a client is passed by": // so that somebody is to get it
		case value != odd && r.IntN(4) == 0:
			outcome = "info"
		}
		if fault != "a message is lost" || value != odd {
			log = append(log, stored{next, value})
		}
		answer := fmt.Sprintf("[[:send :k [%s %d]]]", offset(next), value)
		if outcome == "info" {
			answer = "nil"
		}
		event(client, outcome, "send", answer)
		if value == odd && fault == "a message comes twice" {
			next++
			log = append(log, stored{next, value})
		}
	}
	for client := 10; client < 12; client++ {
		at := 0
		for at < len(log) {
			if client == 10 && at == odd {
				switch fault {
				case "a client is passed by":
					at++
				case "a client is set back":
					at--
					fault = "nothing"
				}
			}
			n := min(1+r.IntN(3), len(log)-at)
			if client == 10 && at < odd {
				n = min(n, odd-at)
			}
			var polled []string
			for _, m := range log[at : at+n] {
				value := m.value
				if client == 11 && fault == "two orders of messages" && (value == odd || value == odd+1) {
					value = odd + odd + 1 - value
				}
				polled = append(polled, fmt.Sprintf("[%s %d]", offset(m.offset), value))
			}
			event(client, "invoke", "poll", "[[:poll]]")
			event(client, "ok", "poll", "[[:poll {:k ["+strings.Join(polled, " ")+"]}]]")
			at += n
		}
	}
	h, err := histories.ReadHistory(strings.NewReader(text.String()), histories.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// Whatever is withheld, a fault is never said to be none, and a log that works never said to be
// broken. Where everything is told, both are known.
func TestLogsAgainstWhatReallyHappened(t *testing.T) {
	for fault, breaks := range logFaults {
		decided := 0
		for seed := range uint64(scale.Count(t, 400)) {
			for _, withheld := range []float64{0, 0.1, 0.6} {
				v, err := checker.Check(t.Context(), simulateLog(t, seed, fault, withheld), checker.Options{})
				if err != nil {
					t.Fatal(err)
				}
				for l, a := range v.Levels {
					broken := breaks != "" && l.Implies(breaks)
					switch {
					case a == checker.Holds && broken, a == checker.Violated && !broken:
						t.Fatalf("%s, seed %d, %.1f withheld: %s %s; %v", fault, seed, withheld, l, a, v.AnomalyCounts)
					case a == checker.Undecided && withheld == 0:
						t.Fatalf("%s, seed %d: %s is undecided though all is told: %s", fault, seed, l, v.Reason)
					case a != checker.Undecided && withheld > 0:
						decided++
					}
				}
			}
		}
		if decided == 0 {
			t.Errorf("%s: nothing was decided where something was withheld", fault)
		}
	}
}

// Half a transaction is not what it promised, but may still arrive if nobody read on.
func TestHalfATransactionIsNotExactlyOnce(t *testing.T) {
	const history = `{:process 0, :type :invoke, :f :txn, :value [[:send 1 7] [:send 2 8]]}
{:process 0, :type :info, :f :txn, :value nil}
{:process 1, :type :invoke, :f :poll, :value [[:poll]]}
{:process 1, :type :ok, :f :poll, :value [[:poll {1 [[0 7]]}]]}
`
	h, err := histories.ReadHistory(strings.NewReader(history), histories.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	v, err := checker.Check(t.Context(), h, checker.Options{})
	if err != nil || v.Levels[checker.ExactlyOnce] != checker.Undecided || v.Levels[checker.AtLeastOnce] != checker.Holds || !strings.Contains(v.Reason, "1 message was delivered to nobody") {
		t.Errorf("got %v and %+v", err, v)
	}
}

func TestLogsRefuseWhatTheyCannotJudge(t *testing.T) {
	h := simulateLog(t, 1, "nothing", 0)
	for _, o := range []checker.Options{{Promise: checker.Serializable}, {Promise: checker.Linearizable}, {Default: histories.Int(1)}, {Engine: verdicts.EnginePorcupine}, {Model: checker.ListAppend}, {Model: checker.Queue}} {
		if v, err := checker.Check(t.Context(), h, o); err == nil {
			t.Errorf("%+v: got the verdict %s, want an error", o, v.Class)
		}
	}
	polls := *h
	polls.Operations = nil
	for _, op := range h.Operations {
		if op.F == histories.Send {
			polls.Operations = append(polls.Operations, op)
		}
	}
	if _, err := checker.Check(t.Context(), &polls, checker.Options{}); !errors.Is(err, checker.ErrNothingChecked) {
		t.Errorf("a history without any poll: got %v", err)
	}
	empty, err := histories.ReadHistory(strings.NewReader(`{:process 0, :type :invoke, :f :send, :value [[:send 1 5]]}
{:process 0, :type :ok, :f :send, :value [[:send 1 [0 5]]]}
{:process 1, :type :invoke, :f :poll, :value [[:poll]]}
{:process 1, :type :ok, :f :poll, :value [[:poll {}]]}
`), histories.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if v, err := checker.Check(t.Context(), empty, checker.Options{}); !errors.Is(err, checker.ErrNothingChecked) {
		t.Errorf("polls that returned nothing: got %+v, %v", v, err)
	}
}

// A lost message is explained: who sent it, who led its log, which fault was active, who read past it.
func TestWhyAMessageWasLost(t *testing.T) {
	h, err := histories.ReadHistory(strings.NewReader(`{:process :nemesis, :type :info, :f :leads, :key 3, :node "b1", :time 0}
{:process :nemesis, :type :info, :f :leads, :key 4, :node "b9", :time 0}
{:process 0, :type :invoke, :f :batch, :value [[:send 3 7] [:send 3 8]], :time 1000000000}
{:process :nemesis, :type :info, :f :start-pause, :value ["b1"], :time 1500000000}
{:process 0, :type :info, :f :batch, :value [[:send 3 [5 7]] [:send 3 [nil 8]]], :time 2000000000, :node "b1"}
{:process :nemesis, :type :info, :f :leads, :key 3, :node "b2", :time 2500000000}
{:process :nemesis, :type :info, :f :stop-pause, :value ["b1"], :time 3000000000}
{:process 1, :type :invoke, :f :send, :value [[:send 3 9]], :time 3100000000}
{:process 1, :type :ok, :f :send, :value [[:send 3 [5 9]]], :time 3200000000}
{:process 2, :type :invoke, :f :poll, :value [[:poll]], :time 4000000000}
{:process 2, :type :ok, :f :poll, :value [[:poll {3 [[5 9]]}]], :time 4100000000}
{:process :nemesis, :type :info, :f :leads, :key 3, :node "b3", :time 5000000000}
`), histories.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	v, err := checker.Check(t.Context(), h, checker.Options{})
	if err != nil {
		t.Fatal(err)
	}
	const want = "client 0 sent 7 to log 3 through b1, acknowledged after 1.000 s at offset 5, and it was never polled, though client 2 read past it: " +
		"it polled 9 at offset 5; b1 led log 3, b2 from 2.500 s on; fault meanwhile: pause b1, 1.500 s - 3.000 s"
	if v.AnomalyCounts["lost-write"] != 1 || v.Anomalies[0].Text != want {
		t.Errorf("%v\n%s, want\n%s", v.AnomalyCounts, v.Anomalies[0].Text, want)
	}
	if v.Levels[checker.AtLeastOnce] != checker.Violated || v.AnomalyCounts["partial-write"] > 0 {
		t.Errorf("%v: the messages of a batch are judged one by one", v.AnomalyCounts)
	}
}
