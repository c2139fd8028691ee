// Package explain answers the question: how is an anomaly put into words?
//
// An [Explainer] receives a history and the proof of a violation, as one of the searches has found it. It returns an
// [Anomaly]: a text, the operations that show it, and the faults that may have caused it. It decides nothing.
//
// brief.go shortens long proofs, cycle.go describes cycles, cause.go names faults, and causal.go describes
// violations of sequential and causal consistency.
package explain
