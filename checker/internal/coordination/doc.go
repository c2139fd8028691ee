// Package coordination checks histories of a coordination service such as ZooKeeper: nodes that
// are created and deleted, sessions that take their ephemeral nodes with them, watches, and an
// election with fencing. docs/zookeeper.md describes the operations.
//
// Each key is a folder, and no name is created in it twice. Every acknowledged change returns its
// zxid, its place in the one order of all changes. Every read returns the zxid of the folder's
// last change. So nothing has to be searched: the check sorts the answers by zxid and compares them.
//
// Only answers are evidence. A session may end at any time, and its client may learn that late or
// wrongly, from a leader that was deposed. So a session is known to be alive at the zxid of each of
// its changes, and to have ended once one of its nodes is gone that nobody deleted.
package coordination
