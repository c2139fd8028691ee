// Package model says what objects do when operations come one at a time, and decides their
// histories by exact rules where there are any. Package linear searches the rest.
//
// A [Model] describes a kind of object, and a [Spec] adds the initial values. [Compile] turns the operations of one key into
// a [Program]: calls, and a [Machine] that runs them. [Rule] and [Zones] decide without a
// search. [Certify] replays an order on a plain object that shares nothing with the rules.
//
// The files of a model begin with its name:
//
//   - register: the machines, and in register_zone*.go the rule for unique values (Gibbons &
//     Korach 1997); register_rule.go and register_walk.go order by versions, and sources.go
//     finds phantoms and stale reads even if values repeat
//   - queue: queues of all kinds, and stacks; the rule needs unique elements
//   - set, mutex
//   - counter and bank, which share the search from read to read in sum_*.go; it also serves reads that lag
//   - key_value, whose rule rewrites a key as a register
//   - ack_queue, fenced_lock, ids, registers
//
// The models from bank on are written as a [Definition], as the models of users are (own.go).
//
// To add a model, write a file like ids.go, and add a line to models.go in package catalog.
package model
