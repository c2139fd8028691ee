package checker

// Outage is a period in which clients tried, and no write or no read succeeded on any node.
type Outage struct {
	// Of says what did not succeed.
	Of Service `json:"of"`
	// FromMS and ToMS are milliseconds since the start of the run. The checks always set both.
	FromMS *float64 `json:"from_ms"`
	ToMS   *float64 `json:"to_ms"`
	// Text describes the outage in a sentence.
	Text string `json:"text"`
}

// Service is what an outage denies to clients.
type Service string

// The services.
const (
	Writes Service = "writes"
	Reads  Service = "reads"
)
