package watch

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestAlarmsBeginAndEndOnce(t *testing.T) {
	// Broker 2 is always two changes behind, but on no partition for long.
	late := []string{"1@1,1@1 1@1,1@1"}
	for n := 2; n < 30; n++ {
		late = append(late, fmt.Sprintf("3x 1@%d,1@%d 1@%d,1@%d", (n+1)/2, n/2, (n-1)/2, n/2-1))
	}
	for _, tt := range []struct {
		name   string
		rounds []string
		want   string
	}{
		{"a short lag is none", []string{"1@5 1@5", "2@6 1@5", "20x 2@6 1@5", "9x 2@6 2@6"}, ""},
		{"a long one is one", []string{"1@5 1@5", "2@6 1@5", "90x 2@6 1@5", "9x 2@6 2@6"},
			"broker-2: broker 2 has been behind for 45s on 1 partition\nbroker-2 over: broker 2 has caught up, after 1m29s\n"},
		{"so is one on changing partitions", late, "broker-2: broker 2 has been behind for 45s on 1 partition\n"},
		{"missing answers do not put it off", slices.Concat([]string{"2@6 2@6 1@5"}, slices.Repeat([]string{"9x 2@6 2@6 1@5", "2@6 2@6 -"}, 6)),
			"broker-3: broker 3 has been behind for 45s on 1 partition\n"},
		{"all that is wrong with the leaders of a broker is one alarm", []string{"1@5 1@5 1@5", "1@5 2@6 2@6", "90x 1@5!5 2@6 2@6", "9x 2@6 2@6 2@6"},
			"broker-1: broker 1 has served 1 partition as a deposed leader for 45s\nbroker-1 over: broker 1 no longer serves what others lead, after 1m29s\n"},
		{"a broker that stops to answer may still be wrong", []string{"1@5 1@5 1@5", "2@6 2@6 1@5", "60x 2@6 2@6 1@5", "30x 2@6 2@6 -", "60x 2@6 2@6 1@5", "9x 2@6 2@6 2@6"},
			"broker-3: broker 3 has been behind for 45s on 1 partition\nbroker-3 over: broker 3 has caught up, after 59s\n"},
		{"so may one that nothing can be compared with", []string{"1@5 1@5", "2@6 1@5", "60x 2@6 1@5", "9x - 1@5", "3x 2@6 2@6"},
			"broker-2: broker 2 has been behind for 45s on 1 partition\nbroker-2 over: broker 2 has caught up, after 59s\n"},
		{"so may one that gives an error about its role", []string{"1@5 1@5 1@5", "1@5 2@6 2@6", "60x 2@6!5 2@6 2@6", "90x 2@6!? 2@6 2@6"},
			"broker-1: broker 1 has served 1 partition as a deposed leader for 45s\n"},
		{"or an empty answer", []string{"1@5 1@5 1@5", "60x 2@6 2@6 1@5", "90x 2@6 2@6 none"}, "broker-3: broker 3 has been behind for 45s on 1 partition\n"},
		{"or a refusal", []string{"1@5 1@5 1@5", "60x 2@6 2@6 1@5", "40x denied denied denied", "2@6 2@6 1@5", "2@6 2@6 2@6"},
			"broker-3: broker 3 has been behind for 45s on 1 partition\nbroker-3 over: broker 3 has caught up, after 59s\n"},
		{"an address that leads elsewhere", []string{"1@5 1@5 1@5", "60x 1@5 >1 1@5", "1@5 - 1@5", "1@5 1@5 1@5"},
			"broker-2: the address of broker 2 leads to broker 1\nbroker-2 over: broker 2 answers at its address again, after 59s\n"},
		{"two leaders", []string{"5x 1@5 2@5", "5x 1@6 1@6"},
			"leaders: brokers have named two leaders for one epoch for 1s on 1 partition\nleaders over: brokers name the same leaders again, after 4s\n"},
		{"a topic alarm hides no other", []string{"700x 1@5,1@5 1@5,1@5 1@5", "2@6,1@5 2@6,1@5 1@5", "50x 2@6,1@5 2@6,1@5 1@5"},
			"broker-3-topics: broker 3 has listed 1 topic for 10m0s that others do not have, or have differently\nbroker-3: broker 3 has been behind for 45s on 1 partition\n"},
		{"a moment without an answer is nothing", []string{"1@5 1@5", "40x - -", "1@5 1@5", "40x - -"}, ""},
		{"a long one is", []string{"1@5 1@5", "90x - -", "1@5 1@5"},
			"state: nobody has been able to tell for 45s whether the brokers agree: no broker answers\nstate over: brokers agree\n"},
		{"so it is from the start", []string{"90x none none"},
			"state: nobody has been able to tell for 45s whether the brokers agree: no topic is visible; is there one, and may this user describe topics?\n"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got, j, alarms := "", &Judge{}, &Alarms{}
			for _, round := range tt.rounds {
				times, one := 1, round
				if n, rest, repeated := strings.Cut(round, "x "); repeated {
					_, _ = fmt.Sscan(n, &times)
					one = rest
				}
				for range times {
					_, s := talk(t, j, 12, one)
					for _, a := range alarms.Next(s) {
						over := ""
						if a.Over {
							over = " over"
						}
						got += a.Key + over + ": " + a.Text + "\n"
					}
				}
			}
			if got != tt.want {
				t.Errorf("got\n%s\nwant\n%s", got, tt.want)
			}
		})
	}
}

func TestAFindingAsJSON(t *testing.T) {
	f := Finding{Kind: Behind, Broker: 3, Count: 2, Astray: 1, For: 45e9, Page: true, By: 3, Topic: "orders", Partition: 1, Said: Partition{1, 5}, Known: Partition{2, 7}}
	text, err := json.Marshal(f)
	want := `{"kind":"behind","broker":3,"text":"broker 3 has been behind for 45s on 2 partitions","proof":"orders-1: it names broker 1 (epoch 5); the leader is broker 2 (epoch 7); clients are sent to the wrong broker for 1 partition","count":2,"seconds":45,"topic":"orders","partition":1}`
	if err != nil || string(text) != want {
		t.Errorf("got %s, %v\nwant %s", text, err, want)
	}
}
