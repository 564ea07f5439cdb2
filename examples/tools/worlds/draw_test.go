package main

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

func TestSeedDeterminesWorld(t *testing.T) {
	for seed := range uint64(200) {
		if first, second := draw(seed).String(), draw(seed).String(); first != second {
			t.Errorf("seed %d gives %q and %q", seed, first, second)
		}
	}
}

func TestAnyFortySeedsHaveEveryKindAtEveryExtentAndInEveryVariant(t *testing.T) {
	for _, first := range []uint64{1, 17, 1 << 40} {
		isDrawn := map[string]bool{}
		for i := range uint64(40) {
			f := draw(first + i).faults[0]
			isDrawn[f.text], isDrawn[f.kind.name+f.scope.text], isDrawn[fmt.Sprint(f.kind.name, len(f.scope.members))] = true, true, true
		}
		for _, k := range kinds {
			wanted := []string{k.name + theLeader.text, k.name + aFollower.text, k.name + "2", k.name + "3"}
			for _, v := range k.variants {
				wanted = append(wanted, v.text)
			}
			for _, what := range wanted {
				if !isDrawn[what] {
					t.Errorf("the seeds from %d lack %q", first, what)
				}
			}
		}
	}
}

// The default seeds must keep these worlds. They have revealed bugs in Balsa, or a change of draw could easily drop them.
func TestDefaultSeedsKeepKnownBadDays(t *testing.T) {
	var all strings.Builder
	for i := range uint64(40) {
		fmt.Fprintln(&all, draw(1+i))
	}
	for _, pattern := range []string{
		"flushes of 500 to 1500 ms at all voters", "a full volume at a follower", "MiB free at (both followers|all voters)",
		"a crowd of 1000.*containers", "a learner", "containers of 128 MiB", "volumes of 512 MiB", "; after . s",
	} {
		if !regexp.MustCompile(pattern).MatchString(all.String()) {
			t.Errorf("no world has %q", pattern)
		}
	}
}

func TestFaultsOfOneWorldFitTogether(t *testing.T) {
	for seed := range uint64(2000) {
		w := draw(seed)
		if len(w.faults) == 2 && w.faults[0].kind.resource == w.faults[1].kind.resource {
			t.Errorf("one fault would undo the other: %v", w)
		}
		for _, f := range w.faults {
			if w.memoryMiB > 0 && w.memoryMiB < f.kind.memoryMiBMin {
				t.Errorf("the containers are too small for the load: %v", w)
			}
		}
	}
}
