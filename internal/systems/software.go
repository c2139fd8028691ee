package systems

import "context"

// Software is something that the nodes of a system need if they run as processes.
type Software struct {
	// Name is its name for stalemate doctor --get, and Title that in the list of findings. Systems
	// that need the same software give it the same name.
	Name, Title string
	// Group is a further name for --get, which several pieces of software share. It may be empty.
	Group string
	// Required is true if doctor fails without it, since the demo needs it.
	Required bool
	// Find looks for it on this machine.
	Find func(context.Context) (Installed, error)
	// Get gets it and all that it needs, unless they are there. It calls say before anything that
	// takes a while.
	Get func(ctx context.Context, say func(string)) error
}

// Installed is software that was found.
type Installed struct {
	Version, Where string
	// Files are all files that it runs from, if there is more than one.
	Files []string
	// Note is what users should know about this copy.
	Note string
}

// Releases says how to run any released version of a system's servers.
type Releases struct {
	// Program and Image name the settings that choose the server, for processes and containers.
	Program, Image string
	// Tag is the official image's tag, up to the version.
	Tag string
	// Get gets a version unless it is cached, and returns the value for the setting Program. It is nil
	// if that setting takes a version.
	Get func(ctx context.Context, version string, say func(string)) (string, error)
}
