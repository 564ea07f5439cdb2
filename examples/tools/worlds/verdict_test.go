package main

import (
	"errors"
	"slices"
	"testing"
)

// failing returns rounds from pairs of Balsa's and etcd's failed calls.
func failing(counts ...int) (rounds []round) {
	for pair := range slices.Chunk(counts, 2) {
		rounds = append(rounds, round{Balsa: outcome{FailedCalls: pair[0]}, Etcd: outcome{FailedCalls: pair[1]}})
	}
	return rounds
}

// refusing returns a round in which Balsa has 100 failed calls, of which some are refusals.
func refusing(refusals, failedWithEtcd int) round {
	return round{Balsa: outcome{FailedCalls: 100, Refusals: refusals}, Etcd: outcome{FailedCalls: failedWithEtcd}}
}

func TestVerdict(t *testing.T) {
	for name, c := range map[string]struct {
		rounds []round
		want   verdict
	}{
		"no round":                     {nil, undecided},
		"better":                       {failing(0, 90), held},
		"at the margin":                {failing(5, 0), held},
		"beyond the margin":            {failing(6, 0), undecided},
		"at the relative margin":       {failing(1050, 1000), held},
		"beyond the relative margin":   {failing(1051, 1000), undecided},
		"etcd is as bad another time":  {failing(60, 20, 90, 60), noise},
		"Balsa is as good a next time": {failing(60, 20, 20, 0), noise},
		"worse in every round":         {failing(60, 20, 50, 40, 70, 30), slower},
		"refused in every round":       {slices.Repeat([]round{refusing(26, 20)}, 3), lost},
		"refused where etcd fails too": {slices.Repeat([]round{refusing(25, 20)}, 3), slower},
		"refused in some rounds":       {append(failing(90, 20), refusing(90, 20), refusing(90, 20)), slower},
		"only Balsa never recovers":    {[]round{{Balsa: outcome{IsStuck: true}}}, stuck},
		"neither recovers":             {[]round{{Balsa: outcome{IsStuck: true}, Etcd: outcome{IsStuck: true}}}, held},
	} {
		if got := judge(c.rounds, 3); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestGainsDoNotMakeUpForALoss(t *testing.T) {
	etcd := outcome{FailedCalls: 50, GapSeconds: 2, LateEvents: 50, LostLeases: 4}
	for want, balsa := range map[string]outcome{
		"failed calls": {FailedCalls: 56}, "longest gap": {GapSeconds: 2.6}, "late events": {LateEvents: 56}, "lost leases": {LostLeases: 5},
	} {
		if got := losses([]round{{Etcd: etcd, Balsa: balsa}}); !slices.Equal(got, []string{want}) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestInterruptedWorldResumesOnlyWithTheSamePrograms(t *testing.T) {
	dir, runs := t.TempDir(), 0
	run := func(string) ([]outcome, error) {
		if runs++; runs == 3 {
			return nil, errors.New("interrupted")
		}
		return []outcome{{}, {LostLeases: 1}}, nil
	}
	first, same, other := result{Programs: "a"}, result{Programs: "a"}, result{Programs: "b"}
	if err := first.decide(dir, 4, run); err == nil || first.Verdict != undecided {
		t.Fatalf("got %s and %v", first.Verdict, err)
	}
	same.resume(dir)
	if err := same.decide(dir, 4, run); err != nil || same.Verdict != slower || runs != 5 {
		t.Errorf("got %s and %v after %d runs", same.Verdict, err, runs)
	}
	if other.resume(dir); len(other.Rounds) > 0 {
		t.Error("took over the rounds of other programs")
	}
}

func TestTargetNeedsASmallEnoughNumber(t *testing.T) {
	for value, want := range map[string]bool{"40": true, "41": false, "NaN": false, "": false} {
		if _, got := (target{"put", 0.1, speed}).judge([]row{{"put", "400"}}, []row{{"put", value}}); got != want {
			t.Errorf("%q: got %v", value, got)
		}
	}
}
