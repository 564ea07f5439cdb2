// Package integration replaces the package of this name in etcd's tests, which runs the members of a cluster in the
// process of the test. This package starts each member as a process of its own.
package integration

import (
	"context"
	"math/rand"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/testutil"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	framework "go.etcd.io/etcd/tests/v3/framework/config"
)

const (
	// RequestWaitTimeout is how long tests wait for a response.
	RequestWaitTimeout = 5 * time.Second

	startTimeout = time.Minute
	pollInterval = 20 * time.Millisecond
)

// ClusterConfig contains the settings that tests change. A test that needs another one doesn't compile.
type ClusterConfig struct {
	Size                        int
	PeerTLS                     *transport.TLSInfo
	ClientTLS                   *transport.TLSInfo
	QuotaBackendBytes           int64
	MaxRequestBytes             uint
	SnapshotCount               uint64
	SnapshotCatchUpEntries      uint64
	GRPCKeepAliveMinTime        time.Duration
	WatchProgressNotifyInterval time.Duration
	MaxLearners                 int
	DisableStrictReconfigCheck  bool

	ClientMaxCallSendMsgSize int
	ClientMaxCallRecvMsgSize int

	// UseBridge routes the connections of clients through a Bridge.
	UseBridge bool
}

// GRPCAPI contains clients of all services.
type GRPCAPI struct {
	Cluster     pb.ClusterClient
	KV          pb.KVClient
	Lease       pb.LeaseClient
	Watch       pb.WatchClient
	Maintenance pb.MaintenanceClient
	Auth        pb.AuthClient
	Lock        v3lockpb.LockClient
	Election    v3electionpb.ElectionClient
}

// Cluster is a running cluster. Its methods are used by one goroutine at a time.
type Cluster struct {
	Cfg     *ClusterConfig
	Members []*Member

	created int
	links   *linkTable
}

// NewCluster starts a cluster and waits until all members are ready.
func NewCluster(t testutil.TB, cfg *ClusterConfig) *Cluster {
	t.Helper()
	c := &Cluster{Cfg: cfg, links: newLinkTable()}
	for range cfg.Size {
		c.Members = append(c.Members, c.MustNewMember(t))
	}
	for _, m := range c.Members {
		m.joinCluster(c.Members)
		if err := m.startProcess(); err != nil {
			c.Terminate(t)
			t.Fatal(err)
		}
	}
	for _, m := range c.Members {
		if err := m.awaitPort(); err != nil {
			c.Terminate(t)
			t.Fatal(err)
		}
	}
	c.awaitMembers(t)
	return c
}

// awaitMembers waits until each running member has a leader and knows the names of all members.
func (c *Cluster) awaitMembers(t testutil.TB) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	for _, m := range c.Members {
		err := m.poll(ctx, func(api GRPCAPI) bool {
			if !m.IsLearner && !c.isComplete(ctx, api) { // etcd's learners don't serve the member list.
				return false
			}
			status, err := api.Maintenance.Status(ctx, &pb.StatusRequest{})
			return err == nil && status.Leader != 0
		})
		if err != nil {
			c.Terminate(t)
			t.Fatalf("%s isn't ready: %v", m.Name, err)
		}
	}
}

// isComplete returns whether a member knows all members and their addresses.
func (c *Cluster) isComplete(ctx context.Context, api GRPCAPI) bool {
	list, err := api.Cluster.MemberList(ctx, &pb.MemberListRequest{})
	if err != nil || len(list.Members) != len(c.Members) {
		return false
	}
	for _, member := range list.Members {
		if len(member.ClientURLs) == 0 {
			return false
		}
	}
	return true
}

// AddAndLaunchLearnerMember adds a learner, starts it and waits until it is ready.
func (c *Cluster) AddAndLaunchLearnerMember(t testutil.TB) {
	t.Helper()
	learner := c.MustNewMember(t)
	response, err := c.Client(0).MemberAddAsLearner(context.Background(), learner.PeerURLs.StringSlice())
	if err != nil {
		t.Fatalf("failed to add %s: %v", learner.Name, err)
	}
	c.InitializeMemberWithResponse(t, learner, response)
	if err := learner.Launch(); err != nil {
		t.Fatal(err)
	}
	c.awaitMembers(t)
}

// InitializeMemberWithResponse prepares a member to join the cluster, and adds it to the list of members.
func (c *Cluster) InitializeMemberWithResponse(_ testutil.TB, m *Member, response *clientv3.MemberAddResponse) {
	m.IsLearner = response.Member.IsLearner
	m.joinExisting(response)
	c.Members = append(c.Members, m)
}

// GetLearnerMembers returns the learners.
func (c *Cluster) GetLearnerMembers() ([]*pb.Member, error) {
	list, err := c.Client(0).MemberList(context.Background())
	if err != nil {
		return nil, err
	}
	var learners []*pb.Member
	for _, member := range list.Members {
		if member.IsLearner {
			learners = append(learners, member)
		}
	}
	return learners, nil
}

// WaitLeader returns the index of the leader.
func (c *Cluster) WaitLeader(t testutil.TB) int {
	t.Helper()
	return c.WaitMembersForLeader(t, c.Members)
}

// WaitMembersForLeader waits until all running members in the list have the same leader, and the list contains it.
// Returns its index in the list.
func (c *Cluster) WaitMembersForLeader(t testutil.TB, members []*Member) int {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	for ctx.Err() == nil {
		if leader, found := commonLeader(ctx, members); found {
			return leader
		}
		time.Sleep(pollInterval)
	}
	t.Fatalf("no leader in %v", startTimeout)
	return -1
}

func commonLeader(ctx context.Context, members []*Member) (int, bool) {
	leaders := map[uint64]bool{}
	for _, m := range members {
		if !m.isRunning() {
			continue
		}
		err := m.poll(ctx, func(api GRPCAPI) bool {
			status, err := api.Maintenance.Status(ctx, &pb.StatusRequest{})
			if err == nil {
				leaders[status.Leader] = true
			}
			return err == nil
		})
		if err != nil {
			return -1, false
		}
	}
	for i, m := range members {
		if len(leaders) == 1 && leaders[uint64(m.ID())] {
			return i, true
		}
	}
	return -1, false
}

// awaitLossOfLeader waits until the running members have no leader, if they are no majority. Tests expect this within
// 300 ms, because members in the process of a test can have a shorter election timeout.
func (c *Cluster) awaitLossOfLeader() {
	var running []*Member
	for _, m := range c.Members {
		if m.isRunning() {
			running = append(running, m)
		}
	}
	if len(running) > len(c.Members)/2 {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), RequestWaitTimeout)
	defer cancel()
	for _, m := range running {
		m.poll(ctx, func(api GRPCAPI) bool {
			status, err := api.Maintenance.Status(ctx, &pb.StatusRequest{})
			return err == nil && status.Leader == 0
		})
	}
}

// Client returns the client of a member.
func (c *Cluster) Client(member int) *clientv3.Client {
	return c.Members[member].Client
}

// RandClient returns the client of a random member.
func (c *Cluster) RandClient() *clientv3.Client {
	return c.Client(rand.Intn(len(c.Members)))
}

// TakeClient makes the caller responsible for closing the client of a member.
func (c *Cluster) TakeClient(member int) {
	c.Members[member].Client = nil
}

// ClusterClient returns a client of all members. It is closed at the end of the test.
func (c *Cluster) ClusterClient(t testutil.TB, options ...framework.ClientOption) (*clientv3.Client, error) {
	var endpoints []string
	for _, m := range c.Members {
		endpoints = append(endpoints, m.GRPCURL)
	}
	config, err := c.Members[0].clientConfig()
	if err != nil {
		return nil, err
	}
	config.Endpoints = endpoints
	for _, option := range options {
		option(&config)
	}
	client, err := clientv3.New(config)
	if err == nil {
		t.Cleanup(func() { client.Close() })
	}
	return client, err
}

// Terminate stops all members and deletes their data.
func (c *Cluster) Terminate(t testutil.TB) {
	for _, m := range c.Members {
		if m.Client != nil {
			m.Client.Close()
		}
	}
	for _, m := range c.Members {
		m.Terminate(t)
	}
}

// MakeSingleNodeClients returns a factory of clients of the first member. The clients are added to the list.
func MakeSingleNodeClients(t testutil.TB, c *Cluster, clients *[]*clientv3.Client) func() *clientv3.Client {
	return clientFactory(t, c, clients, 1)
}

// MakeMultiNodeClients returns a factory of clients, each of a random member. The clients are added to the list.
func MakeMultiNodeClients(t testutil.TB, c *Cluster, clients *[]*clientv3.Client) func() *clientv3.Client {
	return clientFactory(t, c, clients, len(c.Members))
}

func clientFactory(t testutil.TB, c *Cluster, clients *[]*clientv3.Client, members int) func() *clientv3.Client {
	var mu sync.Mutex
	return func() *clientv3.Client {
		client, err := c.Members[rand.Intn(members)].newClient()
		if err != nil {
			t.Fatal(err)
		}
		mu.Lock()
		defer mu.Unlock()
		*clients = append(*clients, client)
		return client
	}
}

// CloseClients closes all clients in the list.
func CloseClients(t testutil.TB, clients []*clientv3.Client) {
	for _, client := range clients {
		if err := client.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// WaitClientV3 waits until a linearizable read succeeds.
func WaitClientV3(t testutil.TB, kv clientv3.KV) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	for {
		_, err := kv.Get(ctx, "/")
		if err == nil {
			return
		}
		if ctx.Err() != nil {
			t.Fatalf("the client can't read: %v", err)
		}
		time.Sleep(pollInterval)
	}
}
