package kafkalogs

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
)

var (
	kcatHead      = pattern(`Metadata for (.+) \(from broker (-?\d+): `)
	kcatTopic     = pattern(`\btopic "([^"]+)" with (\d+) partitions:`)
	kcatPartition = pattern(`\bpartition (\d+), leader (-?\d+), replicas: [\d,]*, isrs:([\d, ]*)`)
)

// kcatText reads the text of kcat -L, in which a line belongs to the broker and the topic
// above it.
type kcatText struct {
	broker int32
	topic  string
}

// line reads the fact in a line. damaged reports a partition that cannot be read.
func (k *kcatText) line(text string, f *Fact) (told, damaged bool) {
	switch {
	case strings.Contains(text, ", leader ") && (strings.HasPrefix(text, "partition ") || strings.Contains(text, ", replicas:")):
		m := kcatPartition().FindStringSubmatch(text)
		if m == nil || k.topic == "" || number(m[2]) == Unknown {
			return false, true
		}
		f.Kind = Shown
		f.Partition = k.topic + "-" + m[1]
		f.State.Leader, f.State.ISR = number(m[2]), replicas(m[3])
	case strings.Contains(text, " partitions:"):
		m := kcatTopic().FindStringSubmatch(text)
		k.topic = ""
		if m == nil {
			return false, false
		}
		k.topic = m[1]
		f.Kind, f.Topic, f.Partitions = Listed, m[1], int(number(m[2]))
	case strings.Contains(text, " (from broker "):
		m := kcatHead().FindStringSubmatch(text)
		if m == nil {
			return false, false
		}
		*k = kcatText{broker: answeringBroker(number(m[2]))}
		if m[1] != "all topics" {
			return false, false
		}
		f.Kind = Listing
	default:
		return false, false
	}
	f.Node = k.broker
	return true, false
}

// answeringBroker returns the broker that answered. An address that was given with -b has the id -1.
func answeringBroker(id int32) int32 {
	if id < 0 {
		return Unknown
	}
	return id
}

// kcatMark is the key by which the output of kcat -L -J is known.
const kcatMark = `"originating_broker"`

// kcatJSON collects the output of kcat -L -J, which is one line unless jq has spread it out.
type kcatJSON struct {
	text  strings.Builder
	first int // the line in which the text begins, 0 outside an object
	depth int
}

// add takes a line, and reports whether it completes an object.
func (k *kcatJSON) add(text string, line int) bool {
	if k.first == 0 {
		start := strings.IndexByte(text, '{')
		if text != "{" && (start < 0 || !strings.Contains(text, kcatMark)) {
			return false
		}
		text = text[start:]
		k.first = line
	}
	if k.text.Len() <= longestAnswer {
		k.text.WriteString(text)
	}
	k.depth += strings.Count(text, "{") - strings.Count(text, "}")
	return k.depth <= 0
}

// kcatAnswer is one broker's answer.
type kcatAnswer struct {
	From struct {
		ID   *int32
		Name string
	} `json:"originating_broker"`
	Query  struct{ Topic string }
	Topics []struct {
		Topic, Error string
		Partitions   []struct {
			Partition, Leader *int32
			ISRs              []struct{ ID int32 }
		}
	}
}

// take returns the facts of the collected text, which are copies of blank, and forgets the
// text. It may hold several answers, because kcat ends none with a newline. unread is the
// line of an answer that is damaged, or 0.
func (k *kcatJSON) take(blank Fact) (facts []Fact, unread int) {
	text := strings.TrimRight(k.text.String(), ",]") // of an array, as jq -s makes it
	blank.Line = k.first
	*k = kcatJSON{}
	if !strings.Contains(text, kcatMark) {
		return nil, 0
	}
	for text != "" {
		var answer kcatAnswer
		in := json.NewDecoder(strings.NewReader(text))
		err := in.Decode(&answer)
		more, whole := answer.facts(blank)
		if err != nil || !whole {
			return facts, blank.Line
		}
		facts = append(facts, more...)
		text = strings.TrimLeft(text[in.InputOffset():], ", ")
	}
	return facts, 0
}

// facts returns what an answer says. Their texts are summaries, since the line is too long to quote.
func (a *kcatAnswer) facts(blank Fact) (facts []Fact, whole bool) {
	blank.Node = answeringBroker(valueOr(a.From.ID, Unknown))
	from := "from " + a.From.Name + ": "
	if a.Query.Topic == "*" {
		f := blank
		f.Kind = Listing
		f.Text = from + "all topics"
		facts = append(facts, f)
	}
	for _, t := range a.Topics {
		f := blank
		f.Kind = Listed
		f.Topic = t.Topic
		f.Partitions = len(t.Partitions)
		f.Text = fmt.Sprintf("%stopic %s, %s", from, t.Topic, cmp.Or(t.Error, fmt.Sprint("partitions: ", len(t.Partitions))))
		facts = append(facts, f)
		for _, p := range t.Partitions {
			if t.Topic == "" || p.Partition == nil || p.Leader == nil {
				return nil, false
			}
			f := blank
			f.Kind = Shown
			f.Partition = fmt.Sprint(t.Topic, "-", *p.Partition)
			f.State.Leader = *p.Leader
			if p.ISRs != nil {
				f.State.ISR = []int32{}
			}
			for _, replica := range p.ISRs {
				f.State.ISR = append(f.State.ISR, replica.ID)
			}
			f.Text = fmt.Sprintf("%stopic %s, partition %d, leader %d, isrs %v", from, t.Topic, *p.Partition, *p.Leader, f.State.ISR)
			facts = append(facts, f)
		}
	}
	return facts, a.From.ID != nil
}
