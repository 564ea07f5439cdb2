package main

import (
	"context"
	"net"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
)

const (
	farUploadRow   = "100 kB, 32 in flight: ms per MB"
	farDownloadRow = "lists, watch and 40 MB of the snapshot: s"
)

// greedyClients lets far connections upload, and others stop reading. The member's limit of 128 MiB includes its sockets.
// The run fails if the member ends.
func greedyClients(c *cluster) {
	c.memoryBytes = 128 << 20
	c.up(1, onVolumes)
	m := c.m[0]
	check(m.put("large", 2e5))
	c.spread(pathOf(30, 1000))
	connections := int(setting("writers", 40))

	gets, puts := steady(10, m.gets), steady(3, m.puts(2e4))
	var uploads []*load
	for range connections {
		put := c.dial(clientSite, 0).puts(1e6)
		uploads = append(uploads, loop(2, func() error { time.Sleep(time.Second); return put() }))
	}
	gets.end(8).report("uploads of 1 MB, another client's reads")
	puts.end(0).report("uploads of 1 MB, another client's puts of 20 kB")
	for _, l := range uploads {
		l.ended.Store(true)
	}

	for range connections {
		stalled := c.dial(clientSite, 0, grpc.WithInitialWindowSize(1<<30), grpc.WithInitialConnWindowSize(1<<30),
			grpc.WithContextDialer(func(_ context.Context, address string) (net.Conn, error) {
				socket, err := net.Dial("tcp4", address)
				return &stallingSocket{Conn: socket}, err
			}))
		steady(1, func() error { _, err := stalled.Range(within(60), &pb.RangeRequest{Key: []byte("large")}); return err })
	}
	steady(10, m.gets).end(10).report("stalled downloads, another client's reads")
	check(m.gets())
}

// A stallingSocket stops reading in its first large response.
type stallingSocket struct {
	net.Conn
	readBytes atomic.Int64
}

func (s *stallingSocket) Read(buffer []byte) (int, error) {
	if s.readBytes.Load() > 1e5 {
		select {}
	}
	n, err := s.Conn.Read(buffer)
	s.readBytes.Add(int64(n))
	return n, err
}
