package own

import (
	"context"
	"errors"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// exchange is an operation with its answer, and the outcome that follows from it.
type exchange struct {
	systems.Outcome
	said
	node   string
	op     operation
	answer answer
	broke  error // see conn.ask
}

// doOnce does an operation without retrying it.
func (c *client) doOnce(ctx context.Context, op operation) exchange {
	e := exchange{node: c.node, op: op}
	e.answer, e.broke = c.ask(ctx, op)
	e.asked, e.answered = c.last()
	e.Outcome = c.of.mask().hideInOutcome(op, c.of.outcome(op, e.answer, e.broke))
	if e.looksLikeHiddenError() {
		unknown := answer{Type: "info", Node: e.answer.Node}
		e.Outcome = c.of.outcome(op, unknown, errors.New("the answer claims success and looks like an error: "+oneLineExcerpt(e.answered)))
	}
	return e
}

// claimsSuccess reports whether the answer says that the operation was done.
func (e exchange) claimsSuccess() bool {
	return e.broke == nil && e.answer.Type == "ok" && (e.op.F != "cas" || e.answer.Value != histories.Bool(false))
}

// looksLikeHiddenError reports whether the answer claims success and looks like an error.
func (e exchange) looksLikeHiddenError() bool { return e.claimsSuccess() && e.answer.errorLike }

// isMismatchedSuccess reports whether the answer claims success and does not fit its request.
func (e exchange) isMismatchedSuccess() bool {
	return e.claimsSuccess() && !e.looksLikeHiddenError() && e.Err != nil
}

// Result, AskedNode and LooksLikeError implement preflight.Exchange.
func (e exchange) Result() systems.Outcome { return e.Outcome }
func (e exchange) AskedNode() string       { return e.node }

func (e exchange) LooksLikeError() (doubtful, empty bool) {
	return e.looksLikeHiddenError(), e.answer.Value.IsNil()
}
