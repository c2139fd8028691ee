package checker

import "github.com/stalemate-io/stalemate/checker/internal/linear"

// Engine is a method of deciding linearizability. See [Options].
type Engine string

// The engines. The zero Engine means EngineAuto. EngineVersions cannot be requested, but a verdict
// may name it.
const (
	EngineAuto      Engine = Engine(linear.EngineAuto)      // the fastest one that applies to each key
	EngineFast      Engine = Engine(linear.EngineFast)      // exact rules
	EngineWindowed  Engine = Engine(linear.EngineWindowed)  // just-in-time search
	EnginePorcupine Engine = Engine(linear.EnginePorcupine) // Wing-Gong-Lowe search by porcupine
	EngineVersions  Engine = Engine(linear.EngineVersions)  // no search; versions give the one possible order
)

// Engines lists the engines that can be requested.
func Engines() []Engine { return []Engine{EngineAuto, EngineFast, EngineWindowed, EnginePorcupine} }
