package kafkalogs

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/stalemate-io/stalemate/internal/kafkameta"
	"github.com/stalemate-io/stalemate/internal/logfact"
)

// kcatMark is the key by which the output of kcat -L -J is known.
const kcatMark = `"originating_broker"`

// kcatJSON collects the output of kcat -L -J, which is one line unless jq has spread it out.
type kcatJSON struct {
	text  strings.Builder
	first int // the line in which the text begins, 0 outside an object
	depth int
}

// addLine takes a line, and reports whether it completes an object.
func (k *kcatJSON) addLine(text string, line int) bool {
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
	Query   struct{ Topic string }
	Brokers []struct {
		ID   int32
		Name string
	}
	Topics []struct {
		Topic, Error string
		Partitions   []struct {
			Partition, Leader *int32
			Replicas, ISRs    kcatReplicas
		}
	}
}

type kcatReplicas []struct{ ID int32 }

// ids returns nil if the answer lacks the list.
func (list kcatReplicas) ids() []int32 {
	if list == nil {
		return nil
	}
	ids := make([]int32, len(list))
	for i, replica := range list {
		ids[i] = replica.ID
	}
	return ids
}

// takeFacts returns the facts of the collected text, which are copies of blank, and forgets the
// text. It may hold several answers, because kcat ends none with a newline. unread is the
// line of an answer that is damaged, or 0.
func (k *kcatJSON) takeFacts(blank Fact) (facts []Fact, unread int) {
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
		more, isComplete := answer.toFacts(blank)
		if err != nil || !isComplete {
			return facts, blank.Line
		}
		facts = append(facts, more...)
		text = strings.TrimLeft(text[in.InputOffset():], ", ")
	}
	return facts, 0
}

// toFacts returns what an answer says. Their texts are summaries, since the line is too long to quote.
func (a *kcatAnswer) toFacts(blank Fact) (facts []Fact, isComplete bool) {
	answer := newKcatAnswer(valueOr(a.From.ID, Unknown), a.From.Name, &blank)
	blank.Node = answer.Copy.Broker
	blank.Detail = answer
	from := "from " + a.From.Name + ": "
	var brokers []int32
	for _, b := range a.Brokers {
		brokers = append(brokers, b.ID)
		answer.Copy.SetBroker(b.ID, map[string]string{"": b.Name}, quoteLine(&blank, fmt.Sprintf("%sbroker %d at %s", from, b.ID, b.Name)))
	}
	answer.Copy.HasAllBrokers = a.Brokers != nil
	answer.Copy.Lines[logfact.AllBrokers] = quoteLine(&blank, fmt.Sprint(from, "brokers ", brokers))
	if a.Query.Topic == "*" {
		f := blank
		f.Kind = Listing
		f.Text = from + "all topics"
		answer.Copy.HasAllTopics = true
		answer.Copy.Lines[logfact.AllTopics] = quoteLine(&f, f.Text)
		facts = append(facts, f)
	}
	for _, t := range a.Topics {
		f := blank
		f.Text = fmt.Sprintf("%stopic %s, %s", from, t.Topic, cmp.Or(t.Error, fmt.Sprint("partitions: ", len(t.Partitions))))
		addListedTopic(answer, t.Topic, len(t.Partitions), t.Error, f.Text, &f)
		facts = append(facts, f)
		for _, listed := range t.Partitions {
			if t.Topic == "" || listed.Partition == nil || listed.Leader == nil {
				return nil, false
			}
			p := kafkameta.NewPartition(*listed.Partition)
			p.Leader = *listed.Leader
			p.Replicas = listed.Replicas.ids()
			p.ISR = listed.ISRs.ids()
			f := blank
			f.Text = fmt.Sprintf("%stopic %s, partition %d, leader %d, replicas %v, isrs %v", from, t.Topic, p.Index, p.Leader, p.Replicas, p.ISR)
			addShownPartition(answer, t.Topic, p, f.Text, &f)
			facts = append(facts, f)
		}
	}
	return facts, a.From.ID != nil
}
