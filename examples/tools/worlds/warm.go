package main

import (
	"fmt"
	"sync/atomic"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// warmUp lets short-lived clients make the calls of a world as fast as they can. It stands in for the time that members have been in
// service, in which a JVM compiles its code. Failures don't count, because the world hasn't begun.
func (c *cluster) warmUp(seconds float64) {
	var clients atomic.Int64
	loop(4, func() error {
		prefix := fmt.Sprintf("/warm/%d/", clients.Add(1))
		client := connect(c.endpoints()...)
		defer client.Close()
		ctx := within(patience.Seconds())
		session, err := concurrency.NewSession(client, concurrency.WithContext(ctx), concurrency.WithTTL(leaseSeconds))
		if err != nil {
			return err
		}
		defer session.Close()
		client.Watch(ctx, prefix, clientv3.WithPrefix())
		client.Put(ctx, prefix+"key", string(value(256)), clientv3.WithLease(session.Lease()))
		client.Get(ctx, prefix+"key")
		return concurrency.NewMutex(session, prefix+"lock").Lock(ctx)
	}).end(seconds)
	timeline.Printf("the warm-up has ended after %d clients", clients.Load())
}
