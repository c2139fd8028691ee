package prepare

import (
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Options is checker.Options in the types of the internal packages. That type explains the fields.
type Options struct {
	// Model is nil if the user named none.
	Model   *catalog.Descriptor
	Initial map[histories.Value]histories.Value
	Default histories.Value

	Promise      verdicts.Level
	Promises     map[string]verdicts.Level
	MaxStaleness time.Duration
	Paths        []string
	Allowed      []verdicts.Kind

	Names    divergence.Names
	Engine   verdicts.Engine
	Timeout  time.Duration
	MemoryMB int
}
