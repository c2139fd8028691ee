// Package ownlog answers the question: what does the system's own log of writes say about a history?
//
// [Resolve] receives a history and the log. It returns the history with the unknown outcomes that the log settles,
// and the contradictions between the two. [FindLost] returns the acknowledged writes that a complete log lacks.
// [LastLists] makes a substitute for the log from the final reads of lists. Losses that only the clients' reads
// show belong to package loss.
package ownlog
