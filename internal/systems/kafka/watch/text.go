package watch

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
)

// Headline says in one line whether the brokers agree.
func (s *State) Headline() string {
	silent := s.silent()
	switch {
	case len(s.Findings) > 0:
		return "brokers disagree"
	case s.Blind != "":
		return "cannot tell: " + s.Blind
	case silent != "":
		return "the other brokers agree; " + silent
	}
	return "brokers agree"
}

// silent names the brokers that do not answer, and those that could not be asked.
func (s *State) silent() string {
	var silent, notAsked, parts []string
	for _, b := range s.Brokers {
		switch {
		case b.NotAsked:
			notAsked = append(notAsked, fmt.Sprint(b.ID))
		case b.Silence != "":
			silent = append(silent, fmt.Sprint(b.ID))
		}
	}
	add := func(ids []string, ofOne, ofSeveral string) {
		if len(ids) == 1 {
			parts = append(parts, "broker "+ids[0]+ofOne)
		} else if len(ids) > 1 {
			parts = append(parts, "brokers "+english.List(ids)+ofSeveral)
		}
	}
	add(silent, " does not answer", " do not answer")
	var unverified []string
	for _, id := range slices.Sorted(slices.Values(s.unverified)) {
		unverified = append(unverified, fmt.Sprint(id))
	}
	add(unverified, " was wrong, and no longer answers about that", " were wrong, and no longer answer about that")
	add(notAsked, " was not asked, because no address of its own is known; if it runs, add it to --addr",
		" were not asked, because no addresses of their own are known; if they run, add them to --addr")
	return strings.Join(parts, "; ")
}

// String says in a sentence what is wrong, and for how long.
func (f Finding) String() string {
	on, lasts := english.Count(f.Count, "partition"), timetext.Elapsed(f.For)
	switch f.Kind {
	case Misrouted:
		if f.AnsweredBy == None {
			return fmt.Sprintf("the address of broker %d leads to another cluster", f.Broker)
		}
		return fmt.Sprintf("the address of broker %d leads to broker %d", f.Broker, f.AnsweredBy)
	case TwoLeaders:
		return fmt.Sprintf("brokers have named two leaders for one epoch for %s on %s", lasts, on)
	case WentBack:
		return fmt.Sprintf("broker %d went back to old leaders %s ago on %s", f.Broker, lasts, on)
	case DeposedServes:
		return fmt.Sprintf("broker %d has served %s as a deposed leader for %s", f.Broker, on, lasts)
	case Behind:
		return fmt.Sprintf("broker %d has been behind for %s on %s", f.Broker, lasts, on)
	case BehindInLog:
		return fmt.Sprintf("broker %d has been behind in the metadata log for %s", f.Broker, lasts)
	case GhostTopic:
		return fmt.Sprintf("broker %d has listed %s for %s that others do not have, or have differently", f.Broker, english.Count(f.Count, "topic"), lasts)
	case MissingTopic:
		return fmt.Sprintf("broker %d has lacked %s for %s that others have", f.Broker, english.Count(f.Count, "topic"), lasts)
	}
	return fmt.Sprintf("brokers have named different leaders for %s on %s", lasts, on)
}

// Over says in a sentence that the finding no longer holds.
func (f Finding) Over() string {
	text := fmt.Sprintf("broker %d ", f.Broker)
	switch f.Kind {
	case Misrouted:
		text += "answers at its address again"
	case WentBack:
		text += "names the present leaders again"
	case DeposedServes:
		text += "no longer serves what others lead"
	case Behind:
		text += "has caught up"
	case BehindInLog:
		text += "has caught up in the metadata log"
	case GhostTopic, MissingTopic:
		text += "has the topics that others have"
	default:
		text = "brokers name the same leaders again"
	}
	return text + ", after " + timetext.Elapsed(f.For)
}

// Proof returns one example; it is empty if the finding itself says everything.
func (f Finding) Proof() string {
	where := fmt.Sprintf("%s-%d: ", f.Topic, f.Partition)
	switch f.Kind {
	case BehindInLog, Misrouted:
		return ""
	case GhostTopic:
		return fmt.Sprintf("%s, with %s", f.Topic, english.Count(int(f.Partition), "partition"))
	case MissingTopic:
		return f.Topic
	case TwoLeaders, Differ:
		return where + fmt.Sprintf("broker %d names %s, another %s", f.By, f.Said, f.Known)
	case DeposedServes:
		return where + fmt.Sprintf("it leads in epoch %d; the leader is %s", f.Said.Epoch, f.Known)
	}
	text := where + fmt.Sprintf("it names %s; the leader is %s", f.Said, f.Known)
	if f.Astray > 0 {
		return text + fmt.Sprintf("; clients are sent to the wrong broker for %s", english.Count(f.Astray, "partition"))
	}
	return text + "; clients still find the right brokers"
}

// MarshalJSON returns the finding as commands of --notify receive it.
func (f Finding) MarshalJSON() ([]byte, error) {
	x := struct {
		Kind      string  `json:"kind"`
		Broker    *int32  `json:"broker,omitempty"`
		Text      string  `json:"text"`
		Proof     string  `json:"proof,omitempty"`
		Count     int     `json:"count"`
		Seconds   float64 `json:"seconds"`
		Topic     string  `json:"topic,omitempty"`
		Partition *int32  `json:"partition,omitempty"`
	}{Kind: f.Kind.String(), Text: f.String(), Proof: f.Proof(), Count: f.Count, Seconds: f.For.Seconds(), Topic: f.Topic}
	if f.Broker != None {
		x.Broker = &f.Broker
	}
	if f.Kind != BehindInLog && f.Kind != Misrouted && f.Kind != GhostTopic && f.Kind != MissingTopic {
		x.Partition = &f.Partition
	}
	return json.Marshal(x)
}

// String returns the leader and its epoch.
func (p Partition) String() string {
	if p.Leader < 0 {
		return fmt.Sprintf("nobody (epoch %d)", p.Epoch)
	}
	return fmt.Sprintf("broker %d (epoch %d)", p.Leader, p.Epoch)
}
