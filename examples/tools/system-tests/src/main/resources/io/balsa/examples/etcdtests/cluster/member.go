package integration

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/testutil"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	"go.etcd.io/etcd/client/pkg/v3/types"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/config"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3rpc"
	"go.etcd.io/etcd/tests/v3/framework/testutils"
)

const (
	// serverVariable contains the path of the executable.
	serverVariable = "ETCD_TESTS_SERVER"

	// The defaults of etcd. Members in the process of a test can have a shorter election timeout, because they don't
	// compete with other processes.
	tickMillis    = 100
	electionTicks = 10

	// Ports below those that the operating system assigns to clients, so that a stopped member keeps its port.
	firstPort = 20100
	ports     = 10000

	logLines = 20
)

var usedPorts atomic.Int32

// Server identifies a running server.
type Server struct {
	id types.ID
}

// MemberID returns the id of the member.
func (s *Server) MemberID() types.ID { return s.id }

// Member is a member of a cluster. It runs until it is stopped or terminated.
type Member struct {
	config.ServerConfig
	GRPCURL   string
	Client    *clientv3.Client
	Server    *Server
	IsLearner bool

	// ServerClient and LogObserver exist only for members in the process of the test.
	ServerClient *clientv3.Client
	LogObserver  *testutils.LogObserver

	cluster    *Cluster
	listenPeer string
	listen     string
	gates      []*gate
	bridge     Bridge
	bridgePort string
	process    *exec.Cmd
	exited     chan struct{}
}

// MustNewMember prepares a member, but doesn't start it.
func (c *Cluster) MustNewMember(t testutil.TB) *Member {
	t.Helper()
	m := &Member{cluster: c, Server: &Server{}, listen: freePort(t), listenPeer: freePort(t), bridgePort: freePort(t)}
	m.Name = fmt.Sprintf("m%d", c.created)
	c.created++
	m.DataDir = filepath.Join(t.TempDir(), m.Name)
	m.TickMs = tickMillis
	m.ElectionTicks = electionTicks
	m.ClientURLs = m.openGate(t, c.Cfg.ClientTLS, m.listen)
	m.PeerURLs = m.openGate(t, c.Cfg.PeerTLS, m.listenPeer)
	m.GRPCURL = address(c.Cfg.ClientTLS, m.listen)
	if c.Cfg.UseBridge {
		m.GRPCURL = address(c.Cfg.ClientTLS, m.bridgePort)
	}
	return m
}

// openGate opens a port through which other members reach a port of this member.
func (m *Member) openGate(t testutil.TB, tls *transport.TLSInfo, target string) types.URLs {
	t.Helper()
	g, err := openGate(m, freePort(t), target)
	if err != nil {
		t.Fatal(err)
	}
	m.gates = append(m.gates, g)
	return types.MustNewURLs([]string{address(tls, g.port())})
}

func address(tls *transport.TLSInfo, port string) string {
	if tls == nil {
		return "http://127.0.0.1:" + port
	}
	return "https://localhost:" + port
}

func freePort(t testutil.TB) string {
	t.Helper()
	for range ports {
		port := fmt.Sprint(firstPort + int(usedPorts.Add(1)-1)%ports)
		if listener, err := net.Listen("tcp", "127.0.0.1:"+port); err == nil {
			listener.Close()
			return port
		}
	}
	t.Fatalf("no free port from %d on", firstPort)
	return ""
}

// joinCluster makes the member one of the initial members of a new cluster.
func (m *Member) joinCluster(members []*Member) {
	m.NewCluster = true
	m.InitialPeerURLsMap = types.URLsMap{}
	for _, other := range members {
		m.InitialPeerURLsMap[other.Name] = other.PeerURLs
	}
}

// joinExisting makes the member join a cluster to which it was added.
func (m *Member) joinExisting(response *clientv3.MemberAddResponse) {
	m.NewCluster = false
	m.InitialPeerURLsMap = types.URLsMap{}
	for _, other := range response.Members {
		name := other.Name
		if other.ID == response.Member.ID {
			name = m.Name
		}
		m.InitialPeerURLsMap[name] = types.MustNewURLs(other.PeerURLs)
	}
}

func (m *Member) flags() []string {
	cfg := m.cluster.Cfg
	state := "existing"
	if m.NewCluster {
		state = "new"
	}
	flags := []string{
		"--name=" + m.Name,
		"--data-dir=" + m.DataDir,
		"--listen-client-urls=" + address(cfg.ClientTLS, m.listen),
		"--advertise-client-urls=" + m.ClientURLs.String(),
		"--listen-peer-urls=" + address(cfg.PeerTLS, m.listenPeer),
		"--initial-advertise-peer-urls=" + m.PeerURLs.String(),
		"--initial-cluster=" + m.InitialPeerURLsMap.String(),
		"--initial-cluster-state=" + state,
		fmt.Sprintf("--heartbeat-interval=%d", m.TickMs),
		fmt.Sprintf("--election-timeout=%d", m.ElectionTicks*int(m.TickMs)),
		fmt.Sprintf("--strict-reconfig-check=%t", !cfg.DisableStrictReconfigCheck),
		fmt.Sprintf("--quota-backend-bytes=%d", cfg.QuotaBackendBytes),
		"--bcrypt-cost=4",
	}
	flags = append(flags, tlsFlags("", cfg.ClientTLS)...)
	flags = append(flags, tlsFlags("peer-", cfg.PeerTLS)...)
	if cfg.MaxRequestBytes != 0 {
		flags = append(flags, fmt.Sprintf("--max-request-bytes=%d", cfg.MaxRequestBytes))
	}
	if cfg.SnapshotCount != 0 {
		flags = append(flags, fmt.Sprintf("--snapshot-count=%d", cfg.SnapshotCount))
	}
	if cfg.SnapshotCatchUpEntries != 0 {
		flags = append(flags, fmt.Sprintf("--snapshot-catchup-entries=%d", cfg.SnapshotCatchUpEntries))
	}
	if cfg.MaxLearners != 0 {
		flags = append(flags, fmt.Sprintf("--max-learners=%d", cfg.MaxLearners))
	}
	if cfg.GRPCKeepAliveMinTime != 0 {
		flags = append(flags, fmt.Sprintf("--grpc-keepalive-min-time=%v", cfg.GRPCKeepAliveMinTime))
	}
	progressInterval := cfg.WatchProgressNotifyInterval
	if progressInterval == 0 {
		progressInterval = v3rpc.GetProgressReportInterval() // A test can change this variable.
	}
	return append(flags, fmt.Sprintf("--watch-progress-notify-interval=%v", progressInterval))
}

func tlsFlags(prefix string, tls *transport.TLSInfo) []string {
	if tls == nil {
		return nil
	}
	return []string{
		"--" + prefix + "cert-file=" + tls.CertFile,
		"--" + prefix + "key-file=" + tls.KeyFile,
		"--" + prefix + "trusted-ca-file=" + tls.TrustedCAFile,
		fmt.Sprintf("--%sclient-cert-auth=%t", prefix, tls.ClientCertAuth),
	}
}

// Launch starts the member and waits until it accepts connections.
func (m *Member) Launch() error {
	if err := m.startProcess(); err != nil {
		return err
	}
	return m.awaitPort()
}

func (m *Member) startProcess() error {
	output, err := os.OpenFile(m.logFile(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer output.Close()
	process := exec.Command(os.Getenv(serverVariable), m.flags()...)
	process.Stdout = output
	process.Stderr = output
	if err := process.Start(); err != nil {
		return err
	}
	exited := make(chan struct{})
	go func() {
		process.Wait()
		close(exited)
	}()
	m.process, m.exited = process, exited
	m.cluster.links.addProcess(process.Process.Pid, m)
	return nil
}

// awaitPort waits until the member accepts connections, then connects its client.
func (m *Member) awaitPort() error {
	deadline := time.After(startTimeout)
	for {
		if connection, err := net.Dial("tcp", "127.0.0.1:"+m.listen); err == nil {
			connection.Close()
			break
		}
		select {
		case <-m.exited:
			return fmt.Errorf("%s has exited:\n%s", m.Name, m.logTail())
		case <-deadline:
			return fmt.Errorf("%s doesn't listen after %v:\n%s", m.Name, startTimeout, m.logTail())
		case <-time.After(pollInterval):
		}
	}
	if m.cluster.Cfg.UseBridge {
		listener, err := net.Listen("tcp", "127.0.0.1:"+m.bridgePort)
		if err != nil {
			return err
		}
		m.bridge = newBridge(portDialer(m.listen), listener)
	}
	if m.Client != nil {
		return nil
	}
	var err error
	m.Client, err = m.newClient()
	return err
}

// portDialer connects to a local port.
type portDialer string

func (port portDialer) Dial() (net.Conn, error) {
	return net.Dial("tcp", "127.0.0.1:"+string(port))
}

func (m *Member) clientConfig() (clientv3.Config, error) {
	cfg := m.cluster.Cfg
	result := clientv3.Config{
		Endpoints:          []string{m.GRPCURL},
		DialTimeout:        RequestWaitTimeout,
		MaxCallSendMsgSize: cfg.ClientMaxCallSendMsgSize,
		MaxCallRecvMsgSize: cfg.ClientMaxCallRecvMsgSize,
	}
	var err error
	if cfg.ClientTLS != nil {
		result.TLS, err = cfg.ClientTLS.ClientConfig()
	}
	return result, err
}

func (m *Member) newClient() (*clientv3.Client, error) {
	config, err := m.clientConfig()
	if err != nil {
		return nil, err
	}
	return clientv3.New(config)
}

// poll repeats calls, on a connection of its own, until the condition holds. Also learns the id of the member.
func (m *Member) poll(ctx context.Context, condition func(GRPCAPI) bool) error {
	config, err := m.clientConfig()
	if err != nil {
		return err
	}
	config.Endpoints = []string{address(m.cluster.Cfg.ClientTLS, m.listen)}
	config.DialOptions = []grpc.DialOption{grpc.WithDefaultCallOptions(grpc.WaitForReady(true))}
	client, err := clientv3.New(config)
	if err != nil {
		return err
	}
	defer client.Close()
	api := ToGRPC(client)
	for {
		if m.Server.id == 0 {
			if status, err := api.Maintenance.Status(ctx, &pb.StatusRequest{}); err == nil {
				m.Server.id = types.ID(status.Header.MemberId)
			}
		}
		if m.Server.id != 0 && condition(api) {
			return nil
		}
		select {
		case <-m.exited:
			return errors.New("the server has exited:\n" + m.logTail())
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pollInterval):
		}
	}
}

// ID returns the id of the member.
func (m *Member) ID() types.ID { return m.Server.id }

// URL returns the URL for HTTP requests.
func (m *Member) URL() string { return m.ClientURLs[0].String() }

// Bridge controls the connections between clients and the member.
func (m *Member) Bridge() Bridge { return m.bridge }

// WaitOK waits until the member has a leader.
func (m *Member) WaitOK(t testutil.TB) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	err := m.poll(ctx, func(api GRPCAPI) bool {
		status, err := api.Maintenance.Status(ctx, &pb.StatusRequest{})
		return err == nil && status.Leader != 0
	})
	if err != nil {
		t.Fatalf("%s has no leader: %v", m.Name, err)
	}
}

// WaitStarted waits until the member serves reads of its own data.
func (m *Member) WaitStarted(t testutil.TB) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	err := m.poll(ctx, func(api GRPCAPI) bool {
		_, err := api.KV.Range(ctx, &pb.RangeRequest{Key: []byte("/"), Serializable: true})
		return err == nil
	})
	if err != nil {
		t.Fatalf("%s isn't ready: %v", m.Name, err)
	}
}

// ReadyNotify returns a closed channel, because Launch returns when the member is ready.
func (m *Member) ReadyNotify() <-chan struct{} {
	ready := make(chan struct{})
	close(ready)
	return ready
}

// StopNotify returns a channel that is closed when the process has exited.
func (m *Member) StopNotify() <-chan struct{} { return m.exited }

func (m *Member) isRunning() bool {
	if m.exited == nil {
		return false
	}
	select {
	case <-m.exited:
		return false
	default:
		return true
	}
}

// Stop kills the process. The data remains.
func (m *Member) Stop(t testutil.TB) {
	m.kill()
	m.cluster.awaitLossOfLeader()
}

func (m *Member) kill() {
	if m.bridge != nil {
		m.bridge.Close()
		m.bridge = nil
	}
	if m.isRunning() {
		m.process.Process.Kill()
		<-m.exited
	}
}

// Restart starts a stopped member.
func (m *Member) Restart(testutil.TB) error { return m.Launch() }

// Terminate kills the process and deletes the data. If the test has failed, its log contains the end of the server's.
func (m *Member) Terminate(t testutil.TB) {
	m.kill()
	for _, g := range m.gates {
		g.close()
	}
	m.gates = nil
	if t != nil && t.Failed() && m.exited != nil {
		t.Logf("end of the log of %s:\n%s", m.Name, m.logTail())
	}
	os.RemoveAll(m.DataDir)
}

func (m *Member) logFile() string { return m.DataDir + ".log" }

func (m *Member) logTail() string {
	text, err := os.ReadFile(m.logFile())
	if err != nil {
		return err.Error()
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return strings.Join(lines[max(0, len(lines)-logLines):], "\n")
}

// Metric returns the value of the first metric whose name has this prefix and that has all labels, or an empty string.
func (m *Member) Metric(name string, labels ...string) (string, error) {
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: RequestWaitTimeout}
	metrics, err := url.JoinPath(m.URL(), "metrics")
	if err != nil {
		return "", err
	}
	response, err := client.Get(metrics)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	lines := bufio.NewScanner(response.Body)
	for lines.Scan() {
		if hasLabels(lines.Text(), name, labels) {
			return lines.Text()[strings.LastIndex(lines.Text(), " ")+1:], nil
		}
	}
	return "", lines.Err()
}

func hasLabels(line, name string, labels []string) bool {
	for _, label := range labels {
		if !strings.Contains(line, label) {
			return false
		}
	}
	return strings.HasPrefix(line, name)
}
