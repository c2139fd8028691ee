// Package scenarios contains the named divergences. Each is a short text file that is
// replayed in a simulated cluster with constant delays or on real nodes, and printed step by step.
// Package nemesis plans the faults in both. The acts of a scenario have the same faults, requests
// and pauses, whatever their system; TestActsAreFair holds them to that.
//
// The two places differ at a cut link. The simulator loses its messages, but between real nodes they arrive after the heal,
// unless the sender has closed the connection. The history of a scenario does not record who leads, so it cannot be used
// to judge failovers or stale leaders.
//
// This package serves the stalemate command, and is not meant to be imported.
//
// # Format
//
// Each line is a step. Blank lines and lines that begin with # are ignored.
//
//	about TEXT             what the scenario shows, over one or several lines
//	system push|kraft      starts a cluster of c1, c2, c3 and b1, b2, b3 with
//	                       partitions t-0 and t-1; a file may start several
//	off GUARD...           switches guards off; comes before all other steps
//	on GUARD...            switches extra guards on; comes before all other steps
//	say TEXT               prints a text, over one or several lines
//	fault FAULT            starts a fault: a line of a schedule without "at TIME". The
//	                       simulator also plays the notation of package sim
//	elect P B [at C]       a client asks the active controller, or C, to make
//	                       broker B lead partition P, and waits for the answer
//	ask P [B...]           asks every broker, or those, who leads P
//	leader P C             asks controller C who leads P, over path leader; C may
//	                       be @controller, the active one, or @first, the one
//	                       that was active at the start
//	quorum P C             the same over path quorum
//	produce P B VALUE      a client appends a value at broker B, with acks=all
//	fetch P B              a client reads the latest value at broker B, over path
//	                       fetch
//	create T N B...        a client asks the active controller for topic T with N
//	                       partitions, each on all of those brokers
//	delete T               a client asks the active controller to delete topic T
//	describe T [B...]      asks every broker, or those, how many partitions topic T
//	                       has, over path broker
//	run D                  lets time pass
//	final P... or T        asks every broker for the partitions or the topic once
//	                       more; an old answer now means that the broker is stuck
//	expect PATH VERDICT [KIND...]   the expected verdict on a read path, and the
//	                       expected kinds of anomalies; the first one's proof is shown
//	cause TEXT             the expected beginning of the first anomaly's cause
//
// All steps of a cluster are about leaders (elect, ask, leader, quorum), about data
// (produce, fetch) or about topics (create, delete, describe).
package scenarios
