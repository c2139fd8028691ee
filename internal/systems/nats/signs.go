package nats

import "github.com/stalemate-io/stalemate/internal/systems"

// Phrases implements systems.SystemAbilities.Phrases.
func (*System) Phrases() systems.Phrases {
	return systems.Phrases{
		StepDown: []string{"JetStream cluster stream .* has NO quorum"},
		TakeOver: []string{"JetStream cluster new stream leader for"},
	}
}
