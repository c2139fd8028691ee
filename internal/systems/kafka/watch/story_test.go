package watch

import (
	"fmt"
	"strings"
	"testing"
)

// story plays rounds and gives all that is told, and the verdict.
func story(t *testing.T, rounds ...string) (told string, s *Story) {
	t.Helper()
	j, s := &Judge{}, &Story{}
	for _, round := range rounds {
		times, one := 1, round
		if n, rest, repeated := strings.Cut(round, "x "); repeated {
			times, one = int(answerOf(t, 0, 12, n+"@0").Topics[0].Partitions[0].Leader), rest
		}
		for range times {
			_, now := talk(t, j, 12, one)
			for _, line := range s.Next(now) {
				told += line + "\n"
			}
		}
	}
	return told, s
}

func TestWhatIsTold(t *testing.T) {
	for _, tt := range []struct {
		name        string
		rounds      []string
		want        string
		wrong, open string // the verdict
	}{
		{"agreement", []string{"5x 1@5 1@5"}, "", "", ""},
		{"a broker that is behind until it is an alarm",
			[]string{"1@5,2@3,1@1 1@5,2@3,1@1", "1@6,1@4,1@2 1@5,2@3,1@1", "60x 1@6,1@4,1@2 1@5,2@3,1@1", "1@6,1@4,1@2 1@6,1@4,1@2"},
			`broker 2 has been behind for 2s on 3 partitions (t-1: it names broker 2 (epoch 3); the leader is broker 1 (epoch 4); clients are sent to the wrong broker for 1 partition)
broker 2 has caught up, after 59s
`, "broker 2 has been behind for 59s on 3 partitions", ""},
		{"a short lag at the end", []string{"1@5 1@5", "1@6 1@5", "4x 1@6 1@5"},
			"broker 2 has been behind for 2s on 1 partition (t-0: it names broker 1 (epoch 5); the leader is broker 1 (epoch 6); clients still find the right brokers)\n",
			"", "broker 2 has been behind for 3s on 1 partition when the time was over"},
		{"two leaders", []string{"3x 1@5 2@5"},
			"",
			"brokers have named two leaders for one epoch for 2s on 1 partition", ""},
		{"a broker that is behind while the others are gone", []string{"1@5 1@5", "1@6 1@5", "3x 1@6 1@5", "- 1@5"},
			"broker 2 has been behind for 2s on 1 partition (t-0: it names broker 1 (epoch 5); the leader is broker 1 (epoch 6); clients still find the right brokers)\n" +
				"broker 1 does not answer: gone\ncannot tell: only one broker answers, and there is nothing to compare it with\n",
			"", "only one broker answers, and there is nothing to compare it with; broker 1 does not answer"},
		{"one that went back and is still behind", []string{"1@9,1@5 1@9,1@5", "1@9,1@6 1@8,1@5", "3x 1@9,1@6 1@8,1@5", "1@9,1@6 1@9,1@5"},
			"broker 2 went back to old leaders 2s ago on 1 partition (t-0: it names broker 1 (epoch 8); the leader is broker 1 (epoch 9); clients still find the right brokers)\n" +
				"broker 2 has been behind for 2s on 1 partition (t-1: it names broker 1 (epoch 5); the leader is broker 1 (epoch 6); clients still find the right brokers)\n",
			"", "broker 2 has been behind for 3s on 1 partition when the time was over"},
		{"a restart", []string{"1@5 1@5 1@5", "2x 1@5 1@5 -", "1@5 1@5 1@5"},
			"broker 3 does not answer: gone\nthe other brokers agree; broker 3 does not answer\nbroker 3 answers again\n", "", ""},
		{"one that does not return", []string{"1@5 1@5 1@5", "1@5 1@5 -"},
			"broker 3 does not answer: gone\nthe other brokers agree; broker 3 does not answer\n", "", "broker 3 does not answer"},
		{"a backup", []string{"1@5 1@5", "3x 1@2 1@2"},
			"all brokers went back to old leaders at once, on 1 partition: was the metadata restored from a backup? They are judged anew from here on\n",
			"", "all brokers went back to old leaders at once"},
		{"a time in which nobody could tell", []string{"1@5 1@5", "50x none none", "1@5 1@5"},
			"cannot tell: no topic is visible; is there one, and may this user describe topics?\n",
			"", "for 49s nobody could tell: no topic is visible; is there one, and may this user describe topics?"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			told, s := story(t, tt.rounds...)
			if told != tt.want {
				t.Errorf("told:\n%s\nwant:\n%s", told, tt.want)
			}
			wrong, open := s.Verdict()
			if strings.Join(wrong, "; ") != tt.wrong || strings.Join(open, "; ") != tt.open {
				t.Errorf("verdict %q, %q; want %q, %q", wrong, open, tt.wrong, tt.open)
			}
		})
	}
}

func TestEveryFindingHasItsWords(t *testing.T) {
	for k := range kinds {
		f := Finding{Kind: k, Broker: 7, Count: 2, Topic: "t"}
		for _, text := range []string{f.String(), f.Over()} {
			if whom := strings.Contains(text, "broker 7 "); whom == (k == TwoLeaders || k == Differ) || strings.Contains(text, "%") {
				t.Errorf("%v: %s", k, text)
			}
		}
	}
}

func TestTheVerdictOfAMoment(t *testing.T) {
	for want, rounds := range map[string][]string{
		"[] []": {"1@5 1@5"},
		"[broker 2 has been behind for 2s on 1 partition] []":                                            {"1@5 1@5", "2@6 1@5", "3x 2@6 1@5"},
		"[] [some answers were wrong, but not for long enough to count]":                                 {"1@5 1@5", "2@6 1@5", "2@6 1@5"},
		"[] [broker 3 does not answer]":                                                                  {"1@5 1@5 -"},
		"[] [only one broker answers, and there is nothing to compare it with broker 2 does not answer]": {"1@5 -"},
	} {
		_, s := talk(t, &Judge{}, 12, rounds...)
		if wrong, open := s.Verdict(); fmt.Sprint(wrong, open) != want {
			t.Errorf("%q: %v %v, want %s", rounds, wrong, open, want)
		}
	}
}

// Without topic ids, two leaders in one epoch are shown only after 45 s.
func TestADifferenceThatIsStillOpenAtTheEndIsNoPass(t *testing.T) {
	for _, test := range []struct {
		rounds []string
		isOpen bool
	}{
		{[]string{"14x 1@5 2@5"}, true},
		{[]string{"1@5 2@5"}, true},
		{[]string{"9x 1@5 1@5", "5x 1@5 2@5"}, true},
		{[]string{"9x 1@5 1@5", "1@5 2@5"}, false},
		{[]string{"9x 1@5 2@5", "1@5 1@5"}, false},
	} {
		const versionWithoutIDs = 9
		_, last := talk(t, &Judge{}, versionWithoutIDs, test.rounds...)
		var s Story
		s.Next(last)
		if wrong, open := s.Verdict(); wrong != nil || (open != nil) != test.isOpen {
			t.Errorf("%v: got %q and %q", test.rounds, wrong, open)
		}
	}
}

func TestOnlyABrokerThatWasAskedDoesNotAnswer(t *testing.T) {
	var s Story
	notAsked := Answer{Broker: 3, Silence: "no address", NotAsked: true}
	answers := []Answer{answerOf(t, 1, 12, "1@5"), answerOf(t, 2, 12, "1@5"), notAsked}
	lines := s.Next(new(Judge).Round(0, 0, answers))
	_, open := s.Verdict()
	told := strings.Join(append(lines, open...), "\n")
	if open == nil || !strings.Contains(open[0], "broker 3 was not asked") || strings.Contains(told, "does not answer") {
		t.Errorf("got %q", told)
	}
}
