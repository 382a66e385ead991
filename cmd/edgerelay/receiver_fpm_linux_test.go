//go:build slow

package main

import (
	"fmt"
	"testing"
	"time"
)

const (
	fpmWorkers = 4

	// The time that a worker needs for a request.
	fpmFastWork = 50 * time.Millisecond
	fpmSlowWork = 5 * time.Second

	// The phases of the test.
	fpmFastPhase     = 12 * time.Second
	fpmSlowPhase     = 270 * time.Second
	fpmRecoveryPhase = time.Minute

	// fpmSettling is the first part of the slow phase, in which timeouts are expected. 64 requests are in flight
	// when PHP slows down, and 24 more follow before the first timeout. PHP needs 110 s for them, because it also works
	// on abandoned requests. The other 40 s are for requests that are sent while the sender adapts.
	fpmSettling = 150 * time.Second
)

const fpmConfig = `[global]
error_log = fpm.log
[webhooks]
listen = %s
listen.backlog = 511
pm = static
pm.max_children = %d
`

const fpmScript = `<?php
$body = json_decode(file_get_contents('php://input'));
$events = is_array($body) ? count($body) : 1;
usleep($events * (int) file_get_contents(__DIR__ . '/microseconds'));
$line = sprintf("%.3f 200 %s\n", microtime(true), $_SERVER['HTTP_WEBHOOK_ID']);
file_put_contents(__DIR__ . '/php.log', $line, FILE_APPEND);
`

func TestReceivers_PHPFPMTakesAnImport(t *testing.T) {
	t.Parallel()
	const period = 5 * time.Minute

	for _, c := range []struct {
		work    time.Duration // for each event
		batches bool
	}{
		{time.Second, false}, {3 * time.Second, false}, {8 * time.Second, false},
		{time.Second / 2, true}, {3 * time.Second, true}, {8 * time.Second, true},
	} {
		t.Run(fmt.Sprint(c.work, " batches=", c.batches), func(t *testing.T) {
			onOneAndThreeNodes(t, func(r *receiverTest) {
				r.setWorkTime(c.work)
				r.subscribeFPM()
				path := "/api/webhooks/" + r.webhookID
				if c.batches {
					r.node.Must(r, 200, "PATCH", path, `{"batch":{}}`)
				}

				room := fpmRoom(period, c.work)
				r.publish(2 * room)
				time.Sleep(period)

				var stats struct{ Succeeded int }
				r.node.Must(r, 200, "GET", path+"/stats", "").Into(r, &stats)
				failed := r.webhook().FailedDeliveries
				r.Logf("%d events were delivered with room for %d, and %d failed", stats.Succeeded, room, failed)

				if stats.Succeeded*100 < room*80 || failed > 0 {
					r.Error("want at least 80 % of the room, and no failure")
				}
			})
		})
	}
}

// PHP-FPM slows down during an import, and recovers. An event counts as delivered when nginx first answers it with 200.
// So duplicates don't count, and neither does work that PHP finishes after the sender's timeout.
func TestReceivers_PHPFPMSlowsDownAndRecovers(t *testing.T) {
	onOneAndThreeNodes(t, func(r *receiverTest) {
		r.setWorkTime(fpmFastWork)
		r.subscribeFPM()

		r.publish(8000) // PHP has room for about 6,000 in all phases, so events are always waiting
		time.Sleep(fpmFastPhase)

		slowed := time.Now()
		r.setWorkTime(fpmSlowWork)
		time.Sleep(fpmSlowPhase)

		recovered := time.Now()
		r.setWorkTime(fpmFastWork)
		time.Sleep(fpmRecoveryPhase)

		r.logSlowPhase(slowed)
		r.wantRoomUsed(slowed)
		r.wantFullRateBack(slowed, recovered)
	})
}

// subscribeFPM starts PHP-FPM behind nginx, and creates a default webhook for it.
func (r *receiverTest) subscribeFPM() {
	address := r.freeAddress()
	r.write("webhooks.php", fpmScript)
	r.write("fpm.conf", fmt.Sprintf(fpmConfig, address, fpmWorkers))
	r.start(address, "php-fpm", "--nodaemonize", "--allow-to-run-as-root", "-n", "-p", r.dir, "-y", r.dir+"/fpm.conf")

	r.subscribeNginx("", fmt.Sprintf(`location / {
		fastcgi_pass %s;
		fastcgi_param SCRIPT_FILENAME "%s/webhooks.php";
		fastcgi_param REQUEST_METHOD $request_method;
		fastcgi_param CONTENT_TYPE $content_type;
		fastcgi_param CONTENT_LENGTH $content_length;
	}`, address, r.dir))
}

func (r *receiverTest) setWorkTime(work time.Duration) {
	r.write("microseconds", fmt.Sprint(work.Microseconds()))
}

// fpmRoom returns the number of requests that the workers can finish in a period.
func fpmRoom(period, work time.Duration) int { return fpmWorkers * int(period/work) }

// logSlowPhase logs the figures of the whole slow phase, including the settling time.
func (r *receiverTest) logSlowPhase(slowed time.Time) {
	const (
		step            = 30 * time.Second
		statusAbandoned = 499 // nginx logs this status if the sender closes the connection
	)
	nginx := r.readLog("nginx.log")

	var delivered, timeouts []int
	for at := slowed; at.Sub(slowed) < fpmSlowPhase; at = at.Add(step) {
		delivered = append(delivered, len(nginx.firstSuccesses().during(at, step)))
		timeouts = append(timeouts, len(nginx.withStatus(statusAbandoned).during(at, step)))
	}
	r.Logf("slow phase, in steps of %v with room for %d: delivered %v, timeouts %v",
		step, fpmRoom(step, fpmSlowWork), delivered, timeouts)

	php := r.readLog("php.log")
	requests := len(php.during(slowed, fpmSlowPhase))
	events := len(php.firstSuccesses().during(slowed, fpmSlowPhase))
	r.Logf("slow phase: PHP worked on %d events and %d duplicates (%d duplicates in the whole test)",
		events, requests-events, len(php)-len(php.firstSuccesses()))
}

// wantRoomUsed checks that deliveries fill 95 % of the room that slow workers have after the settling time. Failures
// count at any time, and may be at most 5 % of the room in the whole slow phase.
func (r *receiverTest) wantRoomUsed(slowed time.Time) {
	const measured = fpmSlowPhase - fpmSettling

	room := fpmRoom(measured, fpmSlowWork)
	delivered := len(r.readLog("nginx.log").firstSuccesses().during(slowed.Add(fpmSettling), measured))
	failed := r.webhook().FailedDeliveries
	r.Logf("after settling: %d events were delivered with room for %d (%d failed in the whole test)",
		delivered, room, failed)

	if delivered*100 < room*95 {
		r.Errorf("deliveries filled %d %% of the room, want at least 95 %%", delivered*100/room)
	}
	if allowed := fpmRoom(fpmSlowPhase, fpmSlowWork) * 5 / 100; failed > allowed {
		r.Errorf("%d events failed, want at most %d", failed, allowed)
	}
}

// wantFullRateBack checks that the last 10 s of the recovery phase have 90 % of the deliveries of the last 10 s before
// the slow phase. The margin is for noise. One idle worker would cost 25 %.
func (r *receiverTest) wantFullRateBack(slowed, recovered time.Time) {
	const step = 10 * time.Second

	delivered := r.readLog("nginx.log").firstSuccesses()
	before := len(delivered.during(slowed.Add(-step), step))

	var after []int
	for at := recovered; at.Sub(recovered) < fpmRecoveryPhase; at = at.Add(step) {
		after = append(after, len(delivered.during(at, step)))
	}
	r.Logf("recovery, in steps of %v: delivered %v, and %d before the slow phase", step, after, before)

	if room := fpmRoom(step, fpmFastWork); before*100 < room*85 {
		r.Errorf("%d events were delivered in %v before the slow phase, want 85 %% of %d", before, step, room)
	}
	if last := after[len(after)-1]; last*100 < before*90 {
		r.Errorf("%d events were delivered in the last %v, want 90 %% of %d", last, step, before)
	}
}
