// Package verify confirms passes. It receives a history and a certificate, and returns an error unless the certificate
// shows what is claimed. It searches for nothing, and shares only package histories with the checks, so a bug in a
// check cannot also be here. Each function follows one definition. docs/reference/verdict.md defines levels,
// staleness and outages. The definitions for leaders and lost writes are below.
//
// Operations are given as indexes into History.Operations. A position is the index of an event in the history, as in
// Operation.Invoked and Operation.Completed.
//
// # Passes about leaders
//
// The verifier confirms each pass of --fail-on stale-leader, --fail-on untested and --max-overlap. It gets the history
// as it was recorded, and finds the leaders by the following definitions. The assumptions that they name are listed in
// docs/reference/verdict.md.
//
// # Terms of leaders
//
// The cluster, a shard or a key may each have leaders of its own. An epoch is the system's number for a term, as in the
// field "term" of an answer. A term begins with the first of these to show it:
//
//   - the event "leads"
//   - an answer with a higher epoch than any before, whatever the role of its node
//   - an answer as leader without such an epoch, from another node than the latest leader
//
// In the last case the term is doubtful if the node had led before and was not seen to step down. It may still be in
// its old term.
//
// Once any answer has shown an epoch, a later answer in a lower epoch comes from a deposed side.
//
// A node has the role from the start of its term, from the event "claims" or from an answer as leader. It has it until
// the event "resigns", an answer as follower, or its next term that is not doubtful. A resignation does not count if it
// was recorded while the node was dead. An answer as leader has that role, or is to an operation that the event
// "leader-only" lists.
//
// The verifier takes the terms that it finds for all terms. Whether one may be missing is decided by the checks, which
// name the assumption "all-takeovers".
//
// # The first write
//
// A write went to a later leader than a term's own if its answer has a higher epoch. Without epochs, it must have
// gone to another node, which did not keep the role of an even older term, after the term may have been over. That is
// when the next term that is not doubtful was shown. It is earlier if that term has the field "earliest", or if a fault
// had cut off, paused or killed the old leader. It is then the later of that field and of 100 ms after the fault took
// effect.
//
// The first write is the first acknowledgement of such a write. If the write of a register times out or takes over 100
// ms, a read of its value counts too, unless the value was written twice.
//
// # Late answers
//
// An answer is late if a deposed leader may have given it.
//
//   - An answer with the epoch of the latest term is never late.
//   - An answer from a deposed side is late if it is as leader, acknowledges a write, or has no role while that epoch's
//     leader is unknown.
//   - Any other answer as follower is never late, so a follower that is behind in its epoch only lags.
//   - Any other answer is late if its node had the role, and another node's term or the first write was shown before it
//     arrived.
//   - An answer that names no node is late if it would be late at any node.
//
// A node that had stepped down and is seen with the role again may be in its next term, if that is recorded later. Its
// answers are not late from 1 s before that term's "earliest", or at all if the term has no such field.
//
// A late answer shows the old role if it is as leader, or if the node claimed the role afterwards, unless the node may
// have been elected again. An answer from a deposed side always does, if it is as leader or acknowledges a write. Any
// other late answer may be explained by an assumption:
//
//   - "returns-following" explains it if the node had been killed.
//   - "up-to-date-follows" explains it if the node had returned a later leader's write, or a sum that needs one.
//   - "answer-order" explains it if the node had begun a doubtful term.
//
// # The condition stale-leader
//
// The verified order of the operations says which reads are stale. If there is no such order, every read counts as stale,
// except a read of a register in which no other value became known between the sending of its write and its own start.
// That applies to each step of a transaction too. If a read counts as stale only for lack of an order, the condition is
// undecided.
//
// The verifier applies these rules, and returns the error in parentheses if one is broken:
//   - No stale read is late, unless an assumption explains it that the history declares with the event "guarantees".
//     ([ErrStaleAtOldLeader])
//   - No stale read is the answer with which a node that had stepped down replaces another, unless an epoch or an event
//     "leads" shows that term, or "answer-order" is declared. ([ErrStaleAtOldLeader])
//   - The key of each stale read has a known term, unless a follower answered. ([ErrStaleUnderNobody])
//
// # The limit on overlaps
//
// The overlap of a late answer runs from the first write to its arrival. It ends earlier if the node was paused or
// killed while the operation was under way. If the node resigned meanwhile, only an answer as leader counts, up to the
// resignation. If a stale read precedes any first write, but a write has timed out since the old term began, its
// overlap runs from the takeover.
//
// The verifier's bound is the longest such overlap, and a shorter limit does not hold. These answers are left out:
//
//   - a stale read that a declared assumption explains
//   - any other answer that an assumption explains, if the history declares it or the pass names it
//
// For the second kind, "up-to-date-follows" also explains any read, and "rightful-writes" any write. They do not if the
// node was still cut off, or if the answer shows the old role after the next term was shown.
//
// The verifier applies these rules, and returns the error in parentheses if one is broken:
//   - An old leader whose answer in an overlap was stale, showed the old role or came while it was cut off, is then
//     seen to stop before the fault that separates it from its successor begins to heal. It steps down, is elected
//     again, finishes a shutdown, returns a later leader's write, or does not serve a request within 100 ms.
//     ([ErrNotSeenToStop])
//
// # The condition untested
//
// The checks cite a write and a read.
//
// The verifier applies these rules, and returns the error in parentheses if one is broken:
//   - Both are operations of the history. ([ErrNoTestCited])
//   - The write may be under a later leader than the node of the read, and was acknowledged or returned by a read.
//     ([ErrNoLaterWrite])
//   - The read is of a key of the write, and was sent after that. ([ErrNoReadOfWrite])
//   - The node answered the read as leader, but not of a later term. Or it had not been killed, and either had the role
//     and did not answer as follower, or was under a fault that began before the takeover was known.
//     ([ErrTakeoverWasKnown])
//
// If the checks have found a stale read at a deposed leader, it is enough that some read is late ([ErrNoLateRead]).
//
// # Passes about lost writes
//
// The verifier confirms each pass of --fail-on lost-writes and --fail-on divergence in a history that is not
// linearizable. It gets the history as it was recorded and an order of each key. It replays that order, and applies the
// following definitions.
//
// # Misses
//
// A miss is a read together with the first write that was acknowledged before it, and that comes after its state in the
// order:
//
//	write 1 at n1; write 2 at n1; read 1 at n2
//
// The reader is the node of the read, n2. The holder is the node on which the write depends until it is replicated, n1:
//
//   - If the write was answered as leader, the holder is its own node.
//   - If the write was answered with an epoch, or as follower, the holder is the leader of that term.
//   - If the write went to an old leader that resigned only afterwards, or that was alone behind a partition, the
//     holder is its own node.
//   - If the write went to the next leader, and the previous one acknowledged no later write, the holder is its own
//     node.
//   - For any other write, the holder is the latest leader, or its own node if the event "leader-only" lists writes.
//
// Terms are defined in the section "Terms of leaders". If the history names no leader, each node's time of
// acknowledging writes is a term, unless nodes take turns. The reader has led if it has had a term since the holder's,
// or if it still leads in the holder's term.
//
// # The condition lost-writes
//
// A miss is cleared if the system's own record, which is its complete log or the event "store-has", has every write
// that the read lacks. Any other miss must keep these rules:
//   - If the read is final, some final read has the write or a later one. Nodes that are only caches are exempt.
//     ([ErrFinalReadsLackWrite])
//   - If the reader has led, it applies the write late or was deposed unnoticed, or the write is shown to be kept.
//     ([ErrLeaderLacksWrite])
//   - Otherwise the holder was undisturbed, the reader had its own fault or was deposed unnoticed, or the write is
//     shown to be kept. ([ErrWriteMayBeLost])
//
// A pass that rests only on the log needs every acknowledged write there for certain, as often as it was acknowledged,
// and with no other value at its version ([ErrLogMayLackWrite]).
//
// # Misses that say nothing about the write
//
// The rules above use these definitions:
//   - "The holder was undisturbed" holds if by the time of the read it had not been replaced or killed, and it was not
//     cut off when it got the write. Without named leaders, it must also have acknowledged a write less than 5 s before
//     the read or later, unless the reader had a fault.
//   - "The reader had its own fault" holds if a fault between the write and the read names the reader, and not the
//     holder.
//   - "The reader was deposed unnoticed" holds if it is the holder, another node acknowledged the write without an
//     epoch, and it was replaced without being killed or acknowledging a further write. It has not been elected again.
//   - "The leader applies the write late" holds if it is the holder in the same term, had no such kill or partition,
//     and lacks only its own writes, for less than 5 s. A follower acknowledged the write, or the path is known to lag.
//     Without named leaders, the reader counts as that follower if another node had returned the write first.
//
// A write that a former leader acknowledged counts as forwarded only if that node had resigned or knew a later epoch,
// or if the event "guarantees" declares an assumption that makes it a follower.
//
// A path is known to lag if one of its reads lacked a write that the same node returned later.
//
// # Evidence that a write was kept
//
// A witness is another read that contains the write. In a register it may instead return a later write that the same
// holder took before the miss, with no kill in between. A write of unknown outcome counts if it went to the same node,
// and its client had not given up before the lacked write.
//
// If the reader has led, a witness counts if it is at the reader after the miss, or at a later leader. An earlier read
// at the reader counts if it was on another path, in the same term, with no kill since. No other write may explain its
// value or sum.
//
// If the reader has not led, a witness counts if it is:
//   - at the reader after the miss.
//   - at the holder while that is not deposed. If it came before the miss, the holder was not killed, cut off or
//     replaced in between.
//   - at a third node. After a takeover, that node has taken over, or answered in a later term and was not cut off with
//     the holder.
//   - at an unnamed node. After a takeover, the read is final, follows a kill of the holder, or shows a write of a
//     later term.
//
// So a follower that had the write only before a failover is no witness. It drops the write if the next leader lacks
// it.
//
// Two more things show that a write was kept:
//
//   - The next version follows. Take the first later write that cannot have been lost along with it, so not one that a
//     deposed leader may have committed after it. Each version between the two belongs to exactly one write, and no
//     write of unknown outcome at another node is left over. A version that was given to another key is therefore a
//     loss, unless the history shows that each key counts its own. Versions show nothing if the reader had taken over
//     and acknowledged a write of its own before the miss.
//   - Only a cache lacks it. A path that is known to lag lacks the write for less than 5 s, and a path without any miss
//     returns it afterwards.
//
// # Orders of a part of the history
//
// A history may lose no write although no order explains it, as when a cache goes back. The order may then leave out:
//
//   - An acknowledged write, if the system's own record has it. ([ErrWriteLeftOut])
//   - All reads of registers on a path, if the order has the reads of another path. For each read, some state has its
//     value and version, and follows no write that began after the read. It is given the newest such state, and its
//     miss is judged as above. ([ErrReadLeftOut])
//   - A read of a set, counter or bank, if a later or final read in the order contains every write that was
//     acknowledged before it. After a takeover, that read is final or at the latest leader. ([ErrReadLeftOut])
//
// # The condition divergence
//
// The pass needs a verified order of all reads, which is the level "ordered-lag", and no miss that may show a loss.
//
// The verifier applies these rules, and returns the error in parentheses if one is broken:
//   - A node's last read of a key on a path has not been stale for 5 s with no fault in force. A former leader is
//     exempt if only leaders serve that path, and another node answered there later. ([ErrNodeLooksStuck])
//
// The rule does not apply if the anomaly "stuck" is allowed.
package verify
