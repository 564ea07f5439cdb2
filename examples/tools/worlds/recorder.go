package main

import (
	"context"
	"errors"
	"maps"
	"regexp"
	"slices"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// patience is how long a client waits for a response or an event. It is the default of etcdctl.
const patience = 5 * time.Second

// hangSeconds bounds the wait for something that must happen at all. It is far longer than the slowest machine needs.
const hangSeconds = 180

// An outcome is what the clients of one system have seen in one round of a world.
type outcome struct {
	Calls       int            `json:"calls"`
	FailedCalls int            `json:"failedCalls"`
	Refusals    int            `json:"refusals"` // The failed calls that an alarm has refused. No lack of time explains them.
	IsStuck     bool           `json:"isStuck"`  // Whether writes or reads have never succeeded again after the faults.
	GapSeconds  float64        `json:"gapSeconds"`
	LateEvents  int            `json:"lateEvents"`
	LostLeases  int            `json:"lostLeases"`
	Errors      map[string]int `json:"errors"` // The failed calls, by their kind and error text.
}

// A recorder makes the clients' calls, and collects their outcome.
type recorder struct {
	pending sync.WaitGroup

	mutex     sync.Mutex
	seen      outcome
	successes map[string][]time.Time // By the kind of call.
	awaited   map[string]time.Time   // The keys whose events haven't arrived in time, with the starts of their puts.
}

// numbers matches the ports, ids and sizes in error texts. They are masked, so that equal failures are counted together.
var numbers = regexp.MustCompile(`\b[0-9a-f]{12,}\b|\b\d[\d.:,]*\b`)

func newRecorder() *recorder {
	return &recorder{seen: outcome{Errors: map[string]int{}}, successes: map[string][]time.Time{}, awaited: map[string]time.Time{}}
}

// schedule starts calls at fixed times, whether or not earlier ones have ended. So both systems get the same calls, and one that hangs
// doesn't fail fewer of them than one that refuses.
func (r *recorder) schedule(kind string, first time.Time, interval time.Duration, count int, call func(context.Context, int) error) {
	for n := range count {
		r.pending.Go(func() {
			time.Sleep(time.Until(first.Add(time.Duration(n) * interval)))
			ctx, cancel := context.WithTimeout(context.Background(), patience)
			defer cancel()
			result := make(chan error, 1)
			background(func() { result <- call(ctx, n) })
			select {
			case err := <-result:
				r.record(kind, err, time.Now())
			case <-ctx.Done(): // A failed Lock cleans up without a deadline.
				r.record(kind, ctx.Err(), time.Now())
			}
		})
	}
}

func (r *recorder) record(kind string, err error, at time.Time) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.seen.Calls++
	if err == nil {
		r.successes[kind] = append(r.successes[kind], at)
		return
	}
	r.seen.FailedCalls++
	if errors.Is(err, rpctypes.ErrNoSpace) || errors.Is(err, rpctypes.ErrCorrupt) {
		r.seen.Refusals++
	}
	r.seen.Errors[kind+": "+numbers.ReplaceAllString(err.Error(), "N")]++
	timeline.Printf("  failed %s: %v", kind, err)
}

// expectEvent records that a put's event is due, even if the put will fail. Otherwise a system would have fewer late events
// by refusing puts.
func (r *recorder) expectEvent(key string, at time.Time) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.awaited[key] = at
}

func (r *recorder) receiveEvent(key string, at time.Time) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if began, isAwaited := r.awaited[key]; !isAwaited {
		timeline.Printf("  further event of %s", key) // The staged incidents write a key more than once.
	} else if delay := at.Sub(began); delay <= patience {
		delete(r.awaited, key)
	} else {
		timeline.Printf("  late event of %s, after %.1f s", key, delay.Seconds())
	}
}

func (r *recorder) loseLease(user int) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.seen.LostLeases++
	timeline.Printf("  user %d has lost its lease", user)
}

// finish waits for all calls, and for the events that can still be in time.
func (r *recorder) finish(began, ended time.Time) outcome {
	r.pending.Wait()
	until(patience.Seconds(), func() bool {
		r.mutex.Lock()
		defer r.mutex.Unlock()
		return !slices.ContainsFunc(slices.Collect(maps.Values(r.awaited)), func(put time.Time) bool { return time.Since(put) < patience })
	})
	r.mutex.Lock()
	defer r.mutex.Unlock()
	seen := r.seen
	seen.Errors, seen.LateEvents = maps.Clone(seen.Errors), len(r.awaited)
	seen.GapSeconds = max(longestGap(r.successes["put"], began, ended), longestGap(r.successes["get"], began, ended)).Round(ms).Seconds()
	return seen
}

// longestGap returns the longest time without a success, including the times before the first and after the last one.
func longestGap(successes []time.Time, began, ended time.Time) (longest time.Duration) {
	previous := began
	for _, at := range slices.SortedFunc(slices.Values(successes), time.Time.Compare) {
		if at.Before(ended) {
			longest, previous = max(longest, at.Sub(previous)), at
		}
	}
	return max(longest, ended.Sub(previous))
}
