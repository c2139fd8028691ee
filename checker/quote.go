package checker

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
	Node string    `json:"node"`
	// AtMS is when the line arrived, on the history's clock.
	AtMS float64 `json:"at_ms"`
	Text string  `json:"text"`
}
