package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"time"
)

// The course of every world.
const (
	calmTime     = 3 * time.Second
	faultTime    = 20 * time.Second
	recoveryTime = 7 * time.Second
	worldTime    = calmTime + faultTime + recoveryTime
)

// A stage is a world while it runs.
type stage struct {
	*cluster
	*recorder
	configRevision int64 // The revision of configKey, before all writes of the users.
}

// play builds a world, waits for the other system, and returns what the clients have seen.
func play(w world, c *cluster, awaitStart func()) outcome {
	timeline.Println("world:", w)
	w.build(c)
	if seconds := setting("warm", 0); seconds > 0 {
		c.warmUp(seconds)
	}
	s := &stage{cluster: c, recorder: newRecorder()}
	users := s.connectUsers()
	for i := range c.m {
		background(func() { c.supervise(i) })
		background(func() { c.observe(i) })
	}
	awaitStart()
	c.lead(0)

	began := time.Now()
	timeline.Println("the clients begin")
	background(observeMachine)
	s.startCalls(users, began)
	ctx, cancel := context.WithDeadline(context.Background(), began.Add(calmTime+faultTime))
	defer cancel()
	for _, f := range w.faults {
		background(func() {
			time.Sleep(calmTime + f.delay)
			timeline.Println("fault:", f, f.scope.members)
			f.inject(ctx, s, f.scope.members)
		})
	}
	<-ctx.Done()
	timeline.Println("the faults end")
	seen := s.finish(began, began.Add(worldTime))
	seen.IsStuck = !c.servesAgain()
	return seen
}

// servesAgain waits until a new client can write and read.
func (c *cluster) servesAgain() bool {
	client := connect(c.endpoints()...)
	defer client.Close()
	return until(hangSeconds, func() bool {
		_, putErr := client.Put(within(patience.Seconds()), "/recovered", "")
		_, getErr := client.Get(within(patience.Seconds()), "/recovered")
		return putErr == nil && getErr == nil
	})
}

func (w world) build(c *cluster) {
	c.volumeBytes, c.memoryBytes, c.gatesFlushes = cmp.Or(w.volumeMiB*mib, usualVolumeBytes), w.memoryMiB*mib, true
	if w.quotaMiB > 0 {
		c.flags = []string{fmt.Sprint("--quota-backend-bytes=", w.quotaMiB*mib)}
	}
	c.bootstrap(voters)
	if w.hasLearner {
		i := c.add()
		c.admitLearner(i)
		c.start(i)
		c.await(i)
	}
}

// observeMachine notes each second in which the machine had no CPU time to spare. Members are then starved, whatever the world says.
func observeMachine() {
	for before := 0.0; ; time.Sleep(time.Second) {
		var uptime, idle float64
		fmt.Sscan(string(must(os.ReadFile("/proc/uptime"))), &uptime, &idle)
		if idle-before < 0.05 {
			timeline.Println("  all CPUs of the machine are busy")
		}
		before = idle
	}
}
