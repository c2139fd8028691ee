package prepare

import (
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/level"
	"github.com/stalemate-io/stalemate/checker/internal/linear"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// Options is checker.Options in the types of the internal packages. That type explains the fields.
type Options struct {
	// Model is nil if the user named none.
	Model   *catalog.Descriptor
	Initial map[histories.Value]histories.Value
	Default histories.Value

	Promise      level.Level
	Promises     map[string]level.Level
	MaxStaleness time.Duration
	Paths        []string
	Allowed      []level.Kind

	Names    divergence.Names
	Engine   linear.Engine
	Timeout  time.Duration
	MemoryMB int
}
