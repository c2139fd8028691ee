package watch

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestAFindingIsConfirmedOnceAndEndsOnlyWhenItIsDisproved(t *testing.T) {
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
			"broker 2 has been behind for 45s on 1 partition\nover\n"},
		{"so is one on changing partitions", late, "broker 2 has been behind for 45s on 1 partition\n"},
		{"missing answers do not put it off", slices.Concat([]string{"2@6 2@6 1@5"}, slices.Repeat([]string{"9x 2@6 2@6 1@5", "2@6 2@6 -"}, 6)),
			"broker 3 has been behind for 45s on 1 partition\n"},
		{"all that is wrong with the leaders of a broker is one alarm", []string{"1@5 1@5 1@5", "1@5 2@6 2@6", "90x 1@5!5 2@6 2@6", "9x 2@6 2@6 2@6"},
			"broker 1 has served 1 partition as a deposed leader for 45s\nover\n"},
		{"a broker that stops to answer may still be wrong", []string{"1@5 1@5 1@5", "2@6 2@6 1@5", "60x 2@6 2@6 1@5", "30x 2@6 2@6 -", "60x 2@6 2@6 1@5", "9x 2@6 2@6 2@6"},
			"broker 3 has been behind for 45s on 1 partition\nover\n"},
		{"so may one that nothing can be compared with", []string{"1@5 1@5", "2@6 1@5", "60x 2@6 1@5", "9x - 1@5", "3x 2@6 2@6"},
			"broker 2 has been behind for 45s on 1 partition\nover\n"},
		{"so may one that gives an error about its role", []string{"1@5 1@5 1@5", "1@5 2@6 2@6", "60x 2@6!5 2@6 2@6", "90x 2@6!? 2@6 2@6"},
			"broker 1 has served 1 partition as a deposed leader for 45s\n"},
		{"or an empty answer", []string{"1@5 1@5 1@5", "60x 2@6 2@6 1@5", "90x 2@6 2@6 none"}, "broker 3 has been behind for 45s on 1 partition\n"},
		{"or a refusal", []string{"1@5 1@5 1@5", "60x 2@6 2@6 1@5", "40x denied denied denied", "2@6 2@6 1@5", "2@6 2@6 2@6"},
			"broker 3 has been behind for 45s on 1 partition\nover\n"},
		{"an address that leads elsewhere", []string{"1@5 1@5 1@5", "60x 1@5 >1 1@5", "1@5 - 1@5", "1@5 1@5 1@5"},
			"the address of broker 2 leads to broker 1\nover\n"},
		{"two leaders", []string{"5x 1@5 2@5", "5x 1@6 1@6"},
			"brokers have named two leaders for one epoch for 1s on 1 partition\nover\n"},
		{"a topic that only one broker has", []string{"700x 1@5,1@5 1@5,1@5 1@5"},
			"broker 3 has listed 1 topic for 10m0s that others do not have, or have differently\n"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got, wasOpen, j, story := "", false, &Judge{}, &Story{}
			for _, round := range tt.rounds {
				times, one := 1, round
				if n, rest, repeated := strings.Cut(round, "x "); repeated {
					_, _ = fmt.Sscan(n, &times)
					one = rest
				}
				for range times {
					_, s := talk(t, j, 12, one)
					story.Next(s)
					unresolved := story.Unresolved()
					switch isOpen := len(unresolved) > 0; {
					case isOpen && !wasOpen:
						got += story.Confirmed()[0].String() + "\n"
					case wasOpen && !isOpen:
						got += "over\n"
					}
					wasOpen = len(unresolved) > 0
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
