// Package helper is the program that runs beside a container, in its network and among its processes,
// and the client of that program.
//
// The helper connects to the container's ports for clients, lists its sockets, reads its files and
// shapes what it sends to its peers. All of this goes through the helper's standard input and output.
// So it needs no published port, and no route from this machine to the container.
//
// To shape a link, the helper routes the peer's addresses into a TUN interface. It passes the packets
// through a links.Mesh, and sends them on through the interface that they would have used. The kernel
// removes a TUN interface and its routes when its owner ends. So no fault outlives the helper, however
// that ends, and the helper ends with its input.
//
// Where no engine pauses and kills a container, the helper does so with ptrace: see tracer.
//
// A helper can also run directly on a host: see host.go.
//
// Nothing here is specific to Docker, to Kubernetes or to SSH.
package helper
