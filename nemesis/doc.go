// Package nemesis breaks a cluster on a schedule and heals it again.
//
// A Fault is a kind of failure: it can check whether it is possible in a cluster, and
// plan one Disruption of it, with its targets. A Nemesis carries out planned windows one
// after another and leaves the cluster healed, even if the run is cancelled during one.
//
// Each disruption is recorded in the history as a histories.Fault.
package nemesis
