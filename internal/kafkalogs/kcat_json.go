package kafkalogs

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// This file parses the JSON that kcat -L -J prints. Each object is one broker's answer to a request
// for the cluster's metadata. It yields the same facts as the text form in kcat.go: one Fact
// for each topic and each partition. All facts of an answer point to one logfact.Detail, whose field
// Copy collects that broker's copy of the metadata, with the lines to quote as evidence.

// kcatMark is the JSON key by which that output is recognized.
const kcatMark = `"originating_broker"`

// kcatJSON collects the lines of one JSON object. kcat prints a single line, but jq may have spread
// it over many.
type kcatJSON struct {
	text  strings.Builder
	first int // the number of the object's first line, or 0 outside an object
	depth int // the number of open braces
	// isOfKcat means that one of the object's lines so far has kcatMark.
	isOfKcat bool
}

// addLine collects a line if it begins or continues an object, and reports whether the object is
// now complete.
func (k *kcatJSON) addLine(text string, line int) bool {
	if k.first == 0 {
		start := strings.IndexByte(text, '{')
		isFromKcat := start >= 0 && strings.Contains(text, kcatMark)
		mayBeFromJQ := text == "{" // takeFacts looks for kcatMark once the object is complete
		if !isFromKcat && !mayBeFromJQ {
			return false
		}
		text = text[start:]
		k.first = line
	}
	if k.text.Len() <= longestAnswer { // bound the memory; the truncated text will fail to parse
		k.text.WriteString(text)
	}
	k.isOfKcat = k.isOfKcat || strings.Contains(text, kcatMark)
	k.depth += strings.Count(text, "{") - strings.Count(text, "}")
	return k.depth <= 0
}

// kcatAnswer is one broker's answer.
type kcatAnswer struct {
	From struct {
		ID   *int32
		Name string
	} `json:"originating_broker"`
	Query        struct{ Topic string }
	ControllerID *int32
	Brokers      []struct {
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

// ids returns the brokers' ids, or nil if the answer lacks the list.
func (list kcatReplicas) ids() []int32 {
	return xslices.ConvertAll(list, func(replica struct{ ID int32 }) int32 { return replica.ID })
}

// takeFacts parses the collected text, and resets k. The text may hold several answers, because
// kcat does not end its output with a newline. Each fact starts as a copy of blank. If an answer is
// damaged, damagedLine is the number of the text's first line; otherwise it is 0. next is what
// the shell printed after the answers, on the same line.
func (k *kcatJSON) takeFacts(blank Fact) (facts []Fact, damagedLine int, next string) {
	text := strings.TrimRight(k.text.String(), ",]") // left over from an array, as jq -s prints it
	blank.Line = k.first
	*k = kcatJSON{}
	if !strings.Contains(text, kcatMark) {
		return nil, 0, ""
	}
	for text != "" {
		var answer kcatAnswer
		in := json.NewDecoder(strings.NewReader(text))
		err := in.Decode(&answer)
		more, isComplete := answer.toFacts(blank)
		if err != nil || !isComplete {
			return facts, blank.Line, ""
		}
		facts = append(facts, more...)
		text = strings.TrimLeft(text[in.InputOffset():], ", ")
		if text != "" && !strings.Contains(text, "{") {
			return facts, 0, text
		}
	}
	return facts, 0, ""
}

// toFacts returns a fact for each topic and partition in the answer, preceded by a Listing fact if
// kcat asked for all topics. Their texts are summaries, since the JSON is too long to quote.
// isComplete is false if a required field is missing.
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
	if id := valueOr(a.ControllerID, NoLeader); id >= 0 { // old brokers name none
		answer.Copy.SetController(id, quoteLine(&blank, fmt.Sprint(from, "controller ", id)))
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
