package http

import (
	"runtime"

	"golang.org/x/net/http2/hpack"
)

// This lends Go's own copy of hpack to stalemate. An import of the module would add it to each user's go.mod.
func init() {
	runtime.SeededHooks.NewHeaderDecoder = func(emit func(name, value string)) func([]byte) error {
		const firstTableSize, largestTableSize = 4096, 1 << 24
		decoder := hpack.NewDecoder(firstTableSize, nil)
		decoder.SetAllowedMaxDynamicTableSize(largestTableSize)
		return func(block []byte) error {
			fields, err := decoder.DecodeFull(block)
			for _, f := range fields {
				emit(f.Name, f.Value)
			}
			return err
		}
	}
}
