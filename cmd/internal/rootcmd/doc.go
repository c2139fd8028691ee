// Package rootcmd assembles all commands into the program. It also has the help pages that belong to no single
// command, such as "stalemate help levels".
//
// [New] receives the command line, so that it builds only the flags that may be needed. It returns the root of
// the tree, which package commandline executes.
package rootcmd
