// Package netns gives a process a network namespace and an IPv4 address of its own, without
// privileges.
//
// The process is started through a copy of this program, in a new network namespace. Unless this
// program may create one by itself, there is also a new user namespace, in which the user keeps
// their id. The copy creates a pair of veth interfaces. One gets the address. On the other it opens
// a packet socket, which it sends to this program before it becomes the process. That socket is the
// Wire: every packet of the process is read from it, and none arrives unless it is written to it.
//
// So the namespace is connected to nothing else, and no program ever has to enter it. It ends when
// its processes and its wire have, however they end.
package netns
