// Package linear decides whether operations are linearizable. The operations of each key and a
// model go into [Check]. For each key there comes out an order that has been verified, a
// witness, or the reason for giving up.
//
// The general search is exponential, so most keys are decided by faster engines. These engines are
// easier to get wrong, which is why none is trusted: simple code replays each order, and porcupine
// confirms each witness.
//
// key.go chooses among the engines:
//
//   - The rules of package model are fastest, since they decide without a general search. For registers whose
//     values repeat, repeated.go tries one that can only prove a violation, and one that can only find an order.
//   - windowed*.go is a just-in-time search that keeps only the pending operations (Lowe 2017).
//     It follows a few of the possible states at a time (beam.go). If all of them fail, it goes
//     back and follows more, unless refute.go proves that none can succeed. open_calls.go
//     handles unknown outcomes, and trail.go turns the way that it found into an order.
//   - user_model.go decides a user's model, by a depth-first search and the windowed one in turns.
//   - porcupine.go is the reference.
//
// A violation is reduced to a minimal witness (witness.go), which porcupine must confirm. brief.go
// explains a long witness in a few lines. If a key is linearizable, model.Certify replays its order.
// An order from the rule for sets is replayed only in tests, since that takes longer than the rule.
//
// Searches are limited by steps and memory (budget.go). Only the time limit uses the clock, so
// the answer is the same on every machine.
//
// The rules of package model are tested here, against the searches.
package linear
