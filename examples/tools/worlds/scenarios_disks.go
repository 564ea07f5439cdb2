package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"sync/atomic"
	"syscall"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// cost counts what three zones and their volumes are billed for.
func cost(c *cluster) {
	c.up(3, onVolumes)
	c.m[0].fill(1000, 256)
	c.spread(pathOf(2, 1000))
	c.throttle(modelOf("gp3"))
	time.Sleep(2 * time.Second)
	report("all links: bytes, packets; each volume: bytes, writes, flushes", "")
	measure := func(name string, run func() float64) {
		c.used()
		n := run()
		time.Sleep(300 * ms)
		u := c.used()
		report(name, "%.0f %.1f; %.0f %.2f %.2f", u.wireBytes/n, u.packets/n, u.writtenBytes/n, u.writes/n, u.flushes/n)
	}
	measure("idle, per second", func() float64 { time.Sleep(7700 * ms); return 8 })
	for i, role := range roles {
		measure("per put of 256 B, 100/s at "+role, func() float64 { return steady(100, c.m[i].puts(256)).end(4).done() })
		measure("per read, 100/s at "+role, func() float64 { return steady(100, c.m[i].gets).end(3).done() })
	}
	for _, l := range []struct{ at, callers, size int }{{0, 1, 256}, {0, 128, 256}, {1, 32, 4000}, {0, 8, 1e5}} {
		name := fmt.Sprintf("%d B, %d in flight at %s", l.size, l.callers, roles[l.at])
		measure("per put of "+name, func() float64 {
			puts := loop(l.callers, c.m[l.at].puts(l.size)).end(5)
			report("puts/s of "+name, "%.0f", puts.rate())
			return puts.done()
		})
	}
}

// busyDisk times small puts while the store flushes, compacts and saves a snapshot.
func busyDisk(c *cluster) {
	c.up(1, onVolumes)
	m, keys := c.m[0], int(setting("mb", 150))*100
	m.fill(keys, 10000)
	m.fill(keys*2/3, 10000)
	c.throttle(modelOf("azure"))
	time.Sleep(2 * time.Second)
	elections := c.elections()
	during := func(name string, work func()) {
		c.used()
		puts := steady(50, c.dial(0, 0).puts(256))
		took := timed(work)
		puts.end(0).report("puts, " + name)
		u := c.used()
		report(name+": s, MB written, writes, reads", "%.0f %.0f %.0f %.0f", took, u.writtenBytes/1e6, u.writes, u.reads)
	}
	during("quiet", func() { time.Sleep(4 * time.Second) })
	during("2 MB/s of updates", func() { steady(200, func() error { return m.put(key(rand.IntN(keys)), 10000) }).end(15) })
	during("snapshot save", func() { m.saveSnapshot() })
	during("compaction", func() {
		must(m.Compact(within(60), &pb.CompactionRequest{Revision: m.status().Header.Revision}))
		time.Sleep(15 * time.Second)
	})
	report("elections", "%d", elections())
}

// reboot restarts a member with an empty page cache, and returns the seconds until it serves.
func (c *cluster) reboot(i int) float64 {
	c.m[i].stop(syscall.SIGTERM)
	c.m[i].disk.forget()
	c.throttle(modelOf("azure"))
	c.used()
	took := timed(func() { c.start(i); c.await(i) })
	c.reportReads("start", took)
	return took
}

func (c *cluster) reportReads(name string, took float64) {
	u, n := c.used(), float64(len(c.m))
	report(name+": disk reads, MB, s", "%.0f %.0f %.1f", u.reads*n, u.readBytes*n/1e6, took)
}

const coldListRow = "start and list: s"

// coldList lists 10,000 values in pages after a reboot, as a starting kube-apiserver does.
func coldList(c *cluster) {
	c.up(1, onVolumes)
	m := c.m[0]
	m.fill(int(setting("mb", 200))*1e6/3000, 3000)
	start := c.reboot(0)
	puts := steady(10, m.puts(256))
	list := func() {
		for i := 0; i < 10000; i += 500 {
			m.list(i, i+500)
		}
	}
	took := timed(list)
	c.reportReads("list of 10,000", took)
	puts.end(0).report("puts meanwhile")
	report(coldListRow, "%.1f", start+took)
	c.reportReads("second list", timed(list))
}

// coldWrites updates old keys after a reboot, with a watcher of previous values, as Kubernetes does.
func coldWrites(c *cluster) { c.changeColdKeys(setting("mb", 200)*1e6, 500) }

// beyondMemory leaves so little memory that no preload can help. An update then needs about five I/Os, so the rate is lower.
func beyondMemory(c *cluster) {
	c.memoryBytes = int64(setting("mb", 1024)) * mib / 4
	if delay := c.changeColdKeys(float64(4*c.memoryBytes), 50); delay >= 100 && c.System.Name == "balsa" {
		note("%s: an unrelated event took %.0f ms; the target is less than 100.", slower, delay)
	}
}

// changeColdKeys returns the longest time from the response to an unrelated put until its event, in milliseconds.
func (c *cluster) changeColdKeys(bytes, usualRate float64) (delayMax float64) {
	c.up(1, onVolumes)
	m, keys := c.m[0], int(bytes/3000)
	m.fill(keys, 3000)
	c.reboot(0)
	all := m.watch(&pb.WatchCreateRequest{Key: []byte(key(0)), RangeEnd: []byte(key(keys)), PrevKv: true})
	var events atomic.Int64
	go func() {
		for batch, err := all.Recv(); err == nil; batch, err = all.Recv() {
			events.Add(int64(len(batch.Events)))
		}
	}()
	other := c.dial(0, 0)
	own := other.watch(&pb.WatchCreateRequest{Key: []byte("k")})
	during := func(name string, change func() int64) {
		events.Store(0)
		gets, echoes := steady(10, other.gets), loop(1, func() (err error) {
			if err = other.put("k", 10); err == nil {
				delayMax = max(delayMax, 1e3*timed(func() { _, err = own.Recv() }))
			}
			return
		})
		c.reportReads(name+" and events", timed(func() {
			count := change()
			until(40, func() bool { return events.Load() >= count })
		}))
		echoes.end(0).report(name + ", another key's put and event")
		gets.end(0).report(name + ", its reads")
	}
	rate := setting("puts", usualRate)
	during(fmt.Sprint(rate, " updates/s"), func() int64 {
		return int64(steady(rate, func() error { return m.put(key(2000+rand.IntN(keys-2000)), 3000) }).end(8).done())
	})
	during("delete of 2,000", func() int64 {
		return must(m.DeleteRange(within(60), &pb.DeleteRangeRequest{Key: []byte(key(0)), RangeEnd: []byte(key(2000))})).Deleted
	})
	report("longest delay of that key's event after its put: ms", "%.0f", delayMax)
	return delayMax
}

// manyKeys times the operations that may grow with the number of keys.
func manyKeys(c *cluster) {
	const perTxn = 2500
	c.flags = []string{fmt.Sprint("--max-txn-ops=", perTxn), fmt.Sprint("--quota-backend-bytes=", 8<<30)}
	c.up(1, onVolumes)
	m, keys := c.m[0], int(setting("keys", 2e6))
	step := func(name string, work func()) {
		c.used()
		puts := steady(10, c.dial(0, 0).puts(256))
		c.reportReads(name, timed(work))
		puts.end(0).report(name + ", puts meanwhile")
		status := must(os.ReadFile(fmt.Sprint("/proc/", m.process.Load().Pid, "/status")))
		report(name+": peak resident kB", "%s", regexp.MustCompile(`VmHWM:\s*(\d+)`).FindSubmatch(status)[1])
	}
	ascending := make([]int, keys)
	for i := range ascending {
		ascending[i] = i
	}
	step("import in key order", func() { m.write(ascending, perTxn, 16) })
	report("size: MB", "%d", m.status().GetDbSize()/1e6)
	c.reboot(0)
	step("1,000 reads", func() {
		for range 1000 {
			check(m.get(key(rand.IntN(keys))))
		}
	})
	step("100,000 random updates", func() { m.write(rand.Perm(keys)[:min(keys, 1e5)], 125, 16) })
	page := &pb.RangeRequest{Key: []byte(key(0)), RangeEnd: []byte(key(keys)), Limit: 500}
	for _, name := range []string{"first page", "second page"} {
		step(name+" with its count", func() {
			response := must(m.Range(within(3600), page))
			// A list continues like this in Kubernetes.
			page.Key, page.Revision = append(response.Kvs[len(response.Kvs)-1].Key, 0), response.Header.Revision
		})
	}
	step("hash", func() { must(m.HashKV(within(3600), &pb.HashKVRequest{})) })
	step("compaction", func() {
		must(m.Compact(within(3600), &pb.CompactionRequest{Revision: m.status().Header.Revision, Physical: true}))
	})
	step("snapshot save", func() { m.saveSnapshot() })
}

// slowLeader slows down the flushes of the leader's volume only.
func slowLeader(c *cluster) {
	c.up(3, onVolumes)
	c.spread(pathOf(2, 1000))
	c.throttle(modelOf("gp3"))
	elections := c.elections()
	for _, flushMs := range []float64{1, 100, 300, 1500} {
		slow := modelOf("gp3")
		slow.flushMs = flushMs
		c.m[0].disk.model.Store(&slow)
		loads := []*load{steady(20, c.m[0].puts(256)), steady(20, c.m[0].gets), steady(20, c.m[1].puts(256))}
		time.Sleep(6 * time.Second)
		for _, l := range loads {
			l.ended.Store(true)
		}
		for i, name := range []string{"puts there", "reads there", "puts elsewhere"} {
			loads[i].end(0).report(fmt.Sprintf("flush of %.0f ms, %s", flushMs, name))
		}
		report(fmt.Sprintf("flush of %.0f ms: elections so far", flushMs), "%d", elections())
	}
}

const handOverRow = "median put after 15 s: ms"

// handOver delays each flush of the leader by 300 ms, and times the puts of a client that knows all endpoints.
func handOver(c *cluster) {
	c.gatesFlushes = true
	c.up(3, onVolumes)
	c.spread(pathOf(2, 1000))
	c.throttle(modelOf("gp3"))
	client, elections := connect(c.endpoints()...), c.elections()
	put := func() error {
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		_, err := client.Put(ctx, "k", string(value(256)))
		if err != nil {
			<-ctx.Done() // A quick refusal must not improve the median.
		}
		return err
	}
	steady(20, put).end(3).report("puts before")
	c.lead(0)
	c.m[0].flushes.delay.Store(&delayRange{300 * ms, 300 * ms})
	early := steady(20, put)
	time.Sleep(15 * time.Second)
	early.ended.Store(true)
	late := steady(20, put).end(10)
	early.end(0).report("puts in the first 15 s")
	late.report("puts in the next 10 s")
	report(handOverRow, "%.1f", late.p(50))
	report("p90 of those puts: ms", "%.1f", late.p(90))
	leader, _ := c.leader()
	report("the slow member still leads", "%v", leader == 0)
	report("elections", "%d", elections())
	if c.System.Name == "balsa" && !until(hangSeconds, func() bool { now, _ := c.leader(); return now > 0 }) {
		panic("the member with the slow disk never gave up the leadership")
	}
}
