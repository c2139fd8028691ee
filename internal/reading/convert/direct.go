package convert

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/translate"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file lets package histories read a file in our own format or Jepsen's, if no step of the reader would change it.

// allowsDirect reports whether package histories can read a file with these options.
func (o Options) allowsDirect() bool {
	keepsTimes := o.Order != mapping.ByTime && o.ClockError == 0 && cmp.Or(o.TimeUnit, "ns") == "ns"
	return keepsTimes && !o.CSV && !o.IsSet() && len(o.Patterns) == 0
}

// mayHaveOwnNames is a quick test of the beginning of a text. Jepsen's text has no names, but keywords.
func mayHaveOwnNames(head []byte) bool {
	return bytes.Contains(head, []byte("process")) || bytes.Contains(head, []byte("invoke"))
}

// planDirect returns a reading with the plan for the first records, or nil if the files need a table.
func (in *input) planDirect(o Options) *reading {
	if in.head == nil || in.head.table.Len() == 0 || in.head.syntax.IsForeign || !o.allowsDirect() {
		return nil
	}
	var ofHead plan.Account
	p, _ := in.head.decide(o.Settings, &ofHead) // the reading of the whole file reports errors
	isOpen := len(ofHead.Guessed.Fields) > 0 || slices.ContainsFunc(ofHead.Questions, isAboutFieldOrUnit)
	if !isElection(p) && (isOpen || !needsNoChange(p)) {
		return nil
	}
	r := &reading{options: o, records: in.head, plan: p, account: new(plan.Account), isDirect: true}
	r.summary = translate.Summary{Indexed: p.Has(vocab.Index), IsByFile: true, Initial: o.Initial}
	if o.Keyed == nil && hasKeysInValues(p) {
		p.Keyed = new(true)
		r.account.Note("values are [key value]; if not, set --keyed=false")
	}
	return r
}

// isElection reports whether all lines are events about faults and leaders, in our own format.
func isElection(p *plan.Plan) bool {
	for row := range p.Table.Len() {
		rec := split.Record{Fields: p.Table.Record(row)}
		isOwnEvent := cell.IsFaultProcess(rec.Get("process")) && cell.Word(rec.Get("type")) == "info"
		if !isOwnEvent || rec.Get("time").Kind() != histories.IntKind {
			return false
		}
	}
	return p.Clock.Unit <= time.Nanosecond
}

// isAboutFieldOrUnit reports whether a question is about something that the definition of our own format does not settle.
func isAboutFieldOrUnit(q *mapping.Question) bool {
	return q.Choices[0].TimeUnit != "" || (q.Field != "" && !isOwnRole(q.Field))
}

// hasKeysInValues reports whether the translation takes the values for [key value].
func hasKeysInValues(p *plan.Plan) (hasKeys bool) {
	if p.Has(vocab.Key) {
		return false
	}
	_, _ = translate.Events(p, new(plan.Account), false, func(it *timeline.Item) error { // the reading of the whole file reports errors
		hasKeys = hasKeys || (it.Process.IsClient() && !it.Key.IsNil())
		return nil
	})
	return hasKeys
}

// ownRoles are the roles that our own format has, each in a field with the name of the role.
var ownRoles = []vocab.Role{vocab.Index, vocab.Time, vocab.Process, vocab.Type, vocab.Function, vocab.Key, vocab.Value, vocab.Node, vocab.Path, vocab.Version, vocab.Error}

func isOwnRole(name string) bool {
	return slices.ContainsFunc(ownRoles, func(role vocab.Role) bool { return role.String() == name })
}

// needsNoChange reports whether the lines mean to package histories what a plan says.
func needsNoChange(p *plan.Plan) bool {
	if !p.HasOwnNames || p.Kind > vocab.Requests || p.Clock.Unit > time.Nanosecond {
		return false
	}
	for _, role := range ownRoles {
		if p.Has(role) && p.Fields[role].String() != role.String() {
			return false
		}
	}
	return !slices.ContainsFunc(p.Requests, func(r plan.Request) bool { return !r.IsMarker() && !isInOwnWords(p, r) })
}

func isInOwnWords(p *plan.Plan, r plan.Request) bool {
	wordAt := func(row int) string { return cell.Word(p.Fields[vocab.Type].At(row)) }
	hasOwnTypes := wordAt(int(r.Call)) == "invoke" && slices.Contains([]string{"invoke", "ok", "fail", "info"}, wordAt(r.Last()))
	hasOwnFunction := r.Word == r.Name || functions.Named(r.Word).Known()
	at := p.Get(r, vocab.Time)
	hasOwnTime := at.IsNil() || at.Kind() == histories.IntKind
	return hasOwnTypes && hasOwnFunction && hasOwnTime && p.Get(r, vocab.Process).Kind() == histories.IntKind
}

func (r *reading) isKeyed() bool { return r.plan.Keyed != nil && *r.plan.Keyed }

func (r *reading) directOptions(t split.Text) histories.ReadOptions {
	return histories.ReadOptions{Format: r.options.Format, Keyed: r.isKeyed(), Name: t.Name, Literal: true}
}

// errFurtherFields says that operations have fields which package histories does not read, and which may have a role.
var errFurtherFields = errors.New("operations have further fields")

// remarks are further fields that our own workloads write, and that do not affect a verdict.
var remarks = []string{"expect", "final", "offset", "request", "target", "op-index"}

// isOwnField reports whether our own format has a further field with this name.
func isOwnField(name string) bool {
	return slices.Contains(remarks, name) || slices.Contains([]string{"error", "final?", "seek-to-beginning?", "rebalance-log"}, name) || histories.IsRoleAnswerField(name)
}

// isExplained reports whether a further field of operations is part of our own format, or is read by a check of a history.
func isExplained(name string, h *histories.History) bool {
	if name == vocab.ShardField { // where operations have no keys, it may be their key
		return h.HasShards() && (!h.Keys[0].IsNil() || len(h.Data.StepKeys()) > 0)
	}
	return isOwnField(name) || (lexicon.NamesConsumerGroup(name) && h.HasConsumerGroups())
}

// readDirect sets the history.
func (r *reading) readDirect(s *split.Source) error {
	const maxNames = 100
	var further []string
	// mayMatter has the further fields of invokes and oks. Those of other events only say what went wrong.
	mayMatter := map[string]bool{}
	collect := func(e *histories.Event, _, _ int) {
		for _, f := range e.Extra {
			if e.Process.IsClient() && !f.Value.IsNil() && len(further) < maxNames {
				further = xslices.AppendNew(further, f.Name)
				mayMatter[f.Name] = mayMatter[f.Name] || e.Type <= histories.OK
			}
		}
	}
	err := s.WithText(func(t split.Text) (err error) {
		r.history, err = histories.ReadHistoryFunc(t.Plaintext, r.directOptions(t), collect)
		return err
	})
	if err != nil {
		return err
	}
	further = slices.DeleteFunc(further, func(name string) bool { return isExplained(name, r.history) })
	if !r.isJepsen() && slices.ContainsFunc(further, func(name string) bool { return mayMatter[name] }) {
		return errFurtherFields
	}
	noteUnusedFields(further, r.account)
	if !r.summary.Indexed && r.records.format == histories.JSONL.String() {
		explainClosingLine(r.history)
	}
	return nil
}

// explainClosingLine adds to the warning about a file that may be cut off how a complete file ends.
func explainClosingLine(h *histories.History) {
	for i, note := range h.Notes {
		if note.Code == histories.CodeCutOff {
			h.Notes[i].Text += `. If your own script wrote all of it, ignore this, or end it with the line {"end":true,"events":N}, where N counts its events`
		}
	}
}
