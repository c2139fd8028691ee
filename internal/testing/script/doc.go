// Package script is the notation in which tests write histories. A story is a list of steps, separated by
// semicolons or line ends. A "#" and a space begin a comment.
//
//	0s members a b c
//	0s a leads epoch=1
//	1s a write x 1                  # node a is asked to write 1 to the key x, and does
//	2s start-isolate a
//	4s b leads epoch=2 earliest=3.9s
//	5s b write x 2
//	6s..7s a read x 1 path=local    # asked at 6 s, and answered at 7 s
//	8s a write x 3 fail
//	9s stop-isolate a
//	final-reads
//
// A step has these parts. Only the function is required, so "write 1; read 1" is a story too.
//
//	TIME PROCESS: NODE TYPE FUNCTION KEY VALUE -> ANSWER OUTCOME NAME=VALUE...
//
// # Times
//
// A time has a unit, as in 1.5s or 20ms. A step without one begins 10 ms after the step before it began, and the
// first at 0. An operation lasts 1 ms, unless it has an end, as in 6s..7s, or a field such as lasts=15ms. Events
// are sorted by time. Events with the same time keep the order of the story.
//
// # Operations
//
// A step with a function of a built-in model is an operation, and makes an invoke and a completion. Any other
// function of a client stands in quotes. An operation has a client of its own, unless the step names one.
//
//	write 1 version=7
//	2: read 1                       # by client 2
//	cas x [1 2] info                # the outcome is ok, fail, info, or pending for no completion
//	b1 read t-0 b2/1 version=1
//	add 3; read #{1 2 3}
//	txn [[:append 1 5] [:r 2 [4]]]
//	send [[:send 1 5]] -> [[:send 1 [0 5]]]
//	"swap" 1 -> 0
//
// Keys and values are EDN, in which a bare word is a string. A missing value is nil. With an arrow, the invoke has
// the value and the completion has the answer. Without one both have the value, except that the invoke of a read,
// dequeue, pop, drain, generate or acquire has nil.
//
// With a type before its function, a step is only one event of an operation. It must name its client.
//
//	0: invoke write 1; 1: invoke read; 1: ok read 1; 0: info write 1
//
// # Faults and events of the cluster
//
// These make one event of type info. The words after the function are its value, as a list.
//
//	start-kill a b; stop-kill       # of the nemesis, as are start, stop, kill, restart, pause, resume and heal
//	final-reads settled=false
//	a leads key=x epoch=2           # of the cluster, as are claims, resigns and works
//	members a b c role=broker
//	leader-only primary writes=true
//	guarantees returns-following
//	nemesis: "bump-clock" value={a 100}
//
// # Fields
//
// NAME=VALUE sets any other field of docs/reference/file-formats.md, or an extra one. The process, node, key and value can be
// given in this way too. The value of earliest is a time. Only the completion of an operation has its version and
// error, and both events have the other fields.
//
// # Defaults
//
// The step "default" makes no event. It gives fields to the later operations that lack them.
//
//	default key=x path=sync lasts=0s
//	default process=0               # an operation that does not end with ok still has a client of its own
//	default every=1s                # instead of 10 ms
//	default timed=false             # times only order the events, and the history has none
package script
