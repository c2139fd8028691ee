package kafkalogs

import (
	"bytes"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/fourletter"
)

// Server is what a line says about a server of ZooKeeper or ClickHouse Keeper. A number that it does not
// have is -1.
type Server struct {
	// Name is the word before the line, as pdsh and Compose put it there, or the host in a line above
	// the answer. It is empty if there is none.
	Name string
	// Version is such as "3.8.0", and Mode such as "follower".
	Version, Mode string
	// Zxid is the id of the last transaction that the server applied, and ClientZxid that of the last one
	// that a refused client had seen.
	Zxid, ClientZxid int64
	// Znodes is the number of znodes, and Outstanding that of the requests in progress.
	Znodes, Outstanding int64
}

func newServer(name string, s fourletter.Status) *Server {
	return &Server{Name: name, Version: s.Version, Mode: s.Mode, Zxid: s.Zxid, ClientZxid: fourletter.Unknown, Znodes: s.Znodes, Outstanding: s.Outstanding}
}

// isStatusLine reports whether a line is part of an answer.
func isStatusLine(text string) bool {
	field, _ := fourletter.Split(text)
	return field != fourletter.None || strings.HasPrefix(text, "zk_")
}

// The messages of ZooKeeper's DataTree and ZooKeeperServer, and of Keeper's KeeperStateMachine. The page for
// Prometheus and the AdminServer have the same count of mismatches as mntr.
var (
	digestMismatch = lazyRegexp(`Digests are not matching\. Value is Zxid\.(?: (?:Value|Last value):(\d+))?|` +
		`First digest mismatch on txn: (?:-?\d+,-?\d+,(\d+),)?|Digest for nodes is not matching after |` +
		`digest_mismatches_count(?:_total)?(?:\{[^}]*\}|" ?:)?\s*[1-9]`)
	clientAhead = lazyRegexp(`Refusing session\b.*as it has seen zxid 0x([0-9a-f]{1,15}) our last zxid is 0x([0-9a-f]{1,15})\b`)
)

// parseZooKeeperLogLine reads a line of a server's log, in any layout. The server is nil if the line has no fact.
func parseZooKeeperLogLine(text string) (Kind, *Server) {
	if strings.Contains(text, "igest") {
		if m := digestMismatch().FindStringSubmatch(text); m != nil {
			s := newServer("", fourletter.NewStatus())
			s.Zxid = parseInt64(m[1]+m[2], 10)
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

// zooKeeperLine matches the layouts of ZooKeeper's own releases, of the one in Kafka's, and of Hadoop's.
var zooKeeperLine = lazyRegexp(`\[myid:\d*\] - |(\(|INFO +|WARN +)org\.apache\.zookeeper\.server\.|:o\.a\.z\.s\.[\w.$]+@\d+\]|` +
	`:(QuorumPeer\w*|ZooKeeperServer\w*|FastLeaderElection|NIOServerCnxn\w*|PrepRequestProcessor)(@\d+)?\]`)

// zooKeeperWords has a part of each match of zooKeeperLine. They are much faster to look for.
var zooKeeperWords = []string{
	"[myid:", "org.apache.zookeeper", ":o.a.z.s.", "QuorumPeer", "ZooKeeperServer", "FastLeaderElection", "NIOServerCnxn", "PrepRequestProcessor",
}

// OfZooKeeper reports whether a text begins like the log of a ZooKeeper server. Such a log
// does not say what ZooKeeper stores, so most have no facts.
func OfZooKeeper(head []byte) bool {
	has := func(word string) bool { return bytes.Contains(head, []byte(word)) }
	return slices.ContainsFunc(zooKeeperWords, has) && zooKeeperLine().Match(head)
}
