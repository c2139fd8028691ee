package histories

import "regexp"

// This file keeps old stored runs readable. Normally the completion of a write must have the same
// value as its invocation, and the Builder reports a difference. But runs in format version 1
// recorded a request to move a Kafka partition's leader as a write with two different values:
//
//	invoke  write "elect b3"
//	ok      write "b3/1"        the new leader and its epoch, which is what reads return

var (
	v1MoveRequest = regexp.MustCompile(`^(elect|reassign) b\d+$`)
	v1MoveResult  = regexp.MustCompile(`^(b\d+|none)/\d+$`)
)

// isV1LeaderMove reports whether a write with this invoked value (argument) and completed value
// (answer) is such a request. It goes by the values, because a history file has no version and may
// be read without its run.json.
func (b *Builder) isV1LeaderMove(argument Datum, answer Value) bool {
	if answer.kind != StringKind || !v1MoveResult.MatchString(answer.text) {
		return false
	}
	invoked := b.data.Unpack(argument)
	return invoked.kind == StringKind && v1MoveRequest.MatchString(invoked.text)
}
