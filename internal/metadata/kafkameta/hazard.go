package kafkameta

// HazardKind is the kind of a Hazard. Its text is also the key of its alarm.
type HazardKind string

// Hazard is a state that breaks the cluster, a migration or its rollback, although all copies may agree.
type Hazard struct {
	Kind   HazardKind `json:"kind"`
	Text   string     `json:"text"`
	Remedy string     `json:"remedy"`
}
