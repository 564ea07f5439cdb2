package main

import (
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// stubs call one member over one connection, without the retries and the balancing of etcd's client.
type stubs struct {
	pb.KVClient
	pb.WatchClient
	pb.LeaseClient
	pb.ClusterClient
	pb.MaintenanceClient
}

func key(i int) string { return fmt.Sprintf("/data/%08d", i) }

func (c *stubs) put(key string, size int) error {
	_, err := c.Put(within(10), &pb.PutRequest{Key: []byte(key), Value: value(size)})
	return err
}

func (c *stubs) get(key string) error {
	_, err := c.Range(within(10), &pb.RangeRequest{Key: []byte(key)})
	return err
}

// puts returns a call for a load, which writes one of 1,000 keys.
func (c *stubs) puts(size int) func() error {
	return func() error { return c.put(fmt.Sprint("/load/", rand.IntN(1000)), size) }
}

// gets is a call for a load, which reads one key.
func (c *stubs) gets() error { return c.get("k") }

func (c *stubs) renew(lease int64) error {
	stream, err := c.LeaseKeepAlive(within(10))
	if err == nil {
		stream.Send(&pb.LeaseKeepAliveRequest{ID: lease})
		_, err = stream.Recv()
	}
	return err
}

// status returns nil if the member doesn't answer.
func (c *stubs) status() *pb.StatusResponse {
	s, _ := c.Status(within(3), &pb.StatusRequest{})
	return s
}

func (c *stubs) list(from, to int) {
	if got := must(c.Range(within(100), &pb.RangeRequest{Key: []byte(key(from)), RangeEnd: []byte(key(to))})); len(got.Kvs) != to-from {
		panic("the list is incomplete")
	}
}

// watch returns a stream whose watcher has been created.
func (c *stubs) watch(what *pb.WatchCreateRequest) pb.Watch_WatchClient {
	stream := must(c.Watch(within(100)))
	check(stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: what}}))
	must(stream.Recv())
	return stream
}

// saveSnapshot downloads a snapshot, and returns its bytes.
func (c *stubs) saveSnapshot() (size float64) {
	for stream := must(c.Snapshot(within(3600), &pb.SnapshotRequest{})); ; {
		part, err := stream.Recv()
		if err == io.EOF {
			return
		}
		size += float64(len(must(part, err).Blob))
	}
}

// fill writes the keys 0 to count-1 in random order.
func (c *stubs) fill(count, size int) {
	c.write(rand.Perm(count), min(125, 500000/size), size)
}

// write puts the keys with these numbers, in transactions of the given length.
func (c *stubs) write(keys []int, perTxn, size int) {
	batches := slices.Collect(slices.Chunk(keys, perTxn))
	var next atomic.Int64
	var failed atomic.Bool
	var writers sync.WaitGroup
	for range 4 {
		writers.Go(func() {
			for n := next.Add(1); int(n) <= len(batches) && !failed.Load(); n = next.Add(1) {
				txn := &pb.TxnRequest{}
				for _, i := range batches[n-1] {
					put := &pb.PutRequest{Key: []byte(key(i)), Value: value(size)}
					txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
				}
				if !until(30, func() bool { _, err := c.Txn(within(10), txn); return err == nil }) {
					failed.Store(true)
				}
			}
		})
	}
	if writers.Wait(); failed.Load() {
		panic("can't fill the store")
	}
	timeline.Println("filled")
}
