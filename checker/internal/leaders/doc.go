// Package leaders decides who acted as leader when. From that it answers the conditions on stale
// leaders, and on overlaps of two leaders.
//
// A stale read alone does not show whether its node was a deposed leader or a lagging follower.
// Episodes, failovers and conditions all need to know, so they all use one [Timeline], and cannot
// disagree.
//
// # The question
//
// Here is the typical case:
//
//	n1 leads         n1's term begins, and n1 has the role: it takes itself for the leader
//	write 1 at n1
//	n1 is cut off
//	n2 leads         a takeover: n2's term begins, and n1 is replaced
//	write 2 at n2
//	read 1 at n1     n1 is replaced but still has the role, so it is deposed
//	n1 resigns       n1 gives up the role, which ends its tenure
//
// So a term is the time from one takeover to the next. A tenure is an unbroken time in which one node
// has the role, and it can outlast the node's term. The cluster, a key or a shard may each have a
// leader of its own. Each of these is a leadership, with its own terms.
//
// A node serves an operation at some moment between request and answer. We say that a deposed leader
// served the operation if two things are true: the node had the role at that moment, and it had been
// replaced by the time of the answer. If a pause delayed the answer, the node must have been
// replaced before the pause. Otherwise it may have served the operation as the rightful leader.
//
//   - A stale-leader read is a stale read that a deposed leader served, like the read of 1 above.
//   - The overlap says for how long a deposed leader went on. Above, it runs from the write of 2 to
//     the read of 1. In general it begins when the first write under any later leader is known, and
//     ends with the deposed leader's last read or write.
//   - An overlap ends at the latest when the node resigns. If an answer that only a leader gives
//     arrives after the resignation, the overlap counts up to the resignation. Other late answers do
//     not count.
//   - An overlap is within a limit only if the leader was seen to stop by itself. If a heal, a kill,
//     a pause or the end of the history stopped it, it might have gone on (cut_short.go). So might
//     a leader that kept the role after clients had left it (failover_end.go).
//
// A history rarely records every change of role, so several courses of events may fit it. If they all
// agree on whether a deposed leader served an operation, the answer is yes or no. If they disagree,
// assumptions may rule some of them out, and the answer then names these assumptions. If they still
// disagree, the operation is called open.
//
// # Events
//
// The recorder is the program that wrote the history. It notes roles with three events: "leads" when
// a node has taken over, "claims" when a node says that it still leads, and "resigns" when a node has
// given up the role.
//
// A recorder that polls notices each change late. If it polls at 4 s and at 5 s, it can write an
// event with the time 5 s, and with 4 s in the field "earliest" of the history file. The change
// happened between the two. An event with that field is called dated.
//
// A history may also have a role on each answer, or polls of whom each node takes for the leader.
// Readers only pass these on. [WithInferredTerms] turns them into the three events, before any check.
// It starts in role_answers.go. An answer may also have an epoch. Once any answer has shown an epoch, a later
// answer in a lower one comes from a deposed side (epochs.go).
//
// # Facts
//
// Some answers need no assumption. Each row below continues the history "n1 leads; write 1 at n1; n2
// leads; write 2 at n2". It gives the kind of evidence, the further events, and whether a deposed
// leader served the read of 1. A leader-only path is a way to read that followers refuse.
//
//	n1's own report    read 1 at n1; n1 claims              yes: n1 cannot have lost the role and got it back
//	                   n1 resigns; read 1 at n1             no
//	a leader's answer  read 1 at n1, on a leader-only path  yes, whatever n1 returned before
//	a refusal          n1 refuses that path; read 1 at n1   open, even if an undated "n1 resigns" follows
//	n1's death         n1 is killed                         no overlap; a restart may bring the role back
//
// A takeover happened before its event "leads". If that event is dated, the takeover happened after
// "earliest". Otherwise it is only known to be after the previous "leads", and after the node's last
// report of its role.
//
// The events "claims" and "resigns" refer to the node's last recorded term. If a node is seen with
// the role after it resigned, it has resumed the role.
//
// A recorder may miss a whole term. That is ruled out between two terms with consecutive epochs,
// such as 7 and 8. It is also ruled out if the history lists the cluster's members and dates each
// "leads", which we take as a sign that the recorder watched every node. A recorder that says that
// it polled does not get this credit, since a short term can fit between two polls.
//
// A kill that is only guessed from the name of a fault does not count if its target goes on answering
// (guessed_kills.go).
//
// # Assumptions
//
// Package verdicts states each assumption in a sentence, and has a constant for it, such as
// AssumeAllTakeovers. Each row below names an assumption, continues the same history,
// and gives the answer that the assumption leads to:
//
//	all-takeovers       read 1 at n3                                         no: nothing suggests that n3 ever led
//	timely-resignation  read 1 at n1; n1 resigns, without earliest           yes
//	returns-following   n1 is killed and restarts; read 1 at n1              no, if it is declared
//	up-to-date-follows  read 2 at n1; read 1 at n1                           no, if it is declared
//	leader-only         n3 refuses the path, or n1 is cut off; read 1 at n1  yes, unless a follower serves the path
//	held-request        n1 is paused; the read waits, and returns 1          yes
//	isolation           n1 is cut off; n2's write comes before "n2 leads"    n2 had taken over by then
//	rightful-writes     the write of 2 names no node                         it went to n2
//	answer-order        read 1 at n1, which answers as leader without epoch  yes: n1 was not elected again
//
// An assumption never overrides a fact. If the history contradicts an assumption anywhere, no answer
// about that history uses it. A history may also declare that its system guarantees an assumption.
// Answers then use that assumption without naming it.
//
// returns-following, up-to-date-follows and answer-order clear a stale read only if the history declares them. Undeclared,
// they only keep other answers out of an overlap.
//
// # Proofs
//
// A function whose name begins with "prove" returns the [Assumptions] under which its statement is
// true. The result is NoAssumptions if the statement needs none, and unproven if nothing shows the statement.
// unproven does not mean that the statement is false.
//
//	p | q                 proves that two statements are both true
//	prover.choose(p, q)   is the better of two proofs of one statement
//	prover.accepts(p)     p needs nothing that the history contradicts, so an answer may rest on it
//	isProven(p)           there is some evidence, although its assumptions may be contradicted
//
// In names, "possible" is what the facts allow, and "likely" is what remains under all-takeovers.
//
// # Stages
//
// [NewTimeline] runs these stages. Each takes the results that it needs, and returns a type of its own.
//
//	stage               result            question                                    file
//	indexHistory        indexedHistory    what was recorded, by leadership and node?  indexed_history.go
//	indexFirstReads     FirstReadIndex    which writes were read before their ack?    first_reads.go
//	findTenures         tenureTable       when did each node have the role?           tenures*.go
//	surveyFollowers     followerSurvey    what do followers serve and refuse?         followers.go
//	findGaps            gapTable          where may a term be missing?                gaps*.go
//	boundTakeovers      takeoverTable     when was each leader replaced?              takeovers.go
//	boundTenureEnds     tenureEndTable    when did it give up the role, by events?    tenure_ends.go
//	surveyOldLeaders    []serviceProfile  when was it up to date, what did it serve?  old_leaders.go
//	watchLeaderAnswers  leaderAnswers     what do its leader-only answers show?       leader_answers.go
//	settleAssumptions   Blamer            which assumptions are contradicted?         contradictions.go
//
// A result does not change after its stage, with two exceptions. The last three stages each add their
// evidence to the tenureEndTable, and watchLeaderAnswers may add gaps to the gapTable.
//
// These types then answer the callers' questions:
//
//	Terms          who was recorded as leader?                  terms.go
//	Blamer         did a deposed leader serve this operation?   blame*.go
//	OpenReads      why is that open, and what would decide it?  open_reads.go, unmeasured.go, known_staleness.go
//	FailoverMeter  for how long did each old leader go on?      overlap*.go, failover*.go, tested.go
//	Writers        on which node did a write depend?           writers*.go
//
// deposed.go finds the deposed leaders that take writes or never step down, and dual_leader.go finds two
// leaders in one epoch.
//
// Whether a condition or a limit holds is decided from the verdict alone, by verdicts.LeaderFindings.
// Tests compare the answers with internal/testing/reference, which tries every course of events.
//
// # Thresholds
//
// These decide answers about a history with operations:
//
//	verdicts.Reaction    100 ms  a fault may take this long to be felt; a slower operation has waited
//	promptNoticeDelay    250 ms  an up-to-date answer longer before an undated "resigns" contradicts
//	                             up-to-date-follows
//	maxNoticeDelay       1 s     a recorder may notice a takeover or a resignation this late
//	busyRequestInterval  200 ms  an old leader that leaves a request unanswered for longer has stopped
//	maxHealthySilence    1 s     a leader that serves nothing for longer may have lost the role
//	LongestElection      1 s     a takeover may come this long after its fault ends, or before its earliest
//	minPolls             3       this many claims in a term show that the recorder kept asking
//	minMajorityShare     1/2     a fault that lasted this part of an election is preferred as its cause
//
// These decide answers about servers' logs:
//
//	OrdinaryOverlap      1 s     a shorter overlap is a handover, or a death if a restart ended it
//	ShortestOverlap      200 ms  the limit for a handover if the old leader had lost contact
//
// # Elections
//
// The files election*.go check the leader election of an application, whose processes are called
// instances. Such a history has no operations, so [MeasureElection] needs no Timeline, and the role
// itself counts. An instance acts as leader while it has the role and is not paused, and whenever it
// records work. A kill ends the role. An overlap lasts for as long as two or more instances act as
// leader.
//
// election_tenures.go and election_work.go find when each instance surely acted, and when it may have.
// election_sweep.go counts the instances at each moment, which gives each overlap a lower and an upper
// bound. Only tokens and work are compared pair by pair. These thresholds decide answers:
//
//	MaxUnseenOverlapMS   1 s     an overlap that was not seen may be this long in a pass
//	maxWakeDelay         100 ms  a woken leader may take this long to resign
//	verdicts.Reaction    100 ms  work may come this long before its election, and a fault this long before
//	                             its effect
//	quietTime                    work has stopped after twice the longest time between two jobs
//	LongestElection      1 s     a fault that ended this long before a takeover may still have caused it,
//	                             and a history whose first election comes this soon has no earlier leader
//	maxRivals            8       with more leaders beside one, tokens excuse nothing
package leaders
