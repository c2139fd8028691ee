// Package coordination checks histories of a coordination service such as ZooKeeper: nodes that
// are created and deleted, sessions that take their ephemeral nodes with them, watches, and an
// election with fencing.
//
// Each key is a folder, and no name is created in it twice. Every acknowledged change returns its
// zxid, its place in the one order of all changes. Every read returns the zxid of the folder's
// last change. So the check sorts the answers by zxid and compares them.
//
// Only answers are evidence. A session may end at any time, and its client may learn that late or
// wrongly, from a leader that was deposed. So a session is known to be alive at the zxid of each of
// its changes, and to have ended once one of its nodes is gone that nobody deleted.
//
// A change of unknown outcome explains an answer only if it can have happened in time: after it
// was requested, while its session lived, and while its epoch was valid. A history passes only if
// such changes are found that explain all answers together. With the ends of sessions, they are the
// certificate that package verify replays.
//
// # The history
//
// A folder is a parent znode. The name of the election is the only one that may be created in it
// again. Fields in brackets are optional.
//
//	function  value of the request               value of the answer
//	create    name, [session, ephemeral, epoch]  zxid
//	delete    name, [session, epoch]             zxid
//	elect     name, session                      zxid, epoch
//	read      [session]                          zxid, [children, session, notified, stats]
//	close     session, which is not used again
//
// The field notified says whether the watch of the session's previous read of that folder has
// fired. The field stats maps names to anything that servers must agree on. If the event
// final-reads has "expired": false, no leader has lasted long enough to expire the closed
// sessions, and their nodes may remain.
//
// Reads move forward for each session. Reads that name no session must do so for the node that answered,
// or else for their client.
//
// The levels are linearizable, ordered-lag and none. A proof has only a few operations.
//
// In the examples in this package, each operation ends before the one on the next line begins. The
// node a in the folder k is written k/a. The election is for the node e/l.
package coordination
