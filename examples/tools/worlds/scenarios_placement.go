package main

import (
	"math/rand/v2"
	"syscall"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

const (
	farMemberRow    = "median put, 30 s after the election: ms"
	farSuccessorRow = "stops after which the far member leads, of 4"
	equalMembersRow = "elections"
)

// farSite is the member in another region. The other two and all clients share one.
const farSite = 2

func (c *cluster) upWithFarMember() {
	c.place(farSite, pathOf(100, 1000))
	c.up(3, inMemory)
	if len(c.m) != 3 {
		panic("this scenario needs three members; leave out --members")
	}
}

// isolate cuts the links of one site, and heals all others. With -1, it cuts none.
func (c *cluster) isolate(site int) {
	for i, from := range c.sites {
		for j, l := range from.to {
			l.isCut.Store(i == site || j == site)
		}
	}
}

// awaitLeader returns the next member that leads.
func (c *cluster) awaitLeader() (leader int) {
	if !until(60, func() bool { leader, _ = c.leader(); return leader >= 0 }) {
		panic("no member leads")
	}
	return leader
}

// farMember lets the far member win an election: the leader is cut off while the other near member lacks an entry.
func farMember(c *cluster) {
	c.upWithFarMember()
	loop(1, c.m[1].puts(256)).end(3).report("puts, near leader")
	c.isolate(1)
	must(c.m[0].Put(within(10), &pb.PutRequest{Key: []byte("k")}))
	c.isolate(0)
	if !until(60, func() bool { return c.awaitLeader() == farSite }) {
		panic("the far member hasn't won")
	}
	elections := c.elections()
	c.isolate(-1)
	steady(50, c.m[1].puts(256)).end(30).report("puts in the first 30 s")
	puts := loop(1, c.m[1].puts(256)).end(5)
	puts.report("puts afterwards")
	if puts.failures == 0 { // A failure can be fast.
		report(farMemberRow, "%.1f", puts.p(50))
	}
	report("the far member still leads, further elections", "%v %d", c.awaitLeader() == farSite, elections())
}

// farSuccessor stops the near members in turn while they lead, as in a rolling restart.
func farSuccessor(c *cluster) {
	c.upWithFarMember()
	farWins := 0
	for n := range 4 {
		i := n % 2
		c.lead(i)
		steady(20, c.m[1-i].puts(256)).end(1.5)
		c.m[i].stop(syscall.SIGTERM)
		if c.awaitLeader() == farSite {
			farWins++
		}
		c.start(i)
		c.await(i)
	}
	report(farSuccessorRow, "%d", farWins)
}

// equalMembers has equal links and volumes, and a load that is light, takes all CPU time, or fills the links, for 30 s each.
func equalMembers(c *cluster) {
	c.up(3, onVolumes)
	c.spread(pathOf(30, 20))
	c.throttle(modelOf("gp3"))
	c.m[0].stop(syscall.SIGTERM) // Force an election: move-leader has pinned this leader.
	c.start(0)
	c.await(0)
	leader, elections := c.m[c.awaitLeader()], c.elections()
	loads := []func() *load{
		func() *load { return steady(20, c.m[rand.IntN(len(c.m))].puts(256)) },
		func() *load { return loop(8, leader.puts(1e5)) },
		func() *load { return loop(512, leader.gets) },
	}
	for i, left := 0, setting("seconds", 90); left > 0; i, left = i+1, left-30 {
		loads[i%len(loads)]().end(min(left, 30))
		// Keeps a long run below the quota. It fails if nothing was written.
		leader.Compact(within(10), &pb.CompactionRequest{Revision: leader.status().GetHeader().GetRevision()})
	}
	report(equalMembersRow, "%d", elections())
}
