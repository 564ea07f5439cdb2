package main

import (
	"errors"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

var roles = []string{"leader", "follower"}

// roundTrips has each member in its own region, and clients beside them.
func roundTrips(c *cluster) {
	c.up(3, inMemory)
	p := pathOf(100, 1000)
	c.spread(p)
	elections := c.elections()
	show := func(name string, l *load) {
		report(name+": round trips p50 p99", "%.2f %.2f", l.p(50)/p.rttMs, l.p(99)/p.rttMs)
	}
	loop(1, c.m[1].puts(256)).end(2) // TCP learns the distance.
	for i, role := range roles {
		m := c.m[i]
		show("lone put at "+role, loop(1, m.puts(256)).end(2))
		show("lone read at "+role, loop(1, m.gets).end(2))
		puts, gets := steady(100, m.puts(256)), steady(100, m.gets)
		show("100 puts/s at "+role, puts.end(5))
		show("100 reads/s at "+role, gets.end(0))
		lease, stream := must(m.LeaseGrant(within(10), &pb.LeaseGrantRequest{TTL: 60})), must(m.LeaseKeepAlive(within(30)))
		report("20 renewals on one stream at "+role+": round trips", "%.1f", 1e3/p.rttMs*timed(func() {
			for range 20 {
				check(stream.Send(&pb.LeaseKeepAliveRequest{ID: lease.ID}))
			}
			for range 20 {
				must(stream.Recv())
			}
		}))
	}
	report("256 B, 256 in flight: puts/s", "%.0f", loop(256, c.m[0].puts(256)).end(4).rate())
	report("100 kB, 32 in flight: MB/s", "%.1f", loop(32, c.m[0].puts(1e5)).end(5).rate()/10)
	report("elections", "%d", elections())
}

// farUpload has a client in another region, which writes through one connection.
func farUpload(c *cluster) {
	c.up(1, inMemory)
	p := pathOf(80, 1000)
	c.spread(p)
	far := c.dial(clientSite, 0)
	loop(4, far.puts(1e6)).end(4) // The windows open.
	report("put of 1 MB: round trips", "%.1f", loop(1, far.puts(1e6)).end(3).p(50)/p.rttMs)
	gets := steady(10, far.gets)
	mbPerSecond := loop(32, far.puts(1e5)).end(4).rate() / 10
	report("100 kB, 32 in flight: MB/s", "%.1f", mbPerSecond)
	report(farUploadRow, "%.2f", 1e3/mbPerSecond)
	gets.end(0).report("reads on that connection")
	report("best round trip: MB", "%.2f", c.sites[clientSite].to[0].mostMB())
	report("4 kB, 256 in flight: puts/s", "%.0f", loop(256, far.puts(4000)).end(4).rate())
	steady(300, far.puts(8000)).end(6).report("300 puts/s of 8 kB")
}

// farDownload has a client in another region, which reads 40 MB in several ways.
func farDownload(c *cluster) {
	c.up(1, inMemory)
	c.m[0].fill(10000, 4000)
	c.spread(pathOf(80, 1000))
	far := c.dial(clientSite, 0)
	began := time.Now()
	for _, name := range []string{"first", "second"} {
		report(name+" list of 40 MB: s", "%.1f", timed(func() { far.list(0, 10000) }))
	}
	report("list in pages of 500: s", "%.1f", timed(func() {
		for i := 0; i < 10000; i += 500 {
			far.list(i, i+500)
		}
	}))
	report("watch of that history: s", "%.1f", timed(func() {
		stream := far.watch(&pb.WatchCreateRequest{Key: []byte(key(0)), RangeEnd: []byte(key(10000)), StartRevision: 1})
		for events := 0; events < 10000; {
			events += len(must(stream.Recv()).Events)
		}
	}))
	reading := time.Since(began).Seconds()
	var size float64
	took := timed(func() { size = far.saveSnapshot() })
	report("best round trip: MB", "%.2f", c.sites[0].to[clientSite].mostMB())
	report("snapshot save: MB/s", "%.1f", size/1e6/took)
	report(farDownloadRow, "%.1f", reading+took*40e6/size)
}

// thinLink fills the links between the members with large values, while others read and write.
func thinLink(c *cluster) {
	c.up(3, inMemory)
	c.spread(pathOf(60, 20))
	loop(1, c.m[1].puts(256)).end(2)
	var slowestMedian float64
	for i, role := range roles {
		c.lead(0)
		elections := c.elections()
		c.used()
		gets, puts := steady(10, c.m[0].gets), steady(10, c.m[0].puts(256))
		lease := must(c.m[0].LeaseGrant(within(10), &pb.LeaseGrantRequest{TTL: 5}))
		renewals := steady(3, func() error { return c.m[0].renew(lease.ID) })
		bulk := loop(int(setting("writers", 80)), c.dial(i, i).puts(1e5)).end(10)
		report("100 kB at "+role+": MB/s, failures, elections", "%.1f %d %d", bulk.rate()/10, bulk.failures, elections())
		report("100 kB at "+role+": wire bytes per byte", "%.2f", c.used().wireBytes/bulk.done()/1e5)
		gets.end(0).report("100 kB at " + role + ", reads at leader")
		renewals.end(0).report("100 kB at " + role + ", renewals at leader")
		puts.end(0).report("100 kB at " + role + ", small puts")
		if must(c.m[0].LeaseTimeToLive(within(10), &pb.LeaseTimeToLiveRequest{ID: lease.ID})).TTL < 0 {
			check(errors.New("a lease of 5 s has ended although it was renewed"))
		}
		slowestMedian = max(slowestMedian, gets.p(50))
	}
	report(thinLinkRow, "%.0f", slowestMedian)
}

const thinLinkRow = "median read on a full link: ms"

// join adds a learner in another region under steady writes.
func join(c *cluster) {
	c.up(1, onVolumes)
	leader := c.m[0]
	leader.fill(int(setting("mb", 200))*100, 10000)
	until(60, func() bool { // Both systems cut their logs after 10,000 entries.
		loop(128, leader.puts(10)).end(1)
		return leader.status().GetRaftIndex() > 11000
	})
	c.throttle(modelOf("gp3"))
	i, p := c.add(), pathOf(100, 1000)
	c.m[i].disk.model.Store(leader.disk.model.Load())
	c.place(i, p)
	report("link: round trip ms, Mbit/s, loss %", "%v", p)
	steady(50, leader.puts(10000)).end(3).report("puts before")
	c.admitLearner(i)
	term, wire := leader.status().GetRaftTerm(), &c.sites[0].to[i].bytes
	puts := steady(setting("puts", 50), leader.puts(10000))
	c.start(i)
	until(40, func() bool { return wire.Load() > 1e5 })
	var window float64 // Taken before the log follows the snapshot.
	sampler := steady(20, func() error {
		if float64(wire.Load()) < setting("mb", 200)*0.9e6 {
			window = c.sites[0].to[i].mostMB()
		}
		return nil
	})
	c.awaitLevel(i, joinRow)
	report("MB sent, MB written by the new member", "%d %d", wire.Load()/1e6, c.m[i].disk.writtenBytes.Load()/1e6)
	puts.end(0).report("puts meanwhile")
	sampler.end(0)
	report("snapshot, best round trip: MB", "%.2f", window)
	report("elections", "%d", leader.status().GetRaftTerm()-term)
}

// oneWay drops the packets of some directions for 7 s, while a client writes at member 1.
func oneWay(c *cluster) {
	c.up(3, inMemory)
	for _, cut := range []struct {
		name  string
		links [][2]int
	}{{"deaf leader", [][2]int{{1, 0}, {2, 0}}}, {"mute leader", [][2]int{{0, 1}, {0, 2}}},
		{"other follower deaf", [][2]int{{0, 2}, {1, 2}}}, {"leader can't reach this follower", [][2]int{{0, 1}}}} {
		c.spread(pathOf(30, 1000))
		c.lead(0)
		elections := c.elections()
		for _, l := range cut.links {
			c.sites[l[0]].to[l[1]].path.Store(&path{lossPercent: 100})
		}
		writes := func(m *member) func() bool {
			return func() bool { _, err := m.Put(within(0.4), &pb.PutRequest{Key: []byte("k")}); return err == nil }
		}
		outage := timed(func() { until(7, writes(c.m[1])) })
		time.Sleep(seconds(7 - outage))
		c.spread(pathOf(30, 1000))
		healing := timed(func() {
			for _, m := range c.m {
				until(15, writes(m))
			}
		})
		report(cut.name+": s out, s to heal, elections", "%.1f %.1f %d", outage, healing, elections())
	}
}
