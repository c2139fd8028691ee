package program

import (
	"testing"
	"time"
)

func TestOneMember(t *testing.T) {
	c := cluster
	c.Nodes = []string{"n1"}
	c.Hunt(t, 30*time.Second)
}

func TestFiveMembers(t *testing.T) {
	c := cluster
	c.Nodes = []string{"n1", "n2", "n3", "n4", "n5"}
	c.Hunt(t, 30*time.Second)
}
