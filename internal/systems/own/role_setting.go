package own

import (
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// roleQuestion is the setting role: how to ask a node whether it leads. Without a command or a
// request, the client asks.
type roleQuestion struct {
	command string
	request string
	// value and term are places in the answer to the request.
	value, term string
	// followerStatus, unless it is 0, is the status with which a follower answers the request.
	followerStatus int
	// leaderWord, unless it is empty, is the value that only a leader has. It may contain ownName.
	leaderWord string
	namesKey   bool
}

func (q *roleQuestion) byClient() bool { return q.command == "" && q.request == "" }

// readRole reads one of
//
//	role: ./admin --server ${address} role
//	role: client
//	role: GET /role
//	role: {request: GET /status, value: .state, term: .term}
func (f *file) readRole(n *yaml.Node) error {
	q := new(roleQuestion)
	f.role = q
	if n.Kind == yaml.MappingNode {
		return f.readRoleRequest(n)
	}
	var text string
	if err := f.scalar(n, "a command that prints leader or follower, a request, or client", &text); err != nil {
		return err
	}
	q.namesKey = uses(text, "key")
	switch plain := strings.Join(strings.Fields(text), " "); {
	case plain == "client" || plain == "client ${key}":
	case request.MatchString(plain):
		return f.roleRequest(n)
	default:
		q.command = text
	}
	return nil
}

func (f *file) roleRequest(n *yaml.Node) error {
	q := f.role
	if err := f.requestText(n, "a request", &q.request); err != nil {
		return err
	}
	q.request = strings.TrimSpace(q.request)
	if !request.MatchString(q.request) {
		return f.fail(n.Line, "expected a request, such as GET /status, found %s", found(n))
	}
	return nil
}

func (f *file) readRoleRequest(n *yaml.Node) error {
	q := f.role
	err := f.entries(n, func(key, value *yaml.Node) error {
		switch key.Value {
		case "request":
			return f.roleRequest(value)
		case "value":
			return f.place(value, &q.value)
		case "term":
			return f.place(value, &q.term)
		case "leader":
			return f.scalar(value, "the value that a leader has", &q.leaderWord)
		case "follower-status":
			q.followerStatus, _ = strconv.Atoi(value.Value)
			if q.followerStatus < 300 || q.followerStatus > 599 {
				return f.fail(value.Line, "expected a status from 300 to 599, found %s", found(value))
			}
			return nil
		}
		if slices.Contains(systems.NodeRoles(), systems.NodeRole(key.Value)) {
			return f.fail(key.Line, "role says how to ask a node whether it leads; did you mean roles?")
		}
		return f.fail(key.Line, "role has no key %q; %s", key.Value, suggest.Among(key.Value, []string{"request", "value", "leader", "term", "follower-status"}))
	})
	switch {
	case err != nil:
		return err
	case q.request == "":
		return f.fail(f.line["role"], "role: expected a request, such as request: GET /status")
	case q.leaderWord != "" && q.followerStatus != 0:
		return f.fail(f.line["role"], "role: expected leader or follower-status, found both")
	case q.value != "" && q.followerStatus != 0:
		return f.fail(f.line["role"], "role: expected value or follower-status, found both")
	}
	q.namesKey = uses(q.request, "key") || uses(q.value, "key")
	return nil
}

// checkRole returns what is wrong with the setting role.
func (f *file) checkRole() error {
	if f.role == nil {
		return nil
	}
	if f.role.byClient() && f.http != nil {
		return f.fail(f.line["role"], "an HTTP client needs a request, such as\n  role: {request: GET /status, value: .state}")
	}
	if _, err := fill(f.role.command, f.keyValues("", "", func(string) string { return "" }, "")); err != nil {
		return f.fail(f.line["role"], "%v", err)
	}
	return nil
}

// keyValues returns the placeholders of the commands role and key-leader. The latter is about no node.
func (f *file) keyValues(node, key string, address func(node string) string, proxy string) map[string]string {
	values := f.clientValues(node, "", address, proxy)
	values["key"] = key
	return values
}

// asksKeyRoles reports whether nodes are asked if they lead a key.
func (f *file) asksKeyRoles() bool {
	return f.role != nil && (f.role.namesKey || (f.role.byClient() && f.keyLeader != ""))
}

// asksClusterRoles reports whether nodes are asked if they lead the cluster.
func (f *file) asksClusterRoles() bool { return f.role != nil && !f.asksKeyRoles() }

// isSharded reports whether keys have leaders of their own.
func (f *file) isSharded() bool { return f.keyLeader != "" || f.asksKeyRoles() }

// roleCandidates lists the nodes that are asked for their role.
func (f *file) roleCandidates() []string {
	controllers := f.NodesOf(systems.Controller)
	if f.asksKeyRoles() || f.brokerLeads() || len(controllers) == 0 {
		return f.servingNodes()
	}
	return controllers
}
