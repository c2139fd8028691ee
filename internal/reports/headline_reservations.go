package reports

import (
	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"slices"
)

// This file collects Opening.Reservations: what a reader of the first line must also know, such as that a server crashed.

// reservations returns sentences on what the reader must know beside the finding f. It leaves out what the report's
// first line already says about f.
func (j *Judged) reservations(f *finding.Finding) []string {
	v := j.Verdict
	all := assumptionSentences(v)
	add := func(clauses ...string) {
		for _, clause := range withoutEmpty(clauses...) {
			all = append(all, asSentence(clause))
		}
	}
	if j.isUndecidedAfterCrash() { // the first line names the crashes
		add("no broken promise was found")
	} else {
		for _, c := range Crashes(v) {
			all = append(all, sentenceEnd(c.String())) // it begins with a node's name, which must not get a capital
		}
	}
	if !isAbout(f, verdicts.AboutInvariant) {
		add(brokenInvariant(v))
	}
	if j.mentionsOutagesBeside(f) {
		add(j.outageSentence())
	}
	add(j.conditionSentences()...)
	add(j.unfinishedSentence())
	add(j.metadataReservations(f)...)
	final := j.Final()
	failsWithUndecidedClass := final.Answer == verdicts.Violated && final.Class == verdicts.ClassUndecided
	switch {
	case final.Answer == verdicts.Holds:
		add(j.reservationsOfPass(f)...)
	case failsWithUndecidedClass && hasOwnClause(f):
		// The first line describes f instead of giving the reason, which says why lag and divergence cannot be told apart.
		all = append(all, reasonSentence(final.Reason, v))
	}
	for _, n := range v.Notes {
		if IsInOpening(n) && n.Code != verdicts.CodeAssumed { // the assumptions are at the start already
			add(n.Text)
		}
	}
	return all
}

// mentionsOutagesBeside reports whether outages belong among the reservations of the finding f. They do not if f
// itself is about outages. Otherwise a pass or an undecided result always mentions them, and a failure does so only if
// they break the limit on outages, or may break it.
func (j *Judged) mentionsOutagesBeside(f *finding.Finding) bool {
	if isAbout(f, verdicts.AboutOutages) {
		return false
	}
	limit := j.Ruling.OutageLimit()
	mayBreakLimit := limit != nil && limit.Kept != verdicts.Holds
	return mayBreakLimit || j.answer() != verdicts.Violated
}

// IsInOpening reports whether a warning is so important that every report shows it in its opening.
func IsInOpening(n verdicts.Note) bool {
	return slices.Contains([]verdicts.Code{verdicts.CodeMaybeLost, verdicts.CodeDeposedController, verdicts.CodeAssumed, verdicts.CodeNotLikeDefaults}, n.Code)
}

// assumptionSentences returns a sentence for each assumption about how to read an ambiguous input file. Another
// interpretation of the file might have given another answer.
func assumptionSentences(v *verdicts.Verdict) (sentences []string) {
	for _, n := range v.Notes {
		if n.Code == verdicts.CodeAssumed {
			sentences = append(sentences, asSentence(n.Text))
		}
	}
	return sentences
}
