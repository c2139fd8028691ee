package watch

// Alarm is the beginning of an alarm, or its end, for whoever keeps its evidence.
type Alarm struct {
	// Key identifies the alarm from its beginning to its end.
	Key string
	// Over reports that it has ended.
	Over bool
	// Findings are what the rounds have seen of its cause, the worst first. There may be none.
	Findings []Finding
	// Text says in a sentence what happened.
	Text string
}
