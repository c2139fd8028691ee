package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/systems"
)

func clockActions() []action {
	return Clocks.assignTo(
		clockJump("ahead", 1).withHardware(systems.ClockAhead), clockJump("behind", -1).withHardware(systems.ClockBehind),
		clockRate("slow", -1).withHardware(systems.ClockRates), clockRate("fast", 1).withHardware(systems.ClockRates),
	)
}

func clockJump(word string, sign time.Duration) action {
	return action{name: "clock-" + word, onRequest: true, amount: "1m", checkAmount: checkDuration, disrupt: func(c systems.Cluster, h actionArgs) Disruption {
		offset, _ := time.ParseDuration(h.amount) // it was checked
		return skewClocks(c, h, sign*offset, 1, h.amount+" "+word)
	}}
}

func clockRate(word string, exponent float64) action {
	check := func(amount string) error {
		_, err := parseFactor(amount)
		return err
	}
	return action{name: "clock-" + word, onRequest: true, amount: "4x", checkAmount: check, disrupt: func(c systems.Cluster, h actionArgs) Disruption {
		factor, _ := parseFactor(h.amount)
		return skewClocks(c, h, 0, math.Pow(factor, exponent), fmt.Sprintf("%v times too %s", factor, word))
	}}
}

func skewClocks(c systems.Cluster, h actionArgs, offset time.Duration, rate float64, state string) Disruption {
	heals := make([]func() error, len(h.nodes))
	return Disruption{
		Targets: h.nodes,
		What:    h.describeAs("on a clock that is " + state),
		Begin: func(context.Context) error {
			return forEachMachine(c, h.nodes, func(i int, m systems.Machine) (err error) {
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

func parseFactor(amount string) (float64, error) {
	factor, err := strconv.ParseFloat(strings.TrimSuffix(amount, "x"), 64)
	if err != nil || !(factor > 1 && factor <= 1000) {
		return 0, fmt.Errorf("expected a factor above 1x and up to 1000x, found %q", amount)
	}
	return factor, nil
}
