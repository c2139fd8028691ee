// Package sockets shows the TCP and UDP sockets of this machine, and which node has each. It works
// on Linux only, and needs no privileges.
//
// It asks the kernel by sock_diag, which finds one socket without reading all. Where that is
// missing it reads the tables in /proc/net, which are slower and count no traffic.
package sockets
