package kafkalogs

import "os"

// ReadFile reads the facts of a file, which may be compressed.
//
// Deprecated: Use [Read].
func ReadFile(name string, each func(*Fact)) (*Reading, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return Read(f, name, each)
}
