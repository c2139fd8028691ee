// Package checker decides how consistent a history is: linearizable (every read saw the
// newest acknowledged write), ordered lag (some reads were old, but one order explains
// them all), divergent (no single order explains what was observed) or undecided (with
// the reason).
//
// Most programs need only its types, such as [Verdict], and perhaps [NewModel] for a data type of their own. Start with
// [github.com/stalemate-io/stalemate.Check].
//
// It is a library of pure functions: a History in, a Verdict out. It reads the clock only
// to keep its time budget, writes nothing and logs nothing.
//
// Check runs all checks and combines their results in one Verdict. An answer is never a guess:
// what could not be decided is Undecided, with a reason, and a history in which nothing could be
// checked is an error.
//
// # For those who change it
//
// This package has the steps of a check, and the rules that turn findings into a result. The checks themselves are in the
// packages below internal, each of which answers the one question that its comment names. The types of the result
// are in the module's package internal/verdicts, and aliases.go names those that users need.
//
//	check.go, steps.go    the steps of a check, in the function checkInSteps
//	draft.go              the result while the check is under way
//	paths*.go, with_log.go   which checks are run: for each read path, and with the system's own log
//	conclude.go           the only file that sets the class and the answer of a result
//	decide.go             applies the requirements to the facts about the whole history
//	doubts.go             why the history shows less than it seems to
//	reason.go, warnings*.go, ignored_input.go, divergences*.go   put the result into words
//
// # Staleness without versions
//
// The history may leave the order of some writes open, or contradict every order. Then a write
// counts as missed if it was invoked after the returned value was known, so the numbers are lower
// bounds. A read of a value that was written more than once is stale if a newer value was known than
// each write that it may have seen. A limit on staleness holds if one order of the writes keeps it.
//
// # Lost writes
//
// With the system's own log, reads are checked as if the lost writes had failed. A transaction is
// lost if all of its writes are missing, or any element that it appended.
//
// Without a log, [Check] uses the final reads. For lists, it makes a log from them.
// For registers with unique values, package internal/loss lists what proves that a write was rolled back.
// An old answer alone is no proof, because the node may still be applying its log. The system must
// have settled or gone on without the write.
//
// A lost element of a list violates every level. A write that the next leader lacks violates ordered lag.
// An element of a set that is missing after the event final-reads violates ordered lag. If it is
// missing in the last read of a history without that event, it may only be late, as any other write.
//
// # Episodes and witnesses
//
// Of the reads that prove a contradiction, an episode counts the last one as contradictory. For
// transactions, only the proofs in the verdict count.
//
// The witness of a divergent set or counter holds however old its reads are. That of a key-value
// also has the reads that show where its appends took effect. A witness that is cut to its last
// six operations is not confirmed by porcupine.
//
// The episode of a deposed leader ends at the last sign that it led. Other episodes end when the node has
// caught up with the writes that it missed during a fault. Without such a fault, they end after a
// second without a stale read. Answers that contradict earlier ones begin a new episode.
//
// # Causes
//
// Episodes and anomalies name a fault only if it touched the nodes concerned, between the last good
// observation and the first bad one. If several did, they list them all.
//
//   - A node that lags is concerned, and so is its leader. If the history names no leader, the node
//     that acknowledged the missed write stands for it. Lag of up to 100 ms, or of twice what the node
//     has shown without a fault, is no bad observation yet.
//   - For a node that went back, the observations are the two reads.
//   - For a deposed leader, only that node is concerned, until the takeover.
//   - For any other anomaly, the nodes of its proof and their leaders are concerned.
//
// A fault without targets may have touched any node. A fault with two targets that takes no time is
// taken for a lost or late message from the first to the second. It can set a node back if it was sent
// after the old value was written.
//
// # Shortened witnesses
//
// The witness for a counter may begin with a read of 40 instead of the 40 additions before it. Banks
// and the model registers are shortened in the same way.
//
// # Reads at an old leader
//
// A change of leader counts reads until the old leader is seen to step down, or until 100 ms after its
// fault has ended, whichever is later. A read that waits at a paused leader counts. A killed leader
// is not reached.
package checker
