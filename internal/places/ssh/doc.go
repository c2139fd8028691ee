// Package ssh uses servers on the user's own Linux hosts as the nodes of a cluster. It calls ssh, so it works with every
// configuration and login that ssh does.
//
// [Connect] opens one connection to each host, through which it copies and runs a helper (see package helper).
// [Hosts.Adopt] finds the cluster among the hosts (see package fleet), and the processes and ports that belong to it.
//
// A node is a host. A fault of the network hits the traffic between all servers of the cluster on two hosts, such as
// a broker and the ZooKeeper beside it. A pause or a kill hits the one server that gives the host its role, together
// with its manager, such as Patroni. Other servers that its unit ends by stopping are started again at once.
//
// No fault depends on this program for its end. A helper that hears nothing from it undoes its faults and exits, and
// the shell that has started the helper then removes its files.
package ssh
