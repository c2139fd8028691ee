// Package fleet works with nodes that somebody else has described, such as the containers of a Compose
// file. It finds the cluster among them, lets clients reach them, and shapes their links.
//
// It knows nothing of Docker or Kubernetes. The place describes each container as a Host, starts a helper beside it
// (see package helper), and says when it has restarted.
package fleet
