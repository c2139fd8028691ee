package infer

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// decidePolls makes sure that a table of what each node said about leaders can be checked.
func decidePolls(p *plan.Plan, _ mapping.Mapping, a *plan.Account) error {
	if p.Kind != vocab.Polls {
		return nil
	}
	if !p.Has(vocab.Epoch) {
		return p.Table.Errorf(0, "this table says whom each %s took for the leader, but without epochs a node that lags looks like one that disagrees; "+
			"record the epoch or term of each answer in a field such as leader_epoch, or name its field with --field epoch=NAME", p.Fields[vocab.Node])
	}
	keys := slices.Concat(p.Fields[vocab.Scope], p.Fields[vocab.Key])
	if err := errIfAnswerLacksKey(p, keys); err != nil {
		return err
	}
	askAboutUnknownLeaders(p, a)
	a.Describe("polls of leaders: each line is what one %s said about %s and %s; each election counts as a write of unknown outcome",
		p.Fields[vocab.Node], p.Fields[vocab.Leader], p.Fields[vocab.Epoch])
	if len(keys) > 0 {
		a.Note("each %s has its own leader, and the order across them is not checked", strings.Join(keys.Names(), " and "))
	}
	if p.MaxStaleness == 0 {
		a.Note("a node fails once it has been behind for 45 s; for another limit, add a flag such as --max-staleness 10s")
	}
	return nil
}

// askAboutUnknownLeaders doubts a word for the leader that names no polled node, although others do. It may be how a
// script says that there is none.
func askAboutUnknownLeaders(p *plan.Plan, a *plan.Account) {
	const maxLeaders = 50
	if !p.Has(vocab.Node) || !p.Has(vocab.Leader) {
		return
	}
	field := p.Fields[vocab.Leader][0]
	leaders := field.Distinct(maxLeaders)
	for _, v := range leaders {
		word := cell.Word(v)
		isUnknownWord := vocab.Fold(word) != "" && !strings.ContainsFunc(word, unicode.IsDigit) && p.MeaningOf(v) == 0
		if isUnknownWord && !namesNodes(p, []histories.Value{v}) && namesNodes(p, leaders) {
			a.Ask(&mapping.Question{ID: "word " + word, Row: field.First, Text: fmt.Sprintf("no polled node is called %.60q", word), Choices: []mapping.Choice{
				{Text: "it is a leader", Mapping: mapping.WithWord(word, vocab.MeaningNames[vocab.Happened])},
				{Text: "it means that there is none", Mapping: mapping.WithWord(word, vocab.MeaningNames[vocab.Absent]), Support: mapping.Excuse},
			}})
		}
	}
}

// errIfAnswerLacksKey refuses an answer that has an epoch, but does not say of what. It would be compared with no other.
func errIfAnswerLacksKey(p *plan.Plan, keys table.Field) error {
	for i, c := range keys {
		lacks := func(r plan.Request) bool { return cell.Word(r.In(keys[i:i+1])) == "" }
		hasEpoch := func(r plan.Request) bool {
			epoch, _ := plan.ParseCount(p.Get(r, vocab.Epoch))
			return !r.IsMarker() && epoch > 0
		}
		at := slices.IndexFunc(p.Requests, func(r plan.Request) bool { return lacks(r) && hasEpoch(r) })
		if at >= 0 && slices.ContainsFunc(p.Requests, func(r plan.Request) bool { return !lacks(r) && hasEpoch(r) }) {
			return p.Table.Errorf(p.Requests[at].Last(), "expected a value in the field %s, as in other answers; if it does not say what is led, set --ignore %[1]s", c.Name)
		}
	}
	return nil
}
