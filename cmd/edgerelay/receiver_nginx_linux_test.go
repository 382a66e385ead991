//go:build slow

package main

import (
	"fmt"
	"testing"
	"time"
)

// Without a burst, nginx refuses each request that follows the last accepted one by less than 50 ms.
func TestReceivers_ImportPassesNginxLimitWith503(t *testing.T) {
	onOneAndThreeNodes(t, func(r *receiverTest) { r.importThroughLimit(503, 0) })
}

func TestReceivers_ImportPassesNginxLimitWith429AndBurst(t *testing.T) {
	onOneAndThreeNodes(t, func(r *receiverTest) { r.importThroughLimit(429, 20) })
}

// importThroughLimit checks that an import loses under 1 % of its events behind limit_req, and takes at most 1.5 times
// as long as the limit requires.
func (r *receiverTest) importThroughLimit(status, burst int) {
	const (
		events    = 1000
		perSecond = 20
	)
	shortest := time.Duration(events-burst) * time.Second / perSecond
	allowed := shortest * 3 / 2

	options := ""
	if burst > 0 {
		options = fmt.Sprintf("burst=%d nodelay", burst)
	}
	zone := fmt.Sprintf("limit_req_zone $binary_remote_addr zone=senders:1m rate=%dr/s;", perSecond)
	// nginx runs return before limit_req, but try_files after it.
	r.subscribeNginx(zone, fmt.Sprintf(`
		location / { limit_req zone=senders %s; limit_req_status %d; try_files /missing @accept; }
		location @accept { return 200; }`, options, status))

	began := time.Now()
	r.publish(events)

	// The test waits longer than allowed, to report how late a slow import is.
	var delivered, failed int
	for delivered+failed < events && time.Since(began) < 3*allowed {
		time.Sleep(500 * time.Millisecond)
		delivered = len(r.readLog("nginx.log").firstSuccesses())
		failed = r.webhook().FailedDeliveries
	}
	took := time.Since(began).Round(100 * time.Millisecond)

	r.Logf("%d of %d events were delivered in %v (the limit requires %v), %d failed, and %d requests were refused",
		delivered, events, took, shortest, failed, len(r.readLog("nginx.log").withStatus(status)))

	if lost := events - delivered; lost >= events/100 {
		r.Errorf("%d of %d events were not delivered, want under 1 %%", lost, events)
	}
	if took > allowed {
		r.Errorf("the import took %v, want at most %v", took, allowed)
	}
	if possible := burst + int((took.Seconds()+1)*perSecond); delivered > possible {
		r.Errorf("nginx accepted %d events, but its limit allows only %d", delivered, possible)
	}
}
