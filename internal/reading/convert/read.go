package convert

import (
	"cmp"
	"errors"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/translate"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/logprefix"
)

// input is the files of one history, which can be read several times.
type input struct {
	sources  []split.Source
	calendar *logprefix.Calendar
	// cutLines has the last line of each file in which that has no line end and cannot be read.
	cutLines map[string]int
	// cache has the records, by the flags that they depend on.
	cache map[string]*records
	// head has the first records of the only source. It is nil if the files need a table.
	head *records
}

func newInput(o Options, sources []split.Source) (*input, error) {
	in := &input{sources: slices.Clone(sources), cutLines: map[string]int{}, cache: map[string]*records{}}
	in.calendar = split.ShareCalendar(in.sources)
	if len(sources) == 1 && o.allowsDirect() && mayHaveOwnNames(sources[0].Text.Head()) {
		in.head = splitHead(o, sources[0].Name, sources[0].Text.Head())
	}
	return in, o.Validate()
}

func (in *input) makeRereadable() error {
	for i := range in.sources {
		if err := in.sources[i].MakeRereadable(); err != nil {
			return err
		}
	}
	return nil
}

// mayBeReadAgain is false for a long history that package histories reads, and whose beginning leaves nothing open. If
// that comes through a pipe, keeping it would cost much memory.
func (in *input) mayBeReadAgain(o Options) bool {
	const maxCheapBytes = 32 << 10
	if len(in.sources[0].Text.Head()) < maxCheapBytes || o.Strict {
		return true
	}
	direct := in.planDirect(o)
	if direct == nil {
		return true
	}
	hasAppends := slices.ContainsFunc(direct.plan.Requests, func(r plan.Request) bool { return r.Name == "append" })
	return hasAppends || slices.ContainsFunc(infer.Unused(direct.plan), func(c *table.Column) bool { return !isOwnField(c.Name) })
}

var errPipeIsGone = errors.New("the input has to be read a second time, but is a long stream; save it to a file, and check that")

// open returns the input of some sources, ready for being read several times.
func open(o Options, sources []split.Source) (*input, error) {
	in, err := newInput(o, sources)
	if err != nil {
		return nil, err
	}
	return in, in.makeRereadable()
}

// A reading is what the steps of the reader return for one set of options. After an error, the later parts are nil.
type reading struct {
	options Options
	// records and plan are about the first records only, if isDirect is set.
	records  *records
	plan     *plan.Plan
	account  *plan.Account
	history  *histories.History
	summary  translate.Summary
	isDirect bool
}

// Read reads one history. Several sources are merged by time.
func Read(o Options, sources ...split.Source) (Result, error) {
	o = o.normalized(len(sources))
	in, err := newInput(o, sources)
	if err == nil && in.mayBeReadAgain(o) {
		err = in.makeRereadable()
	}
	if err != nil {
		return Result{}, err
	}
	r, err := in.readForUser(o)
	if err == nil && o.Strict {
		err = in.refuseUnexplained(r)
	}
	if err != nil {
		return Result{}, err
	}
	if len(r.account.Questions) == 0 {
		clear(in.cache) // the check needs the memory
	}
	return in.resultOf(r), nil
}

// readForUser is like read for the options that the user gave. It also checks these, and adds advice to an error.
func (in *input) readForUser(o Options) (*reading, error) {
	r, err := in.read(o)
	if err != nil {
		return r, in.withAdvice(r, err)
	}
	return r, r.checkFlags()
}

// read reads the files in the fastest way that loses nothing. The reading is never nil.
func (in *input) read(o Options) (*reading, error) {
	direct := in.planDirect(o)
	if direct == nil {
		return in.readTable(o)
	}
	if in.sources[0].Text == nil && in.sources[0].Reopen == nil {
		return direct, errPipeIsGone
	}
	directErr := direct.readDirect(&in.sources[0])
	_, isRefused := errors.AsType[*histories.InputError](directErr)
	if directErr == nil {
		return direct, direct.review()
	}
	if !isRefused && !errors.Is(directErr, errFurtherFields) {
		return direct, directErr
	}
	if isRefused && in.sources[0].Reopen == nil {
		return direct, directErr
	}
	r, err := in.readTable(o)
	isRefusedAgain := err != nil && !IsDoubtful(err)
	if !isRefused {
		return r, err
	}
	isOwnFormat := err == nil && r.isInOwnFormat()
	if isRefusedAgain || isOwnFormat { // package histories knows best what is wrong with its own format
		return direct, directErr
	}
	return r, err
}

// isInOwnFormat reports whether a table has no name or word that would explain why package histories has refused it.
func (r *reading) isInOwnFormat() bool {
	unused := r.unusedFields()
	usesAll := len(unused) == 0 && len(r.account.LeftOut) == 0
	return slices.ContainsFunc(unused, isOwnRole) || (usesAll && needsNoChange(r.plan))
}

func (in *input) readTable(o Options) (*reading, error) {
	all, err := in.recordsFor(o)
	r := &reading{options: o, records: all, account: all.newAccount()}
	if all.recipe != "" { // such a file has fields whose names mislead
		return r, &histories.InputError{File: in.sources[0].Name, Message: all.recipe}
	}
	if err == nil {
		err = r.decideAndTranslate()
	}
	if in.leaveOutCutLine(all, err) {
		return in.readTable(o)
	}
	if err != nil {
		return r, err
	}
	return r, r.review()
}

func (r *reading) decideAndTranslate() error {
	if files := len(r.records.table.Files); files > 1 {
		r.account.Describe("%d files are merged", files)
	}
	if err := r.decide(); err != nil {
		return err
	}
	if err := r.translate(r.account); err != nil || r.plan.LeaderPer != "" || !r.hasOnlyRoleAnswers() {
		return err
	}
	scope, isOpen := detectLeaderScope(r.history)
	if isOpen {
		r.account.Ask(askAboutLeaderScope(scope, r.plan.HasConditions))
	}
	if scope == mapping.LeaderPerCluster {
		return nil
	}
	r.account.Note("each answer tells whether its node leads its key; if one node leads all keys, set --leader-per cluster")
	r.plan.LeaderPer = scope
	return r.translate(new(plan.Account)) // the first translation has said everything
}

// decide sets the plan. It returns an error if the plan cannot be translated.
func (r *reading) decide() (err error) {
	r.plan, err = r.records.decide(r.options.Settings, r.account)
	isOpen := needsUser(r.account.Questions)
	if err != nil || isOpen {
		if wrongFile := r.errIfOneDocument(); wrongFile != nil {
			return wrongFile
		}
	}
	if isOpen {
		return r.tentatively(mapping.Mapping{}).refuseUntilAnswered()
	}
	return cmp.Or(err, r.records.checkOpenRows(r.plan))
}

// errIfOneDocument is for an input that is not understood. If it is one object, that is probably no record, but has them.
func (r *reading) errIfOneDocument() error {
	t := r.records.table
	if t.Len() != len(t.Files) || len(r.records.lists) > 0 {
		return nil
	}
	lists := xslices.Filter(t.Columns, func(c *table.Column) bool { return cell.IsListOfObjects(c.At(0)) })
	switch {
	case len(lists) > 0:
		return t.Errorf(0, "expected a history, found one object; its lists are %s, and one of them can be named as in: %s",
			vocab.ListFirstNames(table.Field(lists).Names()), mapping.FieldFlag(vocab.List.String(), lists[0].Name))
	case r.records.format == histories.JSON.String():
		return t.Errorf(0, "expected a history, found one object without a list of records")
	}
	return nil
}

// translate sets the history.
func (r *reading) translate(a *plan.Account) (err error) {
	r.history, r.summary, err = translate.History(r.plan, a)
	if needsUser(a.Questions) {
		return r.refuseUntilAnswered()
	}
	if err != nil {
		return err
	}
	r.history.Whole = !r.records.isPartial
	r.history.NilMayBeUnknown = r.isJepsen()
	return nil
}

func (r *reading) isJepsen() bool {
	isJepsensFormat := r.records.format == histories.EDN.String() || r.records.format == histories.Text.String()
	return isJepsensFormat && r.plan.HasOwnNames
}

// BeginsLikeHistory reports whether some options make the beginning of a text a history.
func BeginsLikeHistory(o Options, head []byte) bool {
	first := splitHead(o, "", head)
	text := first.table.Find(vocab.Unmatched)
	isMostlyText := len(text) > 0 && 2*text[0].Count > first.table.Len()
	if first.table.Len() == 0 || isMostlyText {
		return false
	}
	var a plan.Account
	p, err := first.decide(o.normalized(1).Settings, &a)
	isUnderstood := err == nil && !needsUser(a.Questions) && len(text) == 0
	if showsOrder(p) && (isUnderstood || hasFieldForFunction(p)) {
		return true
	}
	// The messages of a logger may be anything, unless the fields beside them have keys and values.
	proposed, _ := (&reading{options: o, records: first, plan: p, account: &a}).withProposals()
	hasKeysAndValues := proposed.plan.Has(vocab.Key) && proposed.plan.Has(vocab.Value)
	return showsOrder(proposed.plan) && hasKeysAndValues
}

// showsOrder reports whether some request has a time, a type or a client.
func showsOrder(p *plan.Plan) bool {
	ofOrder := slices.Concat(p.Fields[vocab.Time], p.Fields[vocab.Call], p.Fields[vocab.Return], p.Fields[vocab.Type], p.Fields[vocab.Process])
	return slices.ContainsFunc(p.Requests, func(r plan.Request) bool { return !r.In(ofOrder).IsNil() })
}
