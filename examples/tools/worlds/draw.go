package main

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"
)

// A world is a cluster of three voters, and the faults that hit it. It depends only on its seed.
type world struct {
	faults                         []fault
	hasLearner                     bool
	memoryMiB, volumeMiB, quotaMiB int64 // Zero means no memory limit, the usual volume, and the default quota.
}

const voters = 3

// A fault is one variant of a kind, at some members. It begins after a delay, and all faults end together.
type fault struct {
	kind *kind
	variant
	scope scope
	delay time.Duration
}

// A scope names members by the roles that they have when the world begins. Member 0 is made the leader in both systems.
type scope struct {
	text    string
	members []int
}

var (
	theLeader         = scope{"the leader", []int{0}}
	aFollower         = scope{"a follower", []int{2}}
	theSecondFollower = scope{"the second follower", []int{1}}
	bothFollowers     = scope{"both followers", []int{1, 2}}
	allVoters         = scope{"all voters", []int{0, 1, 2}}

	// The extents of a first fault: one member in either role, most members, and all.
	extents = [][]scope{
		{theLeader},
		{aFollower},
		{bothFollowers, {"the leader and a follower", []int{0, 2}}},
		{allVoters},
	}
)

// draw returns the world of a seed. The first fault isn't left to chance: consecutive seeds go through all kinds, at all extents and
// in all variants, so that any 40 of them leave no pair of kind and extent out.
func draw(seed uint64) (w world) {
	random := rand.New(rand.NewPCG(seed, 0))
	index, turn := int(seed%uint64(len(kinds))), int(seed/uint64(len(kinds)))
	first := &kinds[index]
	w.faults = []fault{{first, first.variants[turn%len(first.variants)], pick(random, extents[(index+turn)%len(extents)]...), 0}}
	if second := &kinds[random.IntN(len(kinds))]; random.IntN(3) == 0 && second.resource != first.resource {
		scope := pick(random, theLeader, aFollower, theSecondFollower)
		w.faults = append(w.faults, fault{second, pick(random, second.variants...), scope, time.Duration(2+random.IntN(7)) * time.Second})
	}
	w.hasLearner = random.IntN(5) == 0
	w.memoryMiB = pick[int64](random, 0, 0, 0, 128, 256, 384)
	w.volumeMiB = pick[int64](random, 0, 0, 0, 0, 512, 1024)
	w.quotaMiB = pick[int64](random, 0, 0, 8192)
	for _, f := range w.faults {
		if f.kind.needsLargeVolume {
			w.volumeMiB = 0
		}
		if w.memoryMiB > 0 {
			w.memoryMiB = max(w.memoryMiB, f.kind.memoryMiBMin)
		}
	}
	return w
}

func pick[T any](random *rand.Rand, from ...T) T { return from[random.IntN(len(from))] }

func (f fault) String() string { return strings.ReplaceAll(f.text, "MEMBERS", f.scope.text) }

func (w world) String() string {
	parts := []string{w.faults[0].String()}
	for _, f := range w.faults[1:] {
		parts = append(parts, fmt.Sprintf("after %.0f s, %v", f.delay.Seconds(), f))
	}
	if w.hasLearner {
		parts = append(parts, "a learner")
	}
	for i, size := range []int64{w.memoryMiB, w.volumeMiB, w.quotaMiB} {
		if size > 0 {
			parts = append(parts, fmt.Sprintf("%s of %d MiB", []string{"containers", "volumes", "a quota"}[i], size))
		}
	}
	return strings.Join(parts, "; ")
}
