package systems

// Marks tell the servers of a system from other services in a Compose file, before any of them runs.
// One port, variable or program is enough.
type Marks struct {
	// Ports are the usual ones, inside a container.
	Ports []int
	// Variables are environment variables by which common images configure a server.
	Variables []string
	// Programs are the names, without folders, of the programs and scripts that start one.
	Programs []string
	// DataSettings are the flags and variables that name a server's folder for data.
	DataSettings []string

	// Partners are the marks of other systems that the servers may need, such as Kafka's ZooKeeper.
	Partners []Marks
	// DialledBy, if not empty, names members that no server refers to and that may have no marks,
	// such as "Sentinels". Any service may then be one.
	DialledBy string
}
