package logfact

// Detail is what a fact says beyond its exported fields. Facts are copied often, so they only point to it.
// All facts of one saved copy or dump share one Detail.
type Detail struct {
	// Copy or Dump is the saved output that the line belongs to.
	Copy *SavedCopy
	Dump *Dump
	// Place names the file of a dump or of a ZooKeeper server. It adds a line number if the file has an earlier one.
	Place string

	Mismatch *Mismatch
	// LastActivity is set in a line that ends the term of a controller of KRaft, if an earlier line shows it running.
	LastActivity *Activity
	// ResignsWithoutMajority is set in such a line if its wording shows a version in which a controller resigns when it
	// loses its majority.
	ResignsWithoutMajority bool
}

// Line is a line of a file, as a report may quote it.
type Line struct {
	Number int
	Text   string
}

// Activity is a line that only a running controller writes.
type Activity struct {
	Line
	Time string
}

// Mismatch is an error about two different ids for one topic or cluster.
type Mismatch struct {
	Kind MismatchKind
	// Own is the id that the node has, and Other the id that it was given. They are empty if the line lacks them.
	Own, Other string
}

// MismatchKind says which ids differ.
type MismatchKind uint8

// The kinds of mismatches.
const (
	// TopicOfController means that a broker's replica has another topic id than the controller gave it.
	TopicOfController MismatchKind = iota + 1
	// TopicOfLeader means that a leader refused the topic id in a follower's fetch request.
	TopicOfLeader
	// ClusterOnDisk means that a node's meta.properties has another cluster id than ZooKeeper or its other folders.
	ClusterOnDisk
	// ClusterOfPeer means that one node of KRaft refused the cluster id in a request of another.
	ClusterOfPeer
)
