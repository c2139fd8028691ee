// Package processes runs a toy system as processes on this machine. Each controller and
// broker is a process of this program (stalemate lab node), with its disk in a folder
// and a proxy on each directed link to a peer. So nodes can be killed, paused and started
// again, and links can be cut and delayed.
//
// This package serves the stalemate command, and is not meant to be imported.
//
// A cluster has a folder, which contains one for each node:
//
//	node.json     its configuration, a NodeConfig
//	node.log      what it printed
//	trace.jsonl   what happened inside it, see tcp.Entry
//	disk/         its disk, see tcp.ReadDisk
//
// After the run the true state is read from these folders: the metadata log from the
// disks of its voters, and the times at which it was committed from the traces.
package processes
