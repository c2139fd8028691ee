package own

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// roleFunction is the operation that asks a client for the role of its node:
//
//	{"id":6,"type":"invoke","f":"role","value":null}
//	{"id":6,"type":"ok","f":"role","value":"leader 7"}
const roleFunction = "role"

// roleClient asks one node for its role.
type roleClient struct {
	conn    // nil until it is used
	address string
}

func (c *roleClient) close() error {
	if c.conn == nil {
		return nil
	}
	return c.conn.Close()
}

// askRole asks a node whether it leads a key, or the cluster if key is empty.
func (r *registers) askRole(ctx context.Context, node, key string) roleAnswer {
	ask := r.askRoleByClient
	if r.role.command != "" {
		ask = r.askRoleByCommand
	}
	asked := time.Now()
	text, words, err := ask(ctx, node, key)
	a := roleAnswer{said: words, failed: err}
	if err != nil {
		return a
	}
	if a.OwnRole, a.misread = parseRole(text); a.misread != nil {
		_, a.misread = parseRole(r.mask().Hide(text)) // again, since the error quotes the text
		if a.misread != nil && r.role.request != "" {
			a.misread = fmt.Errorf("%w; if a leader has a word of its own, name it, as in role: {request: GET /status, value: .state, leader: ACTIVE}", a.misread)
		}
	}
	if !a.Leads && r.sleepers.wasPausedSince(node, asked) { // the question may have taken its silence for a no
		a.OwnRole = systems.OwnRole{}
		a.misread = nil
	}
	return a
}

func (r *registers) askRoleByCommand(ctx context.Context, node, key string) (string, said, error) {
	t, err := r.runFileCommand(ctx, r.role.command, r.keyValues(node, key, r.address, r.proxy), commandTime)
	return t.out, said{r.nameCommand("role", r.line["role"]), r.mask().Hide(t.out)}, err
}

func (r *registers) askRoleByClient(ctx context.Context, node, key string) (text string, words said, err error) {
	idle, _ := r.roleClients.Get(node, func() (chan *roleClient, error) {
		idle := make(chan *roleClient, 1) // a lock whose wait can be cancelled
		idle <- new(roleClient)
		return idle, nil
	})
	var c *roleClient
	select {
	case c = <-idle:
		defer func() { idle <- c }()
	case <-ctx.Done():
		return "", words, errSilent
	}
	if address := r.address(node); c.conn == nil || address != c.address {
		_ = c.close() // nobody listens there any more
		if c.conn, err = r.roleConn(node); err != nil {
			return "", words, err
		}
		c.address = address
	}
	a, err := c.ask(ctx, operation{F: roleFunction, Key: key})
	words.asked, words.answered = c.last()
	switch {
	case err != nil:
		return "", words, err
	case a.reply != nil:
		return r.role.textOf(a.reply, node), words, nil
	case a.Type != "ok":
		return "", words, r.outcome(operation{F: roleFunction}, a, nil).Err
	case a.Node != "" && a.Node != node:
		return "", words, fmt.Errorf("%s answered in its place", a.Node)
	}
	return roleText(a.Value), words, nil
}

func (r *registers) roleConn(node string) (conn, error) {
	if r.role.byClient() {
		return r.conn(node, "")
	}
	own := &requests{ops: map[string]string{roleFunction: r.role.request}}
	if r.http != nil {
		own.headers = r.http.headers
	}
	return maskedConn{own.open(r.address(node), r.dial), r.mask()}, nil
}

// askAllRoles asks the candidates at once, and returns the answers in their order.
func (r *registers) askAllRoles(ctx context.Context, key string) []roleAnswer {
	limit := probeAttemptTimeout
	if r.role.byClient() && r.runsPrograms() { // which may be slow to start
		limit = beginTime
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return background.Map(r.roleCandidates(), func(node string) roleAnswer { return r.askRole(ctx, node, key) })
}

func (r *registers) closeRoleClients() (err error) {
	for _, idle := range r.roleClients.Take() {
		err = errors.Join(err, (<-idle).close())
	}
	return err
}

// roleAsker returns registers without keys, whose clients ask the nodes whether they lead the cluster.
func (c *cluster) roleAsker() *registers {
	if c.asker.Load() == nil {
		c.asker.CompareAndSwap(nil, c.Registers("", "register").(*registers))
	}
	return c.asker.Load()
}
