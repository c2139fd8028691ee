package kafkalogs

import (
	"bytes"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/metadata/fourletter"
)

// This file recognizes the logs of ZooKeeper servers, and parses the two kinds of lines in them
// that suggest that servers have different data: a digest mismatch, and a refused client that had
// seen a newer transaction than the server has.

// Server is what a line or a status answer says about a ZooKeeper or ClickHouse Keeper server.
// Unknown numbers are -1.
type Server struct {
	// Name is the prefix that pdsh or Docker Compose put before the line, or the host in a heading
	// above the answer. It is empty if there is neither.
	Name string
	// Version is, for example, "3.8.0", and Mode is, for example, "follower".
	Version, Mode string
	// Zxid is the id of the last transaction that the server applied. ClientZxid is the id of the
	// last transaction that a refused client had seen.
	Zxid, ClientZxid int64
	// Znodes is the number of znodes, and Outstanding is the number of requests in progress.
	Znodes, Outstanding int64
}

func newServer(name string, s fourletter.Status) *Server {
	return &Server{Name: name, Version: s.Version, Mode: s.Mode, Zxid: s.Zxid, ClientZxid: fourletter.Unknown, Znodes: s.Znodes, Outstanding: s.Outstanding}
}

// isStatusLine reports whether a line is part of the output of srvr, stat or mntr.
func isStatusLine(text string) bool {
	field, _ := fourletter.Split(text)
	return field != fourletter.None || strings.HasPrefix(text, "zk_")
}

// These match the messages of ZooKeeper's DataTree and ZooKeeperServer, and of Keeper's
// KeeperStateMachine. digestMismatch also matches a nonzero count of mismatches in the output of
// mntr, the Prometheus endpoint or the AdminServer.
var (
	digestMismatch = lazyRegexp(`Digests are not matching\. Value is Zxid\.(?: (?:Value|Last value):(\d+))?|` +
		`First digest mismatch on txn: (?:-?\d+,-?\d+,(\d+),)?|Digest for nodes is not matching after |` +
		`digest_mismatches_count(?:_total)?(?:\{[^}]*\}|" ?:)?\s*[1-9]`)
	clientAhead = lazyRegexp(`Refusing session\b.*as it has seen zxid 0x([0-9a-f]{1,15}) our last zxid is 0x([0-9a-f]{1,15})\b`)
)

// parseZooKeeperLogLine returns the kind of fact in a line of any layout, and what the line says
// about the server. The server is nil if the line has no fact.
func parseZooKeeperLogLine(text string) (Kind, *Server) {
	if strings.Contains(text, "igest") { // a fast filter for "Digest" and "digest"
		if m := digestMismatch().FindStringSubmatch(text); m != nil {
			s := newServer("", fourletter.NewStatus())
			s.Zxid = parseInt64(m[1]+m[2], 10) // at most one of the two groups has matched
			return Mismatched, s
		}
	}
	if strings.Contains(text, "seen zxid") {
		if m := clientAhead().FindStringSubmatch(text); m != nil {
			s := newServer("", fourletter.NewStatus())
			s.ClientZxid = parseInt64(m[1], 16)
			s.Zxid = parseInt64(m[2], 16)
			return ClientAhead, s
		}
	}
	return 0, nil
}

// zooKeeperLine matches the log layouts of ZooKeeper's own releases, and of the ZooKeepers bundled
// with Kafka and Hadoop.
var zooKeeperLine = lazyRegexp(`\[myid:\d*\] - |(\(|INFO +|WARN +)org\.apache\.zookeeper\.server\.|:o\.a\.z\.s\.[\w.$]+@\d+\]|` +
	`:(QuorumPeer\w*|ZooKeeperServer\w*|FastLeaderElection|NIOServerCnxn\w*|PrepRequestProcessor)(@\d+)?\]`)

// zooKeeperWords is a fast filter: every match of zooKeeperLine contains one of these words.
var zooKeeperWords = []string{
	"[myid:", "org.apache.zookeeper", ":o.a.z.s.", "QuorumPeer", "ZooKeeperServer", "FastLeaderElection", "NIOServerCnxn", "PrepRequestProcessor",
}

// OfZooKeeper reports whether a file is the log of a ZooKeeper server. It goes by head, the beginning
// of the file. Such a log does not show the stored data, so it usually gives no facts.
func OfZooKeeper(head []byte) bool {
	has := func(word string) bool { return bytes.Contains(head, []byte(word)) }
	return slices.ContainsFunc(zooKeeperWords, has) && zooKeeperLine().Match(head)
}
