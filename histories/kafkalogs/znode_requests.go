package kafkalogs

import (
	"strings"

	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// openReads has the commands of ZooKeeper's shell that read Kafka's metadata, and have no answer yet.
type openReads struct {
	byZnode map[znode]openRead
	// unanswered are the commands that were given again before they had an answer, usually to the next server.
	unanswered []logfact.Request
}

type openRead struct {
	logfact.Request
	text    string
	session int
}

// add records the command in a line. isAtPrompt means that the shell has printed it.
func (o *openReads) add(request shellRequest, read openRead, isAtPrompt bool) {
	node := request.znode
	if node.kind == otherZnode || request.isList != node.isFolder() || strings.Contains(node.topic, "$") {
		return
	}
	// A command may be shown twice, by a script and then by the shell. Those lines differ.
	earlier, isOpen := o.byZnode[node]
	if isOpen && (earlier.text == read.text || (earlier.session != read.session && !isAtPrompt)) {
		o.unanswered = append(o.unanswered, earlier.Request)
	}
	if o.byZnode == nil {
		o.byZnode = map[znode]openRead{}
	}
	o.byZnode[node] = read
}

// close removes the command about a znode, and reports whether there was one.
func (o *openReads) close(node znode) bool {
	_, isOpen := o.byZnode[node]
	delete(o.byZnode, node)
	return isOpen
}

// finish returns all commands without an answer, in no order.
func (o *openReads) finish() []logfact.Request {
	for _, read := range o.byZnode {
		o.unanswered = append(o.unanswered, read.Request)
	}
	return o.unanswered
}
