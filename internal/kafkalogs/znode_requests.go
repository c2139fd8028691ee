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
	// isAtPrompt means that the shell itself has printed the command.
	isAtPrompt bool
}

func (o *openReads) add(request shellRequest, read openRead) {
	node := request.znode
	if node.kind == otherZnode || request.isList != node.isFolder() || strings.Contains(node.topic, "$") {
		return
	}
	// One command may be shown twice: by a script, and then in another form or by the shell.
	earlier, isOpen := o.byZnode[node]
	isEcho := read.isAtPrompt && !earlier.isAtPrompt
	if isOpen && !isEcho && (earlier.text == read.text || earlier.session != read.session) {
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
