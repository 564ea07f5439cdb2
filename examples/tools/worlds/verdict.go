package main

import (
	"math"
	"slices"
)

// A round is one run of a world with both systems.
type round struct {
	Etcd  outcome `json:"etcd"`
	Balsa outcome `json:"balsa"`
}

// A measure is something that clients see. Less is better.
type measure struct {
	name     string
	decimals int
	of       func(outcome) float64
	margin   float64 // The difference that the moment of a fault can make, such as the calls in flight at a crash.
}

const callsMargin = 5

// measures all depend on time limits, and so on the speed of the machine.
var measures = []measure{
	{"failed calls", 0, func(o outcome) float64 { return float64(o.FailedCalls) }, callsMargin},
	{"longest gap", 1, func(o outcome) float64 { return o.GapSeconds }, 0.5},
	{"late events", 0, func(o outcome) float64 { return float64(o.LateEvents) }, 5},
	{"lost leases", 0, func(o outcome) float64 { return float64(o.LostLeases) }, 0},
}

// relativeMargin replaces a measure's own margin where it is larger.
const relativeMargin = 0.05

// losses returns the measures in which Balsa's best round is worse than etcd's worst round, by more than the margin. The spread of
// etcd's rounds is the noise that it shows against itself. A further round can only remove losses, so a world without any is decided.
func losses(rounds []round) (names []string) {
	for _, m := range measures {
		etcdWorst, balsaBest := 0.0, math.Inf(1)
		for _, r := range rounds {
			etcdWorst, balsaBest = max(etcdWorst, m.of(r.Etcd)), min(balsaBest, m.of(r.Balsa))
		}
		if balsaBest > etcdWorst+max(m.margin, relativeMargin*etcdWorst) {
			names = append(names, m.name)
		}
	}
	return names
}

// alwaysRefuses reports whether alarms have refused more of Balsa's calls, in each round, than have failed in etcd's worst round.
func alwaysRefuses(rounds []round) bool {
	etcdWorst := 0
	for _, r := range rounds {
		etcdWorst = max(etcdWorst, r.Etcd.FailedCalls)
	}
	limit := float64(etcdWorst) + max(callsMargin, relativeMargin*float64(etcdWorst))
	return !slices.ContainsFunc(rounds, func(r round) bool { return float64(r.Balsa.Refusals) <= limit })
}

type verdict string

const (
	undecided verdict = "undecided" // It needs another round.
	held      verdict = "ok"
	noise     verdict = "noise"  // It looked lost at first, but not in all rounds.
	slower    verdict = "slower" // It is lost only in time, which is a measurement and no failure.
	lost      verdict = "LOST"
)

func judge(rounds []round, roundsMax int) verdict {
	switch looksLost := len(losses(rounds)) > 0; {
	case slices.ContainsFunc(rounds, func(r round) bool { return r.Balsa.IsStuck && !r.Etcd.IsStuck }):
		return stuck
	case looksLost && len(rounds) < roundsMax:
		return undecided
	case looksLost && alwaysRefuses(rounds):
		return lost
	case looksLost:
		return slower
	case len(rounds) > 1:
		return noise
	}
	return held
}
