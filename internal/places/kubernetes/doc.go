// Package kubernetes uses pods of the user as the nodes of a cluster. It calls kubectl, so it works with every
// kubeconfig and login that kubectl does. Programs that run experiments only need experiment.Experiment.Pods.
//
// Most programs do not need it. Start with [github.com/stalemate-io/stalemate.Run].
//
// Find chooses the pods, and changes nothing. Pods.Adopt adds ephemeral containers to them, copies this
// program into these, and talks to it through kubectl exec. There it is a helper, as beside a container of
// Docker. A pod gets up to two:
//
//   - The network helper connects clients and shapes links. It has processes of its own, so it outlasts
//     a restart of the server.
//   - The process helper pauses and kills the server, and reads its files. It is among the server's
//     processes and ends with them, so each restart needs a new one.
//
// No fault depends on this program for its end. A fault ends with its helper, a helper ends when it
// hears nothing from this program, and its container ends when it has no helper.
package kubernetes
