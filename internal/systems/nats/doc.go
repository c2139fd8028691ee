// Package nats runs real NATS servers with JetStream, and a key-value bucket of which each
// server has a copy. A read goes to any copy unless the client asks for the leader's.
//
// Most programs need it only to choose the system of an experiment. Start with [github.com/stalemate-io/stalemate.Run].
//
// Each client stays with one server. By default the library would discover the others and switch
// to them, and buffer writes while it is disconnected.
//
// The version of a value is its revision, which gives one order over all keys. A failed write is
// unknown, unless the server refused it because of its revision, or nothing was sent. At the end,
// the bucket's stream returns every write.
package nats
