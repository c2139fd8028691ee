package systems

// Marks tell the servers of a system from other services in a Compose file, before any of them runs.
// One program is enough, and so is any other mark for a service without a command of its own.
type Marks struct {
	// Ports are the usual ones, inside a container.
	Ports []int
	// Variables are environment variables by which common images configure a server.
	Variables []string
	// Programs are the names or the paths of the programs and scripts that start one.
	Programs []string
	// Names are the usual ones of images, without owner and tag, and of services, without a number.
	Names []string
	// Tools are the names of the programs with which jobs use the servers.
	Tools []string
	// DataSettings are the flags and variables that name a server's folder for data.
	DataSettings []string

	// Partners are the marks of other systems that the servers may need, such as Kafka's ZooKeeper.
	Partners []Marks
	// DialledBy, if not empty, names members that no server refers to, such as "Sentinels".
	DialledBy string
}
