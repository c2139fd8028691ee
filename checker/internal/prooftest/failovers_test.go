package prooftest

import (
	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/asyncstore"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// failovers draws registers whose leader changes, and whose replication is asynchronous.
func (d dice) failovers() input {
	for {
		if story := asyncstore.Generate(d.Uint64()); story.Kind == "write" {
			return input{history: script.History(d.t, story.Steps...), options: checker.Options{Model: checker.Register}}
		}
	}
}

var ofFailovers = []confirmer{
	claim("rolled-back", "the next leader acknowledged a write of its own", func(p *proof) bool {
		named := p.named()
		lost, read := named[0], named[len(named)-1]
		isOwnWrite := func(op *operation) bool {
			return op.isUpdate() && op.happened() && op.node == read.node && op.precedes(read)
		}
		mayHaveReplacedIt := func(op *operation) bool {
			return op.isUpdate() && op.key == read.key && op.state() == read.state() && !op.precedes(lost)
		}
		returnsItThere := func(op *operation) bool {
			return op.isRead() && op.node == read.node && op.key == lost.key && op.state() == lost.state()
		}
		isMissed := lost.happened() && lost.precedes(read) && lost.key == read.key && !some(p.all, mayHaveReplacedIt)
		return isMissed && lost.node != read.node && some(p.shown, isOwnWrite) && !some(p.all, returnsItThere)
	}),
}
