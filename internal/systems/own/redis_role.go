package own

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	redigo "github.com/gomodule/redigo/redis"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// askRole asks the client's own node for its role. In a cluster, that is its role for the slot of a key.
func (c *redis) askRole(ctx context.Context, key string) (answer, error) {
	c.said = said{asked: "INFO"}
	info, err := redigo.String(c.send(ctx, c.address, "INFO"))
	if err != nil {
		return answer{}, err
	}
	fields := map[string]string{}
	for line := range strings.Lines(info) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		fields[name] = value
	}
	role := fields["role"]
	c.answered = "role:" + role
	if fields["cluster_enabled"] == "1" && key+c.tag != "" {
		role, err = c.askSlotRole(ctx, key+c.tag)
	}
	return answer{Type: "ok", Value: histories.String(role)}, err
}

func (c *redis) askSlotRole(ctx context.Context, key string) (string, error) {
	slot, err := redigo.Int(c.send(ctx, c.address, "CLUSTER", "KEYSLOT", key))
	if err != nil {
		return "", err
	}
	c.said = said{asked: "CLUSTER NODES, for slot " + strconv.Itoa(slot)}
	nodes, err := redigo.String(c.send(ctx, c.address, "CLUSTER", "NODES"))
	if err != nil {
		return "", err
	}
	for line := range strings.Lines(nodes) {
		if role, own := slotRole(line, slot); own {
			c.answered = line
			return role, nil
		}
	}
	return "", errors.New("the node does not list itself")
}

// slotRole reads a line of CLUSTER NODES, and reports whether it is about the node that sent it.
func slotRole(line string, slot int) (role string, own bool) {
	const flags, epoch, slots = 2, 6, 8 // columns
	columns := strings.Fields(line)
	if len(columns) < slots || !slices.Contains(strings.Split(columns[flags], ","), "myself") {
		return "", false
	}
	for _, span := range columns[slots:] {
		ends := strings.Split(span, "-")
		first, err := strconv.Atoi(ends[0]) // fails for a slot that is being moved, which is in brackets
		last, _ := strconv.Atoi(ends[len(ends)-1])
		if err == nil && first <= slot && slot <= last {
			return "leader " + columns[epoch], true
		}
	}
	return "follower", true
}
