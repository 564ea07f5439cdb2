package main

import (
	"fmt"
	"math/rand/v2"
	"syscall"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

const (
	joinRow      = "from the first data until level: s"
	catchUpRow   = "from the return until level: s"
	peerBytesRow = "200 puts/s at any member: bytes per put"
	thinPutsRow  = "512 in flight: s per 1,000 puts"
)

// These rows have a stricter target with Kubernetes' objects, which Balsa compresses.
var compressedRows = []string{joinRow, peerBytesRow, thinPutsRow}

const compressedRatioMax = 0.4

// putsObject is a call for a load, which writes one of 1,000 keys.
func (c *stubs) putsObject() error {
	_, err := c.Put(within(10), &pb.PutRequest{Key: []byte(key(rand.IntN(1000))), Value: objectValue()})
	return err
}

// peerBytes counts all packets between three zones, with their headers. Each client is beside its member, like an API server.
func peerBytes(c *cluster) {
	c.up(3, inMemory)
	c.spread(pathOf(2, 1000))
	measure := func(name string, call func() error) {
		c.used()
		puts := steady(200, call).end(8)
		report(name, "%.0f", c.used().wireBytes/puts.done())
	}
	measure("200 puts/s at the leader: bytes per put", c.m[0].putsObject)
	measure(peerBytesRow, func() error { return c.m[rand.IntN(len(c.m))].putsObject() })
}

// thinPuts fills the leader's links with objects.
func thinPuts(c *cluster) {
	c.up(3, inMemory)
	c.spread(pathOf(60, 20))
	loop(512, c.m[0].putsObject).end(5)
	c.used()
	puts := loop(512, c.m[0].putsObject).end(10)
	report(thinPutsRow, "%.3f", 1000/puts.rate())
	report("puts/s, failures, bytes per put", "%.0f %d %.0f", puts.rate(), puts.failures, c.used().wireBytes/puts.done())
}

// catchUp lets a far follower miss large entries and then small ones. The leader restarts, so it has them only on its disk.
func catchUp(c *cluster) {
	c.up(3, inMemory)
	leader, far := c.m[0], 2
	cut := func(isCut bool) {
		for i := range c.m {
			c.sites[i].to[far].isCut.Store(isCut)
			c.sites[far].to[i].isCut.Store(isCut)
		}
	}
	cut(true)
	leader.fill(int(setting("mb", 100))*100, 10000)
	steady(200, leader.puts(10)).end(2)
	leader.stop(syscall.SIGTERM)
	c.start(0)
	c.await(0)
	c.lead(0)
	p := pathOf(100, 100)
	c.place(far, p)
	report("link: round trip ms, Mbit/s, loss %", "%v", p)
	wire := &c.sites[0].to[far].bytes
	wire.Store(0)
	cut(false)
	until(40, func() bool { return wire.Load() > 1e5 })
	puts := steady(setting("puts", 60), leader.puts(1e5))
	c.awaitLevel(far, catchUpRow)
	sent := float64(wire.Load())
	report("bytes sent per byte of values", "%.2f", sent/(setting("mb", 100)*1e6+puts.end(0).done()*1e5))
}

// awaitLevel reports the seconds until a member is at most half a second behind member 0.
func (c *cluster) awaitLevel(i int, name string) {
	began, result := time.Now(), "more than 70"
	if until(70, func() bool {
		target := c.m[0].status().GetHeader().GetRevision()
		time.Sleep(500 * ms)
		return target > 0 && c.m[i].status().GetHeader().GetRevision() >= target
	}) {
		result = fmt.Sprintf("%.1f", time.Since(began).Seconds())
	}
	report(name, "%s", result)
}
