package histories

import "regexp"

var (
	v1MoveRequest = regexp.MustCompile(`^(elect|reassign) b\d+$`)
	v1MoveResult  = regexp.MustCompile(`^(b\d+|none)/\d+$`)
)

// isV1LeaderMove reports whether a write is a request for another leader as runs of version 1
// recorded it: "elect b3" is invoked, and the answer "b3/1" is what was written. Their histories
// have no version, and are also read without run.json.
func (b *Builder) isV1LeaderMove(argument Datum, answer Value) bool {
	if answer.kind != StringKind || !v1MoveResult.MatchString(answer.text) {
		return false
	}
	invoked := b.data.Unpack(argument)
	return invoked.kind == StringKind && v1MoveRequest.MatchString(invoked.text)
}
