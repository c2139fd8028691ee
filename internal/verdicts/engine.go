package verdicts

// Engine is a method of deciding linearizability. If a check used several, a verdict joins their names, as
// in "fast+windowed". In Go, see [Options].
type Engine string

// The engines. The zero Engine means EngineAuto. EngineVersions cannot be requested, but a verdict
// may name it.
const (
	EngineAuto      Engine = "auto"      // the fastest one that applies to each key
	EngineFast      Engine = "fast"      // exact rules
	EngineWindowed  Engine = "windowed"  // just-in-time search
	EnginePorcupine Engine = "porcupine" // Wing-Gong-Lowe search by porcupine
	EngineVersions  Engine = "versions"  // no search; versions give the one possible order
)

// Engines lists the engines that can be requested.
func Engines() []Engine { return []Engine{EngineAuto, EngineFast, EngineWindowed, EnginePorcupine} }
