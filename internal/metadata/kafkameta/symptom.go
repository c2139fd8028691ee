package kafkameta

import (
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
)

// Symptom is one way in which one node is wrong. It stays the same while the items that show it and their ages change, so a
// running watch can recognize a cause by its symptoms. A cluster can have only a few for each node.
type Symptom struct {
	// Kind is WrongMetadata, a Field, a HazardKind or another short name with hyphens.
	Kind string
	// Node is a name as in reports, or "" if no single node is at fault.
	Node string
}

// WrongMetadata is the kind of symptom of a node that is wrong about topics, leaders or brokers, or about its own role.
const WrongMetadata = "metadata"

// Key returns a name for an alarm, such as "broker-3", "acl-broker-2" or "no-active-controller".
func (s Symptom) Key() string {
	node := strings.ToLower(strings.ReplaceAll(s.Node, " ", "-"))
	switch {
	case node == "":
		return s.Kind
	case s.Kind == WrongMetadata:
		return node
	}
	return s.Kind + "-" + node
}

// Phrase returns the kind in words, such as "wrong ACLs" or "no active controller".
func (s Symptom) Phrase() string {
	if s.Kind == WrongMetadata {
		return "wrong or outdated metadata"
	}
	if items := Field(s.Kind).Plural(); items != "" {
		return "wrong " + items
	}
	return strings.ReplaceAll(s.Kind, "-", " ")
}

// Symptoms returns a symptom for each node of a hazard, or one for the whole cluster.
func (h *Hazard) Symptoms() []Symptom {
	if len(h.Nodes) == 0 {
		return []Symptom{{Kind: string(h.Kind)}}
	}
	return xslices.ConvertAll(h.Nodes, func(node string) Symptom { return Symptom{Kind: string(h.Kind), Node: node} })
}

func symptomKind(field Field, isUnapplied bool) string {
	switch {
	case isUnapplied:
		return "unapplied-" + string(field)
	case field == FieldActingLeader, !field.IsSetting() && !field.isOfReplica():
		return WrongMetadata
	}
	return string(field)
}

// addSymptoms adds the symptoms of some differences to a list that has each once.
func addSymptoms(symptoms []Symptom, differences []Difference) []Symptom {
	for i := range differences {
		d := &differences[i]
		kind := symptomKind(d.Item.Field, d.IsUnapplied)
		for _, source := range d.Differing {
			symptoms = xslices.AppendNew(symptoms, Symptom{Kind: kind, Node: source.Name})
		}
	}
	return symptoms
}
