package kafkalogs

import (
	"strings"

	"github.com/stalemate-io/stalemate/internal/logfact"
)

const inconsistentClusterID = "INCONSISTENT_CLUSTER_ID"

// mismatchWordings are Kafka's messages about two different ids. Most are the texts of exceptions, so they may be
// anywhere in a line. own, other and partition are the numbers of the stars that stand for them, or 0.
var mismatchWordings = []struct {
	pattern               string
	kind                  logfact.MismatchKind
	own, other, partition int
}{
	{"*Topic ID in memory: * does not match the topic ID for partition * received: *", logfact.TopicOfController, 2, 4, 3},
	{"*Topic Id in memory: * does not match the topic Id for partition * provided in the request: *", logfact.TopicOfController, 2, 4, 3}, // 2.8
	{"*Tried to assign topic ID * to log for topic partition *,*but log already contained topic ID *", logfact.TopicOfController, 5, 2, 3},
	{"*Topic * exists, but its ID is *, not * as expected*", logfact.TopicOfController, 3, 4, 2},
	{"*Received INCONSISTENT_TOPIC_ID from the leader for partition *", logfact.TopicOfLeader, 0, 0, 2},
	{"*Received UNKNOWN_TOPIC_ID from the leader for partition *", logfact.TopicOfLeader, 0, 0, 2},
	{"*Expected cluster ID *, but got cluster ID *", logfact.ClusterOfPeer, 2, 3, 0},
	{"*Unexpected error " + inconsistentClusterID + " in *", logfact.ClusterOfPeer, 0, 0, 0},
}

var (
	leadingNamePattern = lazyRegexp(`^(?:Some\(|Optional\[)?([\w.-]*[\w-])`)
	// expectedCluster matches the id that a node found in place of the one on its disk.
	expectedCluster = lazyRegexp(`The Cluster ID ([\w-]+) doesn't match|Expected ([\w-]+), but read`)
)

// parseIDMismatch reports whether a line has such a message. If so, f becomes its fact.
func parseIDMismatch(text string, f *Fact) bool {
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

// leadingName returns the id or the partition with which a text begins, or "".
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

// storedClusterMismatch returns the detail of a line in which a node refuses to start with the cluster id on its disk.
func storedClusterMismatch(text, stored string) *logfact.Detail {
	expected := ""
	if m := expectedCluster().FindStringSubmatch(text); m != nil {
		expected = m[1] + m[2]
	}
	return mismatchDetail(logfact.ClusterOnDisk, stored, expected)
}
