package verdicts

import "github.com/stalemate-io/stalemate/internal/metadata/kafkameta"

// Verdict is the result of checking a history, together with what a command or a run adds to it. In Go, its JSON form is
// verdict.json, which stored.go describes.
type Verdict struct {
	// Final is the answer that counts. It is nil until a policy has been applied, as in the result of checker.Check.
	Final *Final
	HistoryResult
	Additions
}

// Additions is what a verdict knows besides the history: about the run, its system and the files that were read.
type Additions struct {
	// OverlapBound names the setting that bounds the overlap of a failover, for known systems.
	OverlapBound string `json:"overlap_bound,omitempty"`
	// Quotes are the lines of the servers' logs that explain the worst finding of a run: those around the incident, or
	// else around the first proof.
	Quotes []Quote `json:"quotes,omitempty"`
	// OutageLimit is set if --max-outage limits outages. It counts for the final answer, but not for the promise. In Go, it counts for Answer.
	OutageLimit *OutageLimit `json:"outage_limit,omitempty"`
	// Metadata is set in the verdict of a run that compared all of Kafka's metadata at its end. A difference that lasts makes
	// the class of the final answer divergent. It does not count for the result of the history.
	Metadata *kafkameta.Settled `json:"metadata,omitempty"`
	// Unfinished is set in the verdict of a run that was interrupted or killed.
	Unfinished *Unfinished `json:"unfinished,omitempty"`
	// ClassDispute is set if the file can be interpreted in two ways with the same answer, of which one shows lag and the
	// other a divergence. It says what the class depends on. The facts are those of the first.
	ClassDispute string `json:"class_dispute,omitempty"`
	// Input says what was detected about the files of the history.
	Input []string `json:"input,omitempty"`
	// RoutineInput repeats the entries of Input that only say how the files were understood. Brief reports leave them out.
	RoutineInput []string `json:"routine_input,omitempty"`
}

// Answer is like HistoryResult.Answer, but also considers OutageLimit.
func (v *Verdict) Answer() Answer {
	if v.OutageLimit == nil {
		return v.HistoryResult.Answer()
	}
	return Worse(v.HistoryResult.Answer(), v.OutageLimit.Kept)
}
