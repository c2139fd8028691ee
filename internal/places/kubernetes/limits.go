package kubernetes

import (
	"fmt"
	"strconv"
	"strings"
)

// An ephemeral container has no resources of its own, so the helpers share the pod's resources.
const (
	// helperMiB is about the memory that one helper needs.
	helperMiB = 30

	// Limits below roomyMemory or roomyCPU are tight.
	roomyMemory quantity = "1Gi"
	roomyCPU    quantity = "500m"
	roomyLimits          = "memory: " + string(roomyMemory) + " and cpu: " + string(roomyCPU)
)

// helperShare says how much memory the helpers of a pod need.
func helperShare(n Needs) string {
	helpers := 1
	if n.needsProcessHelper() {
		helpers++
	}
	return fmt.Sprintf("about %d MiB", helpers*helperMiB)
}

func (c container) hasTightLimits() bool {
	return c.Resources.Limits.Memory.isBelow(roomyMemory) || c.Resources.Limits.CPU.isBelow(roomyCPU)
}

// quantity is an amount of a resource, such as 768Mi or 150m. It is empty if there is no limit.
type quantity string

var units = map[string]float64{"": 1, "m": 1e-3, "k": 1e3, "M": 1e6, "G": 1e9, "T": 1e12, "Ki": 1 << 10, "Mi": 1 << 20, "Gi": 1 << 30, "Ti": 1 << 40}

// amount returns 0 if there is none.
func (q quantity) amount() float64 {
	digits := strings.TrimRight(string(q), "mkKMGTi")
	number, _ := strconv.ParseFloat(digits, 64)
	return number * units[string(q[len(digits):])]
}

func (q quantity) isBelow(other quantity) bool { return q.amount() > 0 && q.amount() < other.amount() }
