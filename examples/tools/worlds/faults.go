package main

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// A kind is a family of faults.
type kind struct {
	name             string
	resource         string // A world has one fault for each resource at most, because a second one would undo the first.
	memoryMiBMin     int64  // Smaller containers couldn't hold the load that comes with the fault.
	needsLargeVolume bool   // On a small one, the fault would change nothing.
	variants         []variant
}

// A variant is a fault of a certain strength. In its text, MEMBERS stands for the members. Its effect lasts until the context ends.
type variant struct {
	text   string
	inject func(ctx context.Context, s *stage, members []int)
	expect oracle // What the health report must say.
	isMild bool   // A healthy cluster may live like this, or the members can't see it. So the report may also say nothing.
}

func (v variant) mild() variant {
	v.isMild = true
	return v
}

var (
	fullVolume = variant{text: "a full volume at MEMBERS", inject: fill, expect: atMembers("disk-full")}
	restarts   = variant{text: "a graceful restart of MEMBERS", inject: restart, expect: atMembers("member-restarted")}.mild()
	crashes    = variant{text: "a crash of MEMBERS", inject: crash, expect: atMembers("member-restarted")}

	cutFromPeers   = cut("no packets from peers to MEMBERS", func(i int) []int { return []int{(i + 1) % voters, (i + 2) % voters, voters} })
	cutFromClients = cut("no packets from clients to MEMBERS", func(int) []int { return []int{clientSite} }).mild()
	cutFromOnePeer = cut("no packets from one peer to MEMBERS", func(i int) []int { return []int{(i + 1) % voters} })
)

// A change of this table changes the worlds of all seeds.
var kinds = []kind{
	{name: "slow flushes", resource: "flushes", variants: []variant{slowFlushes(500, 1500), slowFlushes(2000, 6000), slowFlushes(100, 400)}},
	{name: "full volume", resource: "space", memoryMiBMin: 384, variants: []variant{fullVolume}},
	{name: "nearly full volume", resource: "space", needsLargeVolume: true,
		variants: []variant{littleSpace(400), littleSpace(200), littleSpace(100)}},
	{name: "starved of CPU", resource: "CPU", variants: []variant{starve(250).mild(), starve(100), starve(50)}},
	{name: "restart", resource: "process", variants: []variant{restarts}},
	{name: "half reachable", resource: "reach", variants: []variant{cutFromPeers, cutFromClients, cutFromOnePeer}},
	{name: "crowd", resource: "clients", memoryMiBMin: 256, variants: []variant{crowd(1000), crowd(700), crowd(300)}},
	{name: "crash", resource: "process", variants: []variant{crashes}},
	{name: "slow volume", resource: "volume", variants: []variant{slowVolume(100).mild(), slowVolume(50), slowVolume(20)}},
	{name: "slow links", resource: "links", variants: []variant{slowLinks(200, 0).mild(), slowLinks(600, 0), slowLinks(50, 10)}},
}

// lasting returns a variant that changes each member, and undoes the change at the end.
func lasting(text string, expect oracle, change func(s *stage, i int) (undo func())) variant {
	return variant{text: text, expect: expect, inject: func(ctx context.Context, s *stage, members []int) {
		for _, i := range members {
			defer change(s, i)()
		}
		<-ctx.Done()
	}}
}

func slowFlushes(leastMs, mostMs int) variant {
	return lasting(fmt.Sprintf("flushes of %d to %d ms at MEMBERS", leastMs, mostMs), atMembers("disk-slow"), func(s *stage, i int) func() {
		s.m[i].flushes.delay.Store(&delayRange{time.Duration(leastMs) * ms, time.Duration(mostMs) * ms})
		return func() { s.m[i].flushes.delay.Store(nil) }
	})
}

func slowVolume(iops float64) variant {
	return lasting(fmt.Sprintf("%g IOPS at MEMBERS", iops), atMembers("disk-slow"), func(s *stage, i int) func() {
		s.m[i].disk.model.Store(&model{iops: iops, mbPerSecond: 10, accessMs: 5, flushMs: 10})
		return func() { s.m[i].disk.model.Store(&model{}) }
	})
}

func slowLinks(rttMs, lossPercent float64) variant {
	expect := onLinks("link-slow")
	if lossPercent > 0 {
		expect = onLinks("link-lossy")
	}
	return lasting(fmt.Sprintf("round trips of %g ms with %g %% loss to MEMBERS", rttMs, lossPercent), expect, func(s *stage, i int) func() {
		s.place(i, path{rttMs: rttMs, lossPercent: lossPercent})
		return func() { s.place(i, path{}) }
	})
}

func starve(millicores int) variant {
	return lasting(fmt.Sprintf("a CPU limit of %dm at MEMBERS", millicores), atMembers("cpu-throttled"), func(s *stage, i int) func() {
		s.m[i].group.limitCPU(millicores)
		return func() { s.m[i].group.limitCPU(0) }
	})
}

// cut drops the packets from some sites to a member. The other direction still works.
func cut(text string, senders func(i int) []int) variant {
	return lasting(text, partition(senders), func(s *stage, i int) func() {
		set := func(isCut bool) {
			for _, sender := range senders(i) {
				s.sites[sender].to[i].isCut.Store(isCut)
			}
		}
		set(true)
		return func() { set(false) }
	})
}

func littleSpace(freeMiB int64) variant {
	return lasting(fmt.Sprintf("only %d MiB free at MEMBERS", freeMiB), atMembers("disk-almost-full"), func(s *stage, i int) func() {
		s.m[i].disk.occupy(freeMiB * mib)
		return s.m[i].disk.vacate
	})
}

// fill keeps volumes full. Both systems preallocate their logs, so an import stands in for the hours of light writes that would use
// that space up.
func fill(ctx context.Context, s *stage, members []int) {
	background(func() { importData(ctx, s) })
	for isOn := true; isOn; isOn = pause(ctx, 250*ms) {
		for _, i := range members {
			s.m[i].disk.occupy(0)
		}
	}
	for _, i := range members {
		s.m[i].disk.vacate()
	}
}

// importData writes up to 40 MB. Its puts belong to the fault and aren't counted. Each voter gets one at a time, so that a slower
// system isn't overloaded.
func importData(ctx context.Context, s *stage) {
	const total, size = 40_000_000, 250_000
	var written, keys atomic.Int64
	var writers sync.WaitGroup
	for _, m := range s.m[:voters] {
		writers.Go(func() {
			for written.Load() < total && pause(ctx, 50*ms) {
				if m.put(key(int(keys.Add(1))), size) == nil {
					written.Add(size)
				}
			}
		})
	}
	writers.Wait()
	timeline.Printf("the import has ended after %d MB", written.Load()/1e6)
}

// restart stops one member after the other, each when the one before serves again. The supervisor starts them.
func restart(ctx context.Context, s *stage, members []int) {
	for _, i := range members {
		turn := time.After(faultTime / voters)
		timeline.Printf("n%d gets SIGTERM", i)
		s.m[i].stop(syscall.SIGTERM)
		for <-turn; !s.m[i].serves() && pause(ctx, 100*ms); {
		}
		if ctx.Err() != nil {
			return
		}
	}
}

// crash kills the members at once. The supervisor starts them.
func crash(_ context.Context, s *stage, members []int) {
	for _, i := range members {
		s.m[i].process.Load().Kill()
	}
}

// crowd lets many clients connect to all members and watch. Halfway through, each drops its connections and comes back.
func crowd(size int) variant {
	text := fmt.Sprintf("a crowd of %d watchers that reconnects", size)
	return variant{text: text, expect: anywhere("clients-rejected", ""), isMild: true, inject: func(ctx context.Context, s *stage, _ []int) {
		stay := faultTime / 2
		if end, isSet := ctx.Deadline(); isSet {
			stay = time.Until(end) / 2
		}
		arrival := stay * 4 / 5
		for _, wave := range []time.Time{time.Now(), time.Now().Add(stay)} {
			s.schedule("crowd", wave, arrival/time.Duration(size), size, func(ctx context.Context, _ int) error {
				client := connect(s.endpoints()...)
				time.AfterFunc(stay, func() { client.Close() })
				return s.resumeWatch(ctx, client)
			})
		}
	}}
}
