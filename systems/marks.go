package systems

// Marks tell the services of a system from others in a Compose file, before any of them runs.
type Marks struct{}
