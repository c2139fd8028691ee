package watch

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// talk plays rounds, one a second. A round is what the brokers 1, 2, … say, separated by spaces:
//
//	2@7      broker 2 leads partition 0 of the one topic in epoch 7
//	2@7,1@3  the same, and broker 1 leads partition 1 in epoch 3
//	b:2@7    it is topic b; that has the same name as any other, and another id
//	none     there is no topic
//	2@7+40   the metadata log is applied up to 40
//	2@7!3    it still serves partition 0 as its leader in epoch 3
//	2@7!?    it gives an error when it is asked whether it does
//	denied   it gives an error for the topic
//	>1       its address leads to broker 1
//	-        no answer
//
// "5x" before a round repeats it. It gives all kinds that were shown, as broker:kind, and the last state.
func talk(t *testing.T, j *Judge, version int16, rounds ...string) (shown []string, last *State) {
	t.Helper()
	for _, round := range rounds {
		times := 1
		if n, rest, repeated := strings.Cut(round, "x "); repeated {
			times, _ = strconv.Atoi(n)
			round = rest
		}
		for range times {
			var answers []Answer
			for i, text := range strings.Fields(round) {
				answers = append(answers, answerOf(t, int32(i+1), version, text))
			}
			asked := time.Duration(j.round) * time.Second
			last = j.Round(asked, asked+time.Second/10, answers)
			for _, f := range last.Findings {
				if what := fmt.Sprint(f.Broker, ":", f.Kind); !slices.Contains(shown, what) {
					shown = append(shown, what)
				}
			}
		}
	}
	return shown, last
}

func answerOf(t *testing.T, broker int32, version int16, text string) Answer {
	number := func(s string) int32 {
		n, err := strconv.Atoi(s)
		if err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		return int32(n)
	}
	a := Answer{Broker: broker, Version: version, Offset: None}
	if text == "-" {
		a.Silence = "gone"
		return a
	}
	if text == "denied" {
		a.FailedTopics = []string{"t"}
		return a
	}
	if other, is := strings.CutPrefix(text, ">"); is {
		return Answer{Broker: broker, Silence: "misrouted", IsMisrouted: true, AnsweredBy: number(other)}
	}
	if rest, offset, is := strings.Cut(text, "+"); is {
		text, a.Offset = rest, int64(number(offset))
	}
	topic := Topic{Name: "t", ID: ID{'a'}}
	if id, rest, is := strings.Cut(text, ":"); is {
		text, topic.ID = rest, ID{id[0]}
	}
	if version < 10 {
		topic.ID = ID{}
	}
	if rest, is := strings.CutSuffix(text, "!?"); is {
		text = rest
		a.UnknownRoles = []Suspect{{Topic: "t", ID: topic.ID}}
	}
	if rest, epoch, is := strings.Cut(text, "!"); is {
		text = rest
		a.Roles = []Role{{Suspect{"t", topic.ID, 0, number(epoch)}, true}}
	}
	if text == "none" {
		return a
	}
	for p := range strings.SplitSeq(text, ",") {
		leader, epoch, _ := strings.Cut(p, "@")
		topic.Partitions = append(topic.Partitions, Partition{number(leader), number(epoch)})
	}
	a.Topics = []Topic{topic}
	return a
}

func TestWhatIsFound(t *testing.T) {
	const newest, noIDs, noEpochs = 12, 9, 6
	for _, tt := range []struct {
		name    string
		version int16
		rounds  []string
		want    string // all that was shown
		at      string // the headline at the end
	}{
		{"brokers that say the same agree", newest, []string{"5x 1@5 1@5 1@5"}, "", "brokers agree"},
		{"what differs within a round is no finding", newest, []string{"1@5 1@5 1@5", "2@6 1@5 1@5", "2@6 2@6 2@6", "3@7 2@6 3@7", "3@7 3@7 3@7"}, "", "brokers agree"},
		{"two old answers may be a moment", newest, []string{"2@6 1@5 1@5", "2x 2@6 2@6 1@5", "2@6 2@6 2@6"}, "", "brokers agree"},
		{"three are not", newest, []string{"2@6 1@5 1@5", "3x 2@6 2@6 1@5"}, "3:behind", "brokers disagree"},
		{"a right answer ends it", newest, []string{"2@6 1@5 1@5", "9x 2@6 2@6 1@5", "2@6 2@6 2@6"}, "3:behind", "brokers agree"},
		{"no answer ends it too", newest, []string{"2@6 1@5 1@5", "2x 2@6 2@6 1@5", "2@6 2@6 -", "2x 2@6 2@6 1@5"}, "", "brokers agree"},
		{"unless it was shown before", newest, []string{"2@6 1@5 1@5", "3x 2@6 2@6 1@5", "2@6 2@6 -", "2@6 2@6 1@5"}, "3:behind", "brokers disagree"},
		{"one broker that went back is no backup, though another is gone", newest, []string{"1@9 1@9 1@8", "9x - 1@7 1@8"}, "2:went_back 3:behind", "brokers disagree"},
		{"the newest counts though who told it is gone", newest, []string{"2@6 1@5 1@5", "3x - 1@5 1@5"}, "2:behind 3:behind", "brokers disagree"},
		{"an epoch is old though its leader leads again", newest, []string{"1@7 1@5 1@7", "3x 1@7 1@5 1@7"}, "2:behind", "brokers disagree"},
		{"a late push takes a broker back", newest, []string{"1@9 1@9 1@9", "3x 1@9 1@9 2@4"}, "3:went_back", "brokers disagree"},
		{"so it does while the newest leader is gone", newest, []string{"1@9 1@9 1@9", "-1@10 -1@10 -1@10", "3x -1@10 -1@10 2@4"}, "3:went_back", "brokers disagree"},

		{"one epoch has one leader", newest, []string{"2x 1@5 2@5 1@5"}, "-1:two_leaders", "brokers disagree"},
		{"whenever that is said", newest, []string{"1@5 1@4 1@4", "2x - 1@4 2@5"}, "-1:two_leaders", "brokers disagree"},
		{"said once it may be a moment", newest, []string{"1@5 2@5 1@5", "2@6 2@6 2@6"}, "", "brokers agree"},
		{"nobody is no leader", newest, []string{"3x 1@5 -1@5 1@5", "3x -1@5 1@5 -1@5"}, "", "brokers agree"},

		{"a deposed leader serves", newest, []string{"1@5 1@5 1@5", "2@6 2@6 2@6", "3x 2@6!5 2@6 2@6"}, "1:deposed_leader_serves", "brokers disagree"},
		{"who leads again is only behind", newest, []string{"1@5 1@5 1@5", "1@5 1@6 1@6", "3x 1@5!5 1@6 1@6"}, "1:behind", "brokers disagree"},
		{"who leads again serves rightly", newest, []string{"1@5 1@5 1@5", "2@6 2@6 2@6", "9x 1@7!7 1@7 1@7"}, "", "brokers agree"},
		{"a topic of the same name has epochs of its own", newest, []string{"1@5 1@5 1@5", "2@6 2@6 2@6", "9x b:1@5!5 b:1@5 b:1@5"}, "", "brokers agree"},

		{"a topic that was made again begins anew", newest, []string{"1@5 1@5 1@5", "b:2@0 1@5 1@5", "9x b:2@0 b:2@0 b:2@0"}, "", "brokers agree"},
		{"without ids too", noIDs, []string{"1@5 1@5 1@5", "2@0 1@5 1@5", "9x 2@0 2@0 2@0"}, "", "brokers agree"},
		{"without ids two leaders of two topics are none", noIDs, []string{"1@0 1@0 1@0", "2@0 1@0 1@0", "9x 2@0 2@0 2@0"}, "", "brokers agree"},
		{"without ids that is behind which others pass now", noIDs, []string{"2@6 1@5 1@5", "4x 2@6 2@6 1@5"}, "3:behind", "brokers disagree"},
		{"without ids a late push is found as well", noIDs, []string{"1@9 1@9 1@9", "3x 1@9 1@9 2@4"}, "3:behind", "brokers disagree"},
		{"without ids one may speak of a topic that is gone", noIDs, []string{"45x 1@5 2@5 1@5"}, "", "brokers agree"},
		{"but not for ever", noIDs, []string{"46x 1@5 2@5 1@5"}, "-1:differ", "brokers disagree"},

		{"without epochs leaders only differ, and for long", noEpochs, []string{"45x 1@-1 2@-1 1@-1"}, "", "brokers agree"},
		{"then nobody is called wrong", noEpochs, []string{"46x 1@-1 2@-1 1@-1"}, "-1:differ", "brokers disagree"},
		{"without epochs an election is no finding", noEpochs, []string{"40x 1@-1 2@-1 1@-1", "2@-1 2@-1 2@-1", "40x 2@-1 2@-1 3@-1"}, "", "brokers agree"},

		{"a restart of all brokers is none either", newest, []string{"1@5 1@5 1@5", "- - -", "- 2@6 -", "5x 2@6 2@6 2@6"}, "", "brokers agree"},
		{"metadata from a backup is no contradiction", newest, []string{"1@9 1@9 1@9", "- - -", "2x 2@4 - -", "9x 2@4 2@4 2@4"}, "", "brokers agree"},
		{"after it brokers are judged anew", newest, []string{"1@9 1@9 1@9", "3x 2@4 2@4 2@4", "3@5 3@5 2@4", "3x 3@5 3@5 2@4"}, "3:behind", "brokers disagree"},

		{"a broker is behind in the log", newest, []string{"1@5+10 1@5+10 1@5+10", "1@5+12 1@5+11 1@5+12", "1@5+14 1@5+11 1@5+14", "1@5+16 1@5+11 1@5+16", "1@5+18 1@5+11 1@5+18"},
			"2:behind_in_log", "brokers disagree"},
		{"a number that never grows is no offset", newest, []string{"9x 1@5+10 1@5+0 1@5+10"}, "", "brokers agree"},
		{"a log from a backup begins anew", newest, []string{"1@5+10 1@5+10 1@5+10", "1@5+12 1@5+12 1@5+12", "5x 1@5+3 1@5+3 1@5+3", "5x 1@5+3 1@5+3 1@5+3"}, "", "brokers agree"},

		{"a topic that one broker still lists", newest, []string{"1@5 1@5 1@5", "10x none none 1@5", "1x none none 1@5"}, "3:ghost", "brokers disagree"},
		{"needs patience", newest, []string{"1@5 1@5 1@5", "10x none none 1@5", "none none none"}, "", "cannot tell: no topic is visible; is there one, and may this user describe topics?"},
		{"as does one that it lacks", newest, []string{"10x 1@5 1@5 none", "1@5 1@5 1@5"}, "", "brokers agree"},
		{"a topic that one broker lacks", newest, []string{"11x 1@5 1@5 none"}, "3:missing", "brokers disagree"},
		{"a number of partitions that one broker has alone", newest, []string{"11x b:1@0 b:1@0 b:1@0,2@0"}, "3:ghost", "brokers disagree"},
		{"an id that one broker has alone", newest, []string{"11x b:1@0 b:1@0 1@0"}, "3:ghost", "brokers disagree"},
		{"while another is away, the same one is wrong", newest, []string{"11x none none 1@5", "20x none - 1@5", "none none 1@5"}, "3:ghost", "brokers disagree"},
		{"of two brokers nobody knows which is right", newest, []string{"11x 1@5 none"}, "1:ghost 2:missing", "brokers disagree"},

		{"who sees no topic cannot tell", newest, []string{"5x none none none"}, "", "cannot tell: no topic is visible; is there one, and may this user describe topics?"},
		{"nor can who hears one broker", newest, []string{"1@5 1@5 1@5", "5x 1@5 - -"}, "", "cannot tell: only one broker answers, and there is nothing to compare it with"},
		{"or none", newest, []string{"- - -"}, "", "cannot tell: no broker answers"},
		{"silence is no opinion", newest, []string{"1@5 1@5 1@5", "5x 1@5 1@5 -"}, "", "the other brokers agree; broker 3 does not answer"},

		{"a broker that names two leaders for one epoch guesses", newest, []string{"1@5 1@5 1@5", "9x 1@5 1@5 2@5"}, "",
			"cannot tell: leaders depend on who asks, so brokers of this product cannot contradict each other"},
		{"but only from the start", newest, []string{"9x 1@5 1@5 1@5", "9x 1@5 1@5 2@5"}, "-1:two_leaders", "brokers disagree"},
		{"so do brokers that differ everywhere from the first", newest, []string{"9x 1@0,1@0,1@0 2@0,2@0,2@0 3@0,3@0,3@0"}, "",
			"cannot tell: leaders depend on who asks, so brokers of this product cannot contradict each other"},
		{"one that knows nothing names the first replica, in epoch 0", newest, []string{"1@5 1@5 1@5", "1@5 1@5 2@5", "9x 1@5 1@5 1@0"}, "",
			"cannot tell: leaders depend on who asks, so brokers of this product cannot contradict each other"},
		{"one that guesses can be behind", newest, []string{"1@5 1@5 1@5", "1@5 1@5 2@5", "3@6 3@6 2@5", "3x 3@6 3@6 2@5"}, "3:behind", "brokers disagree"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			shown, last := talk(t, &Judge{}, tt.version, tt.rounds...)
			if got := strings.Join(shown, " "); got != tt.want || last.Headline() != tt.at {
				t.Errorf("shown %q, %q; want %q, %q", got, last.Headline(), tt.want, tt.at)
			}
		})
	}
}

func TestMissingAnswersDoNotPutOffAnAlarmAboutTopics(t *testing.T) {
	for _, tt := range []struct {
		gap   string
		alarm bool
	}{
		{"20x 1@5 1@5 -", true}, {"20x - - b:1@5", true}, {"40x 1@5 1@5 -", false}, {"1x 1@5 1@5 1@5", false},
	} {
		_, last := talk(t, &Judge{}, 12, "1@5 1@5 1@5", "300x 1@5 1@5 b:1@5", tt.gap, "301x 1@5 1@5 b:1@5")
		if len(last.Findings) != 1 || last.Findings[0].Kind != GhostTopic || last.Findings[0].Page != tt.alarm {
			t.Errorf("after %q: %v, want an alarm: %v", tt.gap, last.Findings, tt.alarm)
		}
	}
}

func TestADeposedLeaderIsAskedUntilItSaysSo(t *testing.T) {
	j := &Judge{}
	suspects := func(want string, rounds ...string) {
		t.Helper()
		talk(t, j, 12, rounds...)
		got := ""
		for broker := range int32(4) {
			for _, s := range j.Suspects(broker) {
				got += fmt.Sprintf("%d led %s-%d in %d;", broker, s.Topic, s.Partition, s.Epoch)
			}
		}
		if got != want {
			t.Errorf("after %q: %q, want %q", rounds, got, want)
		}
	}
	suspects("", "1@5 1@5 1@5", "1@6 1@6 1@6")
	suspects("1 led t-0 in 6;", "-1@7 -1@7 -1@7", "2@8 2@8 2@8")
	refused := answerOf(t, 1, 12, "2@8!6")
	refused.Roles[0].Serves = false
	now := time.Duration(j.round) * time.Second
	j.Round(now, now, []Answer{refused, answerOf(t, 2, 12, "2@8")})
	suspects("")
	// One that was deposed before the watch began says so itself.
	suspects("3 led t-0 in 3;", "2@8 2@8 3@3")
}

func TestTheLagIsTheLeastThatItCanBe(t *testing.T) {
	_, s := talk(t, &Judge{}, 12, "1@5+10 1@5+10", "1@5+11 1@5+10", "1@5+12 1@5+11", "1@5+13 1@5+11", "1@5+14 1@5+11")
	// 12 had arrived 0.1 s after second 2; this round was asked for in second 4.
	if b := s.Brokers[1]; b.Lag != 1900*time.Millisecond || b.Wrong != time.Second || b.LagRecords != 3 || s.Brokers[0].Wrong != 0 {
		t.Errorf("%+v", s.Brokers)
	}
}

func TestWhatIsAskedByTurns(t *testing.T) {
	topic := func(name string, epoch int32) Topic {
		return Topic{ID: ID{name[0]}, Name: name, Partitions: []Partition{{1, epoch}}}
	}
	j, now := &Judge{}, time.Duration(0)
	round := func(part Part, second ...Topic) *State {
		now += time.Second
		first := []Topic{topic("a", 6), topic("b", 6)}
		if part != nil {
			first = first[:1]
			if part["b"] {
				first[0] = topic("b", 6)
			}
		}
		return j.RoundAbout(part, now, now, []Answer{{Broker: 1, Version: 12, Offset: None, Topics: first}, {Broker: 2, Version: 12, Offset: None, Topics: second}})
	}
	a, b := Part{"a": true}, Part{"b": true}
	round(nil, topic("a", 5), topic("b", 6))
	round(a, topic("a", 5))
	if urgent := j.Urgent(func(int32) bool { return true }); len(urgent) != 1 || urgent[0] != "a" {
		t.Errorf("urgent: %v", urgent)
	}
	for range 5 {
		if s := round(b, topic("b", 6)); len(s.Findings) > 0 || !s.Pending || s.Topics != 2 || s.Partitions != 2 {
			t.Fatalf("%+v", s)
		}
	}
	round(a, topic("a", 5))
	if s := round(a, topic("a", 5)); len(s.Findings) != 1 || s.Findings[0].For != 7*time.Second {
		t.Errorf("found %v", s.Findings)
	}
	if s := round(b, topic("b", 6)); len(s.Findings) != 1 {
		t.Errorf("found %v", s.Findings)
	}
	if s := round(b); len(s.Findings) != 1 || !s.Pending { // it lacks the topic
		t.Errorf("found %v", s.Findings)
	}
	if s := round(a, topic("a", 6)); len(s.Findings) > 0 {
		t.Errorf("found %v", s.Findings)
	}
}
