package kafkalogs

import (
	"strings"

	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// This file recognizes the errors in which a Kafka node finds that a topic id or cluster id differs
// from its own, for example because a topic was deleted and created again under the same name.

const inconsistentClusterID = "INCONSISTENT_CLUSTER_ID"

// mismatchWordings lists these errors. Each * in a pattern matches any text (see match). Most
// errors are the texts of exceptions, so they may appear anywhere in a line. own, other and
// partition say which star, counting from 1, matches the node's own id, the other id and the
// partition. They are 0 if the message does not have that part. kind says where the other id
// comes from: the controller, the partition's leader, or another node of the cluster.
var mismatchWordings = []struct {
	pattern               string
	kind                  logfact.MismatchKind
	own, other, partition int
}{
	{"*Topic ID in memory: * does not match the topic ID for partition * received: *", logfact.TopicOfController, 2, 4, 3},
	{"*Topic Id in memory: * does not match the topic Id for partition * provided in the request: *", logfact.TopicOfController, 2, 4, 3}, // Kafka 2.8
	{"*Tried to assign topic ID * to log for topic partition *,*but log already contained topic ID *", logfact.TopicOfController, 5, 2, 3},
	{"*Topic * exists, but its ID is *, not * as expected*", logfact.TopicOfController, 3, 4, 2},
	{"*Received INCONSISTENT_TOPIC_ID from the leader for partition *", logfact.TopicOfLeader, 0, 0, 2},
	{"*Received UNKNOWN_TOPIC_ID from the leader for partition *", logfact.TopicOfLeader, 0, 0, 2},
	{"*Expected cluster ID *, but got cluster ID *", logfact.ClusterOfPeer, 2, 3, 0},
	{"*Unexpected error " + inconsistentClusterID + " in *", logfact.ClusterOfPeer, 0, 0, 0},
}

var (
	leadingNamePattern = lazyRegexp(`^(?:Some\(|Optional\[)?([\w.-]*[\w-])`)
	// expectedCluster captures the cluster id that a node found when it expected the id stored on
	// its disk.
	expectedCluster = lazyRegexp(`The Cluster ID ([\w-]+) doesn't match|Expected ([\w-]+), but read`)
)

// parseIDMismatch reports whether a line contains one of the mismatchWordings. If so, it fills in
// f.
func parseIDMismatch(text string, f *Fact) bool {
	// Every wording contains one of these two texts, so most lines can be skipped quickly.
	if !strings.Contains(text, "ID") && !strings.Contains(text, "Id in memory") {
		return false
	}
	for _, wording := range mismatchWordings {
		stars, found := match(text, wording.pattern)
		if !found {
			continue
		}
		name := func(star int) string {
			if star == 0 {
				return ""
			}
			return leadingName(stars[star-1])
		}
		if wording.partition > 0 && partition(name(wording.partition)) == "" {
			continue
		}
		f.Kind = logfact.IDMismatch
		f.Partition = partition(name(wording.partition))
		f.Detail = mismatchDetail(wording.kind, name(wording.own), name(wording.other))
		return true
	}
	return false
}

// leadingName returns the id or partition name at the start of text, without a wrapper such as
// "Some(". It returns "" if there is none.
func leadingName(text string) string {
	m := leadingNamePattern().FindStringSubmatch(text)
	if m == nil {
		return ""
	}
	return m[1]
}

func mismatchDetail(kind logfact.MismatchKind, own, other string) *logfact.Detail {
	return &logfact.Detail{Mismatch: &logfact.Mismatch{Kind: kind, Own: own, Other: other}}
}

// storedClusterMismatch describes an error in which a node refuses to start, because the cluster id
// stored on its disk is not the cluster's. text is the line, and stored is the id on the disk.
func storedClusterMismatch(text, stored string) *logfact.Detail {
	expected := ""
	if m := expectedCluster().FindStringSubmatch(text); m != nil {
		expected = m[1] + m[2] // only one of the two groups has matched
	}
	return mismatchDetail(logfact.ClusterOnDisk, stored, expected)
}
