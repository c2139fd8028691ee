// Package packages finds the third-party programs that servers run from. They are
// installed on this machine, or in packages of its distribution that Get has unpacked
// into a folder of ours. Unpacking installs nothing, starts no service and does not need
// root.
//
// Most programs do not need it. Start with [github.com/stalemate-io/stalemate.Run].
//
// A server names its packages in a Software, and one line in the command doctor lists it.
package packages
