package kafkameta

// HazardKind is the kind of a Hazard. Its text also begins the key of its alarm. In Go, package kafkacompare has the kinds.
type HazardKind string

// Hazard is a state that breaks the cluster, a migration or its rollback, although all copies may agree.
type Hazard struct {
	Kind HazardKind `json:"kind"` // The kind of the hazard. A late voter is "voter-gone" or "voter-behind".
	Text string     `json:"text"` // What is wrong, in words.
	// Nodes are the nodes at fault, by the names that reports use. It is empty if the hazard is about the whole cluster.
	Nodes []string `json:"nodes,omitempty"`
	// Remedy is a text of remedy.go, or "" if no safe one is known. It is not stored, because it is safe only in the
	// state in which it was found.
	Remedy string `json:"-"`
	// Explanation is what is known of its cause or its danger.
	Explanation string `json:"explanation,omitempty"`
	// ExplainsDifferences means that the hazard keeps changes from reaching the copies, so that their differences follow from it.
	ExplainsDifferences bool `json:"explains_differences,omitempty"`
}
