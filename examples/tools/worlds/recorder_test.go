package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"reflect"
	"testing"
	"testing/synctest"
	"time"
)

func TestRecorderCountsWhatClientsSee(t *testing.T) {
	timeline = log.New(io.Discard, "", 0)
	synctest.Test(t, func(t *testing.T) { // Its clock is virtual.
		r, began := newRecorder(), time.Now()
		r.schedule("get", began, time.Second, 10, func(context.Context, int) error { return nil })
		r.schedule("put", began, time.Second, 10, func(ctx context.Context, n int) error {
			r.expectEvent(key(n), time.Now())
			switch n {
			case 0: // Its event is late.
				time.AfterFunc(patience+ms, func() { r.receiveEvent(key(n), time.Now()) })
			case 1: // Its event never arrives.
			case 3, 4:
				return fmt.Errorf("10.77.0.%d:2379 refuses", n)
			case 5:
				<-ctx.Done()
				return ctx.Err()
			default:
				time.AfterFunc(patience-ms, func() { r.receiveEvent(key(n), time.Now()) })
			}
			return nil
		})
		want := outcome{Calls: 20, FailedCalls: 3, GapSeconds: 4, LateEvents: 5,
			Errors: map[string]int{"put: N refuses": 2, "put: context deadline exceeded": 1}}
		if got := r.finish(began, began.Add(10*time.Second)); !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	})
}

func TestOutageThatNeverEndsIsAGap(t *testing.T) {
	if got := longestGap([]time.Time{time.Unix(3, 0)}, time.Unix(0, 0), time.Unix(30, 0)); got != 27*time.Second {
		t.Errorf("got %v", got)
	}
}
