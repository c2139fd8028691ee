package mapping

// A LeaderScope says what a node leads if it answers as leader. The zero value is detected.
type LeaderScope string

// The scopes.
const (
	LeaderPerCluster LeaderScope = "cluster"
	LeaderPerKey     LeaderScope = "key"
)

// Order says what decides which of two events came first. The zero value is the file, unless
// its times contradict it.
type Order string

// The orders.
const (
	ByFile Order = "file"
	ByTime Order = "time"
)

// HasRevisions reports whether the mapping names a field with revisions.
func (m Mapping) HasRevisions() bool {
	patterns, _ := m.PatternsForRole("revision")
	return patterns != nil
}

// An OffsetReset says where a consumer without a committed offset begins, as Kafka's auto.offset.reset does.
type OffsetReset string

// The places at which a consumer may begin.
const (
	ResetToEarliest OffsetReset = "earliest"
	ResetToLatest   OffsetReset = "latest"
)
