// Package policy checks verdicts against a project's requirements for its systems. A
// verdict says what a history showed and whether the system's own promises held; a
// policy, the file stalemate.yaml, defines what a pipeline requires: a level for each
// system and read path, limits on staleness and outages, and the known anomalies that are
// allowed for a while, each with a reason and an end date.
//
// Most programs do not need it: [github.com/stalemate-io/stalemate.Options] takes the requirements.
//
// A policy does not change verdicts. [Policy.Rule] turns a verdict into a Ruling: what was
// required, whether each requirement was met, and what an allowance excuses. Without a
// policy file the ruling is based on the verdict's own promises, so every report is made
// from a Ruling.
//
// The flags and the policy become one list (requirements.go). Levels are checked for each path and
// for paths together (paths*.go). Limits and the conditions of fail-on need only a verdict
// (limits.go, conditions.go). What is left over gets a status too (unapplied.go).
//
// Whatever the levels are, no write may be lost, and lag must end (defaults.go).
//
// Nothing is allowed implicitly: a policy's allowance without a reason or an end date is an
// error, an expired one excuses nothing, and a violation is excused only if every kind of
// anomaly that may have caused it is allowed.
//
// One anomaly can hide another. So [Policy.JudgeWith] checks the history again without what is
// allowed. It leaves out
//
//   - of registers, the result of one operation of each allowed anomaly, a read if it has one;
//   - of registers and sets, the lost writes;
//   - of transactions, one dependency of each allowed cycle, a missed write if it has one;
//   - of messages, the allowed anomalies. A message that nobody received still leaves the
//     result undecided.
//
// [Policy.Judge] has only the verdict, and answers undecided where that is not enough. Paths of a
// log with the same requirement and allowances are checked as one.
package policy
