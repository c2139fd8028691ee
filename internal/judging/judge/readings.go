package judge

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/formats"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A file from another tool can be ambiguous. For example, a column of times may hold the start or
// the end of each operation. Each way to interpret the file is called a reading, and gives another
// history. This file judges all plausible readings, so that no answer rests on a guess.

// describeUncheckedReadings says that ctx was done before all readings were checked.
func describeUncheckedReadings(ctx context.Context) string {
	advice := "choose one with the flags that --explain-input shows"
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		advice = "raise --timeout, or " + advice
	}
	return "there are several ways to interpret the file, and not all were checked in time; " + advice
}

func errReadingsUnchecked(ctx context.Context) error {
	return fmt.Errorf("%w: %s", ErrInterrupted, describeUncheckedReadings(ctx))
}

// Files is like Judge for a subject that was read from files. read has the first reading, and can
// produce the others. If the plausible readings give different final answers, the result is an
// error that names the flags which select one.
func Files(ctx context.Context, s Subject, read formats.Result, o Options) Result {
	_, _, s.hasUnixTimes = read.UnixTimes()
	for _, doubt := range DoubtsOfRunHistory(s.Name, read.History.Notes) {
		s.AddDoubt(doubt)
	}
	o.Check = read.CheckOptions(o.Check)
	var firstCheck time.Duration
	judgeReading := func(reading formats.Reading) Result {
		s.History = reading.History
		s.Input = reading.Notes
		o.Check.Default = reading.Initial
		limited := o
		if reading.IsDoubt {
			limited.Check.Timeout = firstCheck + extraTimeForDoubt
		}
		return Judge(ctx, s, limited)
	}
	start := time.Now()
	r := judgeReading(formats.Reading{History: read.History, Initial: cmp.Or(read.Initial, o.Check.Default), Notes: read.Notes})
	firstCheck = time.Since(start)
	if r.Answer() == verdicts.Violated {
		if unproven, isUnproven := judgeDoubt(ctx, s, read, o, firstCheck); isUnproven {
			return unproven
		}
	}
	// Confirm calls the function on the other readings, and returns an error if they disagree with r.
	agreement, err := read.Confirm(r.judgement(), func(reading formats.Reading) (formats.Judgement, error) {
		other := judgeReading(reading)
		if ctx.Err() != nil && other.Answer() != verdicts.Violated {
			return formats.Judgement{}, ErrInterrupted
		}
		return other.judgement(), nil
	})
	switch {
	case err == nil:
	case ctx.Err() == nil:
		return Failed(s.Name, err)
	case r.Answer() != verdicts.Undecided:
		return Failed(s.Name, errReadingsUnchecked(ctx))
	default: // the verdict already says that it is undecided, and why
		r.Remark(describeUncheckedReadings(ctx))
	}
	if r.Err != nil && read.FunctionAdvice != "" && o.Check.Model == (checker.Model{}) {
		return Failed(s.Name, fmt.Errorf("%w; %s", r.Err, read.FunctionAdvice))
	}
	if r.Err != nil {
		return r
	}
	// The readings have the same answer, but one shows only lag and another a divergence. The result then has the milder
	// facts, and claims neither class.
	if d := agreement.Dispute; d != nil {
		if r.Subject.History != d.Lagging.History {
			r = judgeReading(d.Lagging)
		}
		if r.Err != nil || ctx.Err() != nil { // it was checked before, so time has run out
			return Failed(s.Name, errReadingsUnchecked(ctx))
		}
		r.Verdict.ClassDispute = d.Text
		r.applyRequirements(ctx)
	}
	// The reader may have better advice than the checker on how this file could record who leads.
	if read.RoleAdvice != "" || read.Resignation != "" {
		r.Verdict.AdviseOnRoles(read.RoleAdvice, read.Resignation)
		r.refreshUndecidedLeaderFindings(ctx)
	}
	r.markRoutineNotes(read)
	if agreement.Note != "" {
		r.Remark(agreement.Note)
		r.Verdict.RoutineInput = append(r.Verdict.RoutineInput, agreement.Note)
	}
	return r
}

const extraTimeForDoubt = 2 * time.Second

// judgeDoubt returns the result for a failing history whose times may not prove the failure. With hardly any order to
// go by, a search could take very long, and could at best end in undecided. So it gets about as long as the first check.
func judgeDoubt(ctx context.Context, s Subject, read formats.Result, o Options, firstCheck time.Duration) (r Result, isUnproven bool) {
	doubt, err := read.ReadDoubt()
	if err != nil {
		return Failed(s.Name, err), true
	}
	if doubt == nil {
		return r, false
	}
	s.History = doubt.History
	s.Input = doubt.Notes
	o.Check.Default = doubt.Initial
	s.AddDoubt(verdicts.Note{Code: histories.CodeInconclusiveLog, Text: doubt.Text})
	o.Check.Timeout = firstCheck + extraTimeForDoubt
	r = Judge(ctx, s, o)
	if r.Err != nil || r.Answer() == verdicts.Violated {
		return r, r.Err != nil
	}
	r.markRoutineNotes(read)
	return r, true
}

// markRoutineNotes lists the notes on the input that a short report may leave out.
func (r *Result) markRoutineNotes(read formats.Result) {
	r.Verdict.RoutineInput = slices.DeleteFunc(slices.Clone(r.Verdict.Input), func(note string) bool {
		return !slices.Contains(read.RoutineNotes, note) || (r.Answer() != verdicts.Violated && slices.Contains(read.Summary, note))
	})
}

// judgement returns the part of the result that is compared between readings.
func (r *Result) judgement() formats.Judgement {
	return formats.JudgementOf(r.Answer(), r.Verdict, r.Err)
}

// refreshUndecidedLeaderFindings applies the requirements again if a condition about leaders is
// undecided. The reason in such a finding includes the verdict's advice, which has just changed.
func (r *Result) refreshUndecidedLeaderFindings(ctx context.Context) {
	for _, f := range r.Ruling.Findings {
		isAboutLeaders := f.About == verdicts.AboutStaleLeader || f.About == verdicts.AboutOverlap || f.About == verdicts.AboutUntested
		if isAboutLeaders && f.Answer == verdicts.Undecided {
			r.applyRequirements(ctx)
			return
		}
	}
}
