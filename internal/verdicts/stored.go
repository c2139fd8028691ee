package verdicts

import (
	"bytes"
	"encoding/json"
)

// This file has the JSON form of a verdict, which is verdict.json. docs/reference/verdict.schema.json is generated from
// these types and their comments. The form differs from the types in memory in these ways:
//
//   - Every result says which format it has.
//   - Every result has the texts of its warnings once more, without their codes, and says why it is undecided.
//   - A history may keep its promise, and still not pass, for example because it breaks a limit of the policy. A script
//     that reads the field "holds" must not take that for a pass, so the field then has the final answer.
//
// Each stored type embeds the type in memory, and declares again the fields that differ, such as Paths. In JSON, such a
// field hides the embedded one of the same name.

// Format is the version of the format of verdict.json. Raise it whenever the shape of that JSON changes, and add a step
// to package migrate.
const Format = 3

// StoredVerdict is the result of checking a history. Most scripts need only the answer in Final. The same history and
// options give the same bytes, unless a search ran out of time.
type StoredVerdict struct {
	// Format is 3. It increases whenever the shape of the JSON changes. In Go, it is declared again here so that it comes first.
	Format int `json:"format"`
	// Final is the answer that counts. It also considers the policy, the system's own log and all limits. In a run's
	// folder, it is the answer that the run gave.
	Final *Final `json:"final,omitempty"`
	StoredHistory
	Additions
}

// StoredHistory is all that the checks found in one history. If the history has several read paths, its class and its
// answers are the worst of them.
type StoredHistory struct {
	Format int `json:"format"` // The format of the verdict.
	HistoryResult
	// PromiseKept is set if the promise held, and "holds" has the final answer instead, because that is no pass.
	PromiseKept bool     `json:"promise_kept,omitempty"`
	Warnings    []string `json:"warnings"` // What to know before you use the numbers.
	// Undecided says why the promise is undecided although no violation was found.
	Undecided []Note `json:"doubts,omitempty"`
	// Facts has further findings from which the conditions of a policy are decided. Only the outermost result has it.
	Facts *Facts `json:"facts,omitempty"`
	// WithLog is what the system's own log adds, if that log is available.
	WithLog *StoredLog `json:"with_log,omitempty"`
	// Paths has the result of each read path by its name, if the history has several. It may also have one under
	// "together" for the reads of all paths as one history.
	Paths map[string]StoredPath `json:"paths,omitempty"`
}

// StoredPath is the result for the reads of one read path, which is a way to read, such as a local or a quorum read.
type StoredPath struct {
	Format int `json:"format"` // The format of the verdict.
	PathResult
	Warnings []string `json:"warnings"` // What to know before you use the numbers.
	// Undecided says why the promise is undecided although no violation was found.
	Undecided []Note `json:"doubts,omitempty"`
}

// StoredLog is the result of checking the history a second time, with the outcomes from the system's own log. The log may
// be wrong, so it never replaces what the clients saw, and a violation in either result counts. If the first result is
// undecided, this one decides.
type StoredLog struct {
	WithLog
	// PromiseKept is set if the promise held, and "holds" has the final answer instead, because that is no pass.
	PromiseKept bool `json:"promise_kept,omitempty"`
	// Judgement is the whole result for the history as completed by the log. It is nil if the log revealed no outcome.
	Judgement *StoredHistory `json:"judgement,omitempty"`
}

// MarshalJSON implements json.Marshaler.
func (v Verdict) MarshalJSON() ([]byte, error) {
	final := v.Answer()
	if v.Final != nil {
		final = v.Final.Answer
	}
	stored := StoredVerdict{Format: Format, Final: v.Final, StoredHistory: storeHistory(v.HistoryResult, final), Additions: v.Additions}
	stored.Facts = &v.Facts

	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false) // the caller's encoder decides that
	err := encoder.Encode(stored)
	return text.Bytes(), err
}

// UnmarshalJSON implements json.Unmarshaler. It expects the current Format. To read a file, use migrate.ParseVerdict.
func (v *Verdict) UnmarshalJSON(text []byte) error {
	var stored StoredVerdict
	if err := json.Unmarshal(text, &stored); err != nil {
		return err
	}
	*v = Verdict{Final: stored.Final, HistoryResult: stored.restore(), Additions: stored.Additions}
	if stored.Facts != nil {
		v.Facts = *stored.Facts
	}
	return nil
}

// storeHistory returns the stored form of a result whose verdict has the answer final.
func storeHistory(result HistoryResult, final Answer) StoredHistory {
	stored := StoredHistory{Format: Format, HistoryResult: result, Warnings: result.Warnings(), Undecided: result.WhyUndecided()}
	stored.Kept, stored.PromiseKept = storeAnswer(result.Kept, final)
	if withLog := result.WithLog; withLog != nil {
		stored.WithLog = &StoredLog{WithLog: *withLog}
		stored.WithLog.Kept, stored.WithLog.PromiseKept = storeAnswer(withLog.Kept, final)
		if withLog.Judgement != nil {
			stored.WithLog.Judgement = new(storeHistory(*withLog.Judgement, final))
		}
	}
	stored.Paths = make(map[string]StoredPath, len(result.Paths))
	for name, path := range result.Paths {
		stored.Paths[name] = StoredPath{Format: Format, PathResult: *path, Warnings: path.Warnings(), Undecided: path.WhyUndecided()}
	}
	return stored
}

// restore is the reverse of storeHistory.
func (stored *StoredHistory) restore() HistoryResult {
	result := stored.HistoryResult
	result.Kept = restoreAnswer(stored.Kept, stored.PromiseKept)
	if withLog := stored.WithLog; withLog != nil {
		result.WithLog = new(withLog.WithLog)
		result.WithLog.Kept = restoreAnswer(withLog.Kept, withLog.PromiseKept)
		if withLog.Judgement != nil {
			result.WithLog.Judgement = new(withLog.Judgement.restore())
		}
	}
	if len(stored.Paths) > 0 {
		result.Paths = make(map[string]*PathResult, len(stored.Paths))
	}
	for name, path := range stored.Paths {
		result.Paths[name] = &path.PathResult
	}
	return result
}

// storeAnswer returns the fields "holds" and "promise_kept". kept says whether the history kept its promised level, and
// final is the answer of the whole verdict. For example, a linearizable history with too long an outage is stored as
// "holds": "violated" and "promise_kept": true.
func storeAnswer(kept, final Answer) (holds Answer, promiseKept bool) {
	if kept == Holds && final != Holds {
		return final, true
	}
	return kept, false
}

// restoreAnswer is the reverse of storeAnswer.
func restoreAnswer(holds Answer, promiseKept bool) Answer {
	if promiseKept {
		return Holds
	}
	return holds
}
