//go:build !linux && !darwin

package memdisk

import "os"

// syncFlags make each write durable.
const syncFlags = os.O_SYNC
