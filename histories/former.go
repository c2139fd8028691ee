package histories

import "regexp"

var (
	formerRequest = regexp.MustCompile(`^(elect|reassign) b\d+$`)
	formerLeader  = regexp.MustCompile(`^(b\d+|none)/\d+$`)
)

// formerMove reports whether a write is a request for another leader as runs of version 1
// recorded it: "elect b3" is invoked, and the answer "b3/1" is what was written. Their histories
// have no version, and are also read without run.json.
func (b *Builder) formerMove(argument Datum, answer Value) bool {
	if answer.kind != StringKind || !formerLeader.MatchString(answer.text) {
		return false
	}
	invoked := b.data.Unpack(argument)
	return invoked.kind == StringKind && formerRequest.MatchString(invoked.text)
}
