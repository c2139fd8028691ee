package judge

import (
	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/forensics"
	"github.com/stalemate-io/stalemate/policy"
)

// Logs is like Rule for a report on Kafka's logs. It adds the doubts to the report.
func Logs(report *forensics.Report, doubts []checker.Note, o Options) *policy.Ruling {
	for _, doubt := range doubts {
		report.Doubt(doubt.Text)
	}
	ruling := o.Policy.JudgeLogs(report, o.Now)
	withhold(ruling, policy.OneOrder, nil, doubts)
	return ruling
}
