// Package histories is the implementation of histories. Users import the public package
// [github.com/stalemate-io/stalemate/histories], which offers the few names that recording needs.
//
// A history is what the clients of a system saw: the events of a run in the order in which
// they happened, and the operations built from them.
//
// The format is Jepsen's. A client's operation is two events: an invoke when the client
// sends it, and a completion when it learns the outcome: ok (it happened), fail (it
// certainly did not happen) or info (the outcome is unknown; it may still take effect at
// any later time, so the operation stays open to the end of the history, and its process
// id is never used again). The actions of the nemesis are recorded among them, under a
// process that is a name and not a number.
//
// Only the order of the events defines what happened before what. An invoke is recorded
// before the request leaves and a completion after the answer arrives, so intervals can
// only be wider than the truth and a violation found in them is real. Times measure lag;
// they never define the order.
//
// The package reads and writes histories in several formats (see Format), and records the
// operations of a live system (see Recorder). Package checker judges them.
//
// # The code
//
// The files, by what they are about:
//
//	values      value*.go, version.go, elements.go, quote.go, intern.go, names.go, pairs.go; datum.go and
//	            arena.go pack them
//	history     event.go, operation.go, history.go, transaction*.go, messages.go, offsets.go, labels.go,
//	            notes.go, time_order.go, origin.go, consumer_groups.go, group_logs.go
//	faults      fault*.go
//	leaders     term.go, role_*.go, repeated_claims.go, election.go, locks.go, shards.go
//	cluster     what further events say: members.go, cluster_names.go, guarantees.go, leader_only.go,
//	            ordered_per_key.go, revisions.go, store_has.go, client_caches.go
//	building    builder.go pairs events, with answers.go, chunks.go, clients.go, draft.go, keyed.go,
//	            named_processes.go, v1_leader_moves.go and final_reads.go
//	reading     read*.go, parse_*.go, format.go, source.go, stream.go, scan.go, records.go, fields.go,
//	            text_columns.go; errors are in input_error.go, misspelt.go and ambiguous_input.go
//	writing     recorder.go, writer.go, write_events.go, closing.go; log.go has a system's own log of writes
//
// Why they are built as they are:
//
//   - Operations are small and contain no pointers: names and values are indexes into the
//     history's tables. So many millions of them cost the garbage collector nothing. A Datum is
//     a value in eight bytes, and == on data compares values.
//   - Lists are stored once. Transactions read the same lists again and again, so
//     transaction.go stores the longest list of each key, and for each read only its length. In
//     JSONL, lists are compared with the stored ones, and requests with their answers, without
//     decoding them first (draft.go). messages.go stores a message as one step of a
//     transaction.
//   - Readers of all formats feed one Builder, which pairs events as they arrive and rejects
//     malformed input with its line number. A line of JSONL goes to parse_canonical.go,
//     parse_usual.go and parse_json.go, until one takes it. object_parser.go parses one line
//     of JSON. Tests compare the first two with
//     the last.
//   - A Recorder writes each event with one system call before the client continues, so a
//     killed run loses at most its last line. A closing line marks the file as complete.
//   - Faults and leaders are events too. Everything writes them through Fault and Leads, and
//     reads them through FaultSpans and Terms.
package histories
