// Package docker runs the nodes of a system as containers on a Docker engine, on a
// separate network for each run, and breaks the links between them.
//
// Most programs do not need it. Start with [github.com/stalemate-io/stalemate.Run].
//
// Each node is two containers. The first, its host, runs this program as a helper. It
// holds the node's network namespace, with the node's address and its published port, and
// shapes what the node sends to its peers; it alone has NET_ADMIN. The second is the node
// itself, in the network namespace of its host. So a node can be killed and started
// again and keeps its address, its port and the faults in force, and its image needs
// nothing: no shell, no iptables, no privileges.
//
// Links behave as those of package links do. Clients connect through the bridge's gateway,
// which is not a peer of any node, so they reach a node that is cut off from all others.
//
// Everything has the label of its run. A host ends when the connection to the process
// that created it does, and its node ends with it. So what a killed run left behind
// can be distinguished from a run in progress: see Engine.Leftovers.
//
// Adopt does the same to containers that the user has, each of which gets a helper beside it. This
// package only describes, starts and stops them. Finding the cluster among them, reaching it and
// shaping its links is the job of package fleet, which knows nothing of Docker.
//
// The label is io.stalemate.run. The image of the hosts is imported once for each build. It
// contains the running binary and, if that is linked dynamically, this machine's loader and C
// library. On another platform it contains a build of the same source for Linux, which is kept in
// the user's cache.
//
// Containers that write into folders of this machine run as this user. So on an engine with
// userns-remap, the containers of a run stay in the machine's user namespace.
package docker
