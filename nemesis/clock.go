package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file has the actions that skew a node's clock. Each is combined with a target to make a
// fault, such as clock-ahead-leader.
//
// A systems.Machine controls the simulated clock of one node. withHardware says which kind of
// simulation an action needs. An action's amount is its argument, as in "clock-fast 1.05x". All of
// these actions are onRequest, so they are used only if the user names them.

func clockActions() []action {
	return Clocks.assignTo(
		clockJump("ahead", 1).withHardware(systems.ClockAhead), clockJump("behind", -1).withHardware(systems.ClockBehind),
		clockRate("slow", -1).withHardware(systems.ClockRates), clockRate("fast", 1).withHardware(systems.ClockRates),
	)
}

// clockJump returns the action that moves clocks by its amount, forward if sign is 1 and back if it
// is -1.
func clockJump(word string, sign time.Duration) action {
	return action{name: "clock-" + word, onRequest: true, amount: "1m", checkAmount: checkDuration, disrupt: func(c systems.Cluster, args actionArgs) Disruption {
		offset, _ := time.ParseDuration(args.amount) // validated by checkAmount
		return skewClocks(c, args, sign*offset, 1, args.amount+" "+word)
	}}
}

// clockRate returns the action that multiplies the rate of clocks by its amount if exponent is 1,
// and divides the rate by it if exponent is -1.
func clockRate(word string, exponent float64) action {
	check := func(amount string) error {
		_, err := parseFactor(amount)
		return err
	}
	return action{name: "clock-" + word, onRequest: true, amount: "4x", checkAmount: check, disrupt: func(c systems.Cluster, args actionArgs) Disruption {
		factor, _ := parseFactor(args.amount)
		return skewClocks(c, args, 0, math.Pow(factor, exponent), fmt.Sprintf("%v times too %s", factor, word))
	}}
}

// skewClocks returns a disruption that adds an offset to the nodes' clocks and multiplies their
// rate. state describes that in words.
func skewClocks(c systems.Cluster, args actionArgs, offset time.Duration, rate float64, state string) Disruption {
	heals := make([]func() error, len(args.nodes))
	return Disruption{
		Targets: args.nodes,
		What:    args.describeAs("on a clock that is " + state),
		Begin: func(context.Context) error {
			return forEachMachine(c, args.nodes, func(i int, m systems.Machine) (err error) {
				heals[i], err = m.SkewClock(offset, rate)
				return err
			})
		},
		End: func(context.Context) (err error) {
			for _, heal := range heals {
				if heal != nil {
					err = errors.Join(err, heal())
				}
			}
			return err
		},
	}
}

func checkDuration(amount string) error {
	if d, err := time.ParseDuration(amount); err != nil || d < time.Millisecond || d > 10000*time.Hour {
		return fmt.Errorf("expected a duration between 1ms and 10000h, found %q", amount)
	}
	return nil
}

// parseFactor parses an amount such as "4x".
func parseFactor(amount string) (float64, error) {
	factor, err := strconv.ParseFloat(strings.TrimSuffix(amount, "x"), 64)
	if err != nil || !(factor > 1 && factor <= 1000) {
		return 0, fmt.Errorf("expected a factor above 1x and up to 1000x, found %q", amount)
	}
	return factor, nil
}
