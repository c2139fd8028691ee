// Package requirementtest checks properties of the conditions of --fail-on and of --max-overlap, for stores and
// elections alike:
//
//   - Once a history shows that a system misbehaves, the matching requirement does not hold, however early a fault is
//     healed or the recording ends. A healthy system breaks no requirement.
//   - Operations that have nothing to do with a finding change no answer.
//   - More true evidence never turns a failure into a pass, and a healthy system that is fully recorded passes.
//
// The tests simulate small systems with a known defect, and share no code with the checker. A failing test prints its
// history in the notation of package script.
package requirementtest
