package verdicts

// Incident is the episode (a period of wrong reads at one node) that all reports begin with, together with what a run
// knows about it. Like every episode, it explains a verdict and never changes it.
type Incident struct {
	Episode
	// Quotes are the lines that the servers logged about the incident. Only a run has them. In Go, checker.Check
	// leaves them empty.
	Quotes []Quote `json:"quotes,omitempty"`
	// Why says why the system behaves this way, and what a client can do about it. In Go, checker.Check leaves it
	// empty too.
	Why string `json:"why,omitempty"`
}

// QuoteKind says why an [Incident] quotes a line of a server's log.
type QuoteKind string

// The kinds of quotes.
const (
	// QuoteStepDown is the line in which a deposed leader gave up its role.
	QuoteStepDown QuoteKind = "step-down"
	// QuoteTakeOver is the line in which its successor began to lead.
	QuoteTakeOver QuoteKind = "take-over"
	// QuoteFatal is a panic or another fatal line.
	QuoteFatal QuoteKind = "fatal"
	// QuoteRare is a line of a kind that is rare in the run's logs. It may be unrelated to the
	// incident.
	QuoteRare QuoteKind = "rare"
)

// Quote is a line of a server's log. Quotes explain a verdict and never change it.
type Quote struct {
	Kind QuoteKind `json:"kind"`
	Node string    `json:"node"` // The server that logged the line.
	// AtMS is when the line arrived, on the history's clock.
	AtMS float64 `json:"at_ms"`
	Text string  `json:"text"` // The line itself.
}
