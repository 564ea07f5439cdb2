package main

import (
	"fmt"
	"math/rand/v2"
	"sync/atomic"
)

// A setup starts the cluster that an incident needs.
type setup struct{ build func(*cluster) }

const smallQuotaBytes = 16 * mib

var (
	plain = &setup{world{}.build}

	// equipped is a cluster with peer TLS, a backup, and limits that are cheap to reach.
	equipped = &setup{func(c *cluster) {
		c.equip()
		for i := range voters {
			c.configure(i, fmt.Sprint("ETCD_QUOTA_BACKEND_BYTES=", smallQuotaBytes))
		}
		c.wrapper = []string{"prlimit", "--nofile=1024"}
		plain.build(c)
	}}

	guarded = &setup{func(c *cluster) {
		plain.build(c)
		admin := connect(c.endpoint(0))
		defer admin.Close()
		rootPassword = "worlds"
		must(admin.UserAdd(within(30), "root", rootPassword))
		must(admin.UserGrantRole(within(30), "root", "root"))
		must(admin.AuthEnable(within(30)))
	}}
)

// supervised restarts members that exit, as a drawn world does.
func supervised(w world) *setup {
	return &setup{func(c *cluster) {
		w.build(c)
		for i := range c.m {
			background(func() { c.supervise(i) })
		}
	}}
}

// equip adds TLS between the members, and a backup. The archive is a mount, so that it can become read-only.
func (c *cluster) equip() {
	c.securePeers()
	sh(`mkdir "$1"; mount --bind "$1" "$1"`, c.archive())
	c.flags = append(c.flags, "--balsa-backup-url=file://"+c.archive())
}

func (c *cluster) archive() string { return c.Scratch + "/archive" }

// open starts the cluster and the users of a drawn world, who then work until the sandbox ends.
func (on *setup) open(j job) *stage {
	s := &stage{cluster: newCluster(j), recorder: newRecorder()}
	on.build(s.cluster)
	background(observeMachine)
	for _, u := range s.connectUsers() {
		var turn atomic.Int64
		steady(1/callInterval.Seconds(), func() error { return u.put(within(patience.Seconds()), rand.IntN(100)) })
		steady(1/callInterval.Seconds(), func() error { return u.get(within(patience.Seconds()), rand.IntN(100)) })
		steady(1/lockInterval.Seconds(), func() error { return u.lock(within(patience.Seconds()), int(turn.Add(1))) })
	}
	return s
}
