package main

import (
	"context"
	"syscall"
	"time"
)

const ms = time.Millisecond

// sleepUntil is more precise than Go's timers, which round up to a millisecond.
func sleepUntil(due time.Time) {
	for left := time.Until(due); left > 0; left = time.Until(due) {
		span := syscall.NsecToTimespec(int64(left))
		syscall.Nanosleep(&span, nil)
	}
}

func seconds(s float64) time.Duration { return time.Duration(s * 1e9) }

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// until polls a condition, and reports whether it came true within limit seconds.
func until(limit float64, condition func() bool) bool {
	for end := time.Now().Add(seconds(limit)); !condition(); time.Sleep(100 * ms) {
		if time.Now().After(end) {
			return false
		}
	}
	return true
}

// pause sleeps, and reports whether the context still lasts.
func pause(ctx context.Context, span time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(span):
	}
	return ctx.Err() == nil
}

// within returns a context that ends after limit seconds.
func within(limit float64) context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	time.AfterFunc(seconds(limit), cancel)
	return ctx
}

// timed returns the seconds that an action takes.
func timed(action func()) float64 {
	start := time.Now()
	action()
	return time.Since(start).Seconds()
}
