package main

import (
	"context"
	"fmt"
	"net"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

// A cluster is the members of one system. Member i runs at site i.
type cluster struct {
	job
	sites    []*site
	m        []*member
	founders int
	security security

	// These apply to all members, and are set before bootstrap.
	volumeBytes  int64 // Zero keeps the data in memory.
	memoryBytes  int64 // Zero means no limit.
	gatesFlushes bool
	flags        []string
	wrapper      []string // A command that runs the server.
}

func newCluster(j job) *cluster {
	sites := newSites()
	return &cluster{job: j, sites: sites, security: newSecurity(j.Scratch, sites)}
}

func (c *cluster) endpoint(i int) string { return c.sites[i].address + ":2379" }

func (c *cluster) clientURL(i int) string { return c.security.scheme + c.endpoint(i) }

func (c *cluster) peerURL(i int) string { return c.security.peerScheme + c.sites[i].address + ":2380" }

func (c *cluster) endpoints() (all []string) {
	for i := range c.m {
		all = append(all, c.endpoint(i))
	}
	return all
}

// bootstrap starts a cluster that member 0 leads, on perfect links and volumes.
func (c *cluster) bootstrap(size int) {
	c.founders = size
	for range size {
		c.add()
	}
	for i := range size {
		c.start(i)
	}
	for i := range size {
		c.await(i)
	}
	c.lead(0)
}

// admitLearner adds a prepared member to the membership. etcd refuses this in a cluster's first seconds.
func (c *cluster) admitLearner(i int) {
	var err error
	if !until(30, func() bool {
		_, err = c.m[0].MemberAdd(within(10), &pb.MemberAddRequest{PeerURLs: []string{c.peerURL(i)}, IsLearner: true})
		return err == nil
	}) {
		panic(fmt.Sprint("can't add a learner: ", err))
	}
	for voter := range c.founders { // The learner may ask any of them for the membership.
		c.await(voter)
	}
}

// leader returns the member that leads the highest term, or -1, and that term.
func (c *cluster) leader() (int, uint64) {
	leader, term := -1, uint64(0)
	for i, m := range c.m {
		s := m.status()
		if s.GetRaftTerm() > term {
			leader, term = -1, s.RaftTerm
		}
		if s != nil && s.RaftTerm == term && s.Leader == m.id.Load() {
			leader = i
		}
	}
	return leader, term
}

// elections returns a function that tells how many terms have begun since.
func (c *cluster) elections() func() uint64 {
	_, before := c.leader()
	return func() uint64 { _, now := c.leader(); return now - before }
}

// lead makes a member the leader.
func (c *cluster) lead(i int) {
	if !until(40, func() bool {
		leader, _ := c.leader()
		if leader >= 0 && leader != i {
			c.m[leader].MoveLeader(within(3), &pb.MoveLeaderRequest{TargetID: c.m[i].id.Load()})
		}
		return leader == i
	}) {
		panic("can't move the leader")
	}
}

// place sets the network path, in both directions, between one site and all others.
func (c *cluster) place(i int, p path) {
	for j := range c.sites {
		c.sites[i].to[j].path.Store(&p)
		c.sites[j].to[i].path.Store(&p)
	}
}

// spread gives all links the same network path.
func (c *cluster) spread(p path) {
	for i := range c.sites {
		c.place(i, p)
	}
	report("links: round trip ms, Mbit/s, loss %", "%v", p)
}

// throttle gives all volumes the same performance model.
func (c *cluster) throttle(to model) {
	for _, m := range c.m {
		m.disk.model.Store(&to)
	}
	report("volumes: IOPS, MB/s, access ms, flush ms", "%v", to)
}

// dial opens one connection from a site to a member, with grpc-go's defaults, as etcd's client does.
func (c *cluster) dial(from, to int, more ...grpc.DialOption) *stubs {
	options := []grpc.DialOption{grpc.WithTransportCredentials(c.security.credentials),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(1 << 30)),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff: backoff.Config{BaseDelay: 100 * ms, MaxDelay: 100 * ms, Multiplier: 1}, MinConnectTimeout: seconds(20),
		}),
		grpc.WithContextDialer(func(_ context.Context, address string) (socket net.Conn, err error) {
			c.sites[from].inside(func() { socket, err = net.DialTimeout("tcp4", address, seconds(3)) })
			return
		})}
	connection := must(grpc.NewClient("passthrough:///"+c.endpoint(to), append(options, more...)...))
	return &stubs{pb.NewKVClient(connection), pb.NewWatchClient(connection), pb.NewLeaseClient(connection),
		pb.NewClusterClient(connection), pb.NewMaintenanceClient(connection)}
}

// usage holds the traffic of all links together, and the work of an average volume.
type usage struct{ wireBytes, packets, reads, readBytes, writes, writtenBytes, flushes float64 }

// used returns the usage since its last call.
func (c *cluster) used() (u usage) {
	for _, s := range c.sites {
		for _, l := range s.to {
			u.wireBytes += float64(l.bytes.Swap(0))
			u.packets += float64(l.packets.Swap(0))
		}
	}
	for _, m := range c.m {
		if d, n := m.disk, float64(len(c.m)); d != nil {
			u.reads += float64(d.reads.Swap(0)) / n
			u.readBytes += float64(d.readBytes.Swap(0)) / n
			u.writes += float64(d.writes.Swap(0)) / n
			u.writtenBytes += float64(d.writtenBytes.Swap(0)) / n
			u.flushes += float64(d.flushes.Swap(0)) / n
		}
	}
	return
}
