// Package explore searches seeds for runs in which a toy system breaks a promise, and
// reduces each of them to the smallest run that still shows the failure.
//
// This package serves the stalemate command, and is not meant to be imported.
//
// For each seed, a search generates the faults and the clients' operations of one short
// run in the simulator (see Search). Failures are distinguished by their anomaly and its
// cause (see Failure), and for each failure the run with the lowest seed is kept. It is
// stored as a Plan: every fault, and every operation of every client with its time. A
// plan can be repeated exactly, and any part of it can be left out, because each node,
// link and disk of the simulated cluster has its own source of random numbers.
//
// Shrink then removes what is not needed for the same failure: operations and faults by
// delta debugging (Zeller & Hildebrandt 2002), nodes and partitions one by one, and
// periods in which nothing happens. The result is a Case, a text file whose format
// Case.String describes.
// To keep a case as a regression test, copy its file to testdata, where go test replays it.
package explore
