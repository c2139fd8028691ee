package disk

// olderSignatures are the calls that newer architectures, such as this one, lack.
var olderSignatures map[uint32]signature
