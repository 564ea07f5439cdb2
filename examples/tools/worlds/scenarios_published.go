package main

import "fmt"

// threeSites measures the rows of "bench sites". Each has the result, the limit that the links set, and the failed calls.
func threeSites(c *cluster) {
	c.up(3, inMemory)
	duration := setting("seconds", 3)
	for _, sites := range []struct {
		name string
		path
	}{{"zones", path{rttMs: 2, mbit: 1000}}, {"regions", path{rttMs: 60, mbit: 100}}} {
		for i := range c.sites {
			c.place(i, sites.path)
		}
		show := func(name string, l *load, result, limit float64) {
			report(fmt.Sprintf("three %s (%g ms, %g Mbit/s): %s", sites.name, sites.rttMs, sites.mbit, name),
				"%.2f %.2f %d", result, limit, l.failures)
		}
		// No more puts can end than are in flight during a round trip, or than fit through a link.
		putsMax := func(inFlight, bytes float64) float64 { return min(inFlight*1e3/sites.rttMs, sites.mbit*1e6/8/bytes) }

		loop(4, c.m[1].puts(256)).end(2) // TCP learns the distance.
		for i, role := range roles {
			puts := loop(1, c.m[i].puts(256)).end(duration)
			show("median put, "+role+", ms", puts, puts.p(50), sites.rttMs)
			gets := loop(1, c.m[i].gets).end(duration)
			show("median read, "+role+", ms", gets, gets.p(50), sites.rttMs)
		}
		small := loop(256, c.m[0].puts(256)).end(2 * duration)
		show("256 B, 256 in flight, puts/s", small, small.rate(), putsMax(256, 256))
		large := loop(32, c.m[0].puts(1e5)).end(2 * duration)
		show("100 kB, 32 in flight, MB/s", large, large.rate()/10, putsMax(32, 1e5)/10)
	}
}
