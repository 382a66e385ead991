package metastate

import (
	"fmt"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/statetest"
)

func (b *metaBench) hook(id string) uint32 {
	b.Helper()
	return b.apply((&PutWebhook{Webhook: &relay.Webhook{ID: id, Tenant: 1}}).Encode()).Webhook.Ordinal
}

func (b *metaBench) job(id string, webhook uint32) *Result {
	b.Helper()
	return b.apply((&PutJob{&relay.ReplayJob{ID: id, Tenant: 1, Webhook: webhook, Kind: relay.JobReplay, Failures: []string{"fail_1"}, CreatedAt: 7}}).Encode())
}

func (b *metaBench) report(number uint64, partition, replayed, of int) *Result {
	b.Helper()
	return b.apply((&CompleteJobPartition{Stamp: 9, Number: number, Progress: relay.JobPartition{Partition: partition, JobProgress: relay.JobProgress{Count: 5, Done: 4, Replayed: replayed}}, Of: of}).Encode())
}

func (b *metaBench) open() (ids []string) {
	b.Helper()
	jobs, last, err := UnfinishedJobs(b.rows)
	if err != nil {
		b.Fatal(err)
	}
	for _, j := range jobs {
		if j.Number > last {
			b.Errorf("job %d is newer than the newest, %d", j.Number, last)
		}
		ids = append(ids, j.ID)
	}
	return ids
}

// A cancelled job ends immediately, although its partitions have yet to report.
func TestJobEndsWhenAllPartitionsHaveReported(t *testing.T) {
	b := &metaBench{t, statetest.NewMemory(nil), 0}
	webhook := b.hook("w")
	first, second := b.job("job_1", webhook).Job, b.job("job_2", webhook).Job
	if again := b.job("job_1", webhook).Job; again.Number != first.Number {
		t.Errorf("started again, it is %d, not %d", again.Number, first.Number)
	}
	if got := b.job("job_3", 99); got.Err == nil || got.Err.Code != relay.CodeNotFound {
		t.Errorf("of no webhook: %+v", got)
	}
	if got := b.open(); !slices.Equal(got, []string{"job_1", "job_2"}) {
		t.Errorf("open: %v", got)
	}
	b.report(first.Number, 1, 3, 2)
	if again := b.report(first.Number, 1, 3, 2); again.Job != nil {
		t.Errorf("reported twice: %+v", again.Job)
	}
	done := b.report(first.Number, 2, 4, 2).Job
	if done.EndedAt != 9 || done.Failures != nil || len(done.Partitions) != 2 {
		t.Errorf("done: %+v", done)
	}
	if share, ok := done.PartitionProgress(2); !ok || share.Replayed != 4 {
		t.Errorf("the second's share: %+v", share)
	}
	cancel := func(tenant uint32, id string) string {
		return b.code((&CancelJob{Stamp: 8, Tenant: tenant, ID: id}).Encode())
	}
	if got := cancel(1, "job_1"); got != relay.CodeConflict {
		t.Errorf("cancelled after its end: %q", got)
	}
	if got := cancel(2, "job_2"); got != relay.CodeNotFound {
		t.Errorf("cancelled by another store: %q", got)
	}
	if got := cancel(1, "job_2") + cancel(1, "job_2"); got != "" {
		t.Errorf("cancelled: %q", got)
	}
	if got := b.open(); !slices.Equal(got, []string{"job_2"}) {
		t.Errorf("open: %v", got)
	}
	b.report(second.Number, 1, 1, 2)
	if j := b.report(second.Number, 2, 0, 2).Job; j.EndedAt != 0 || j.CancelledAt != 8 || len(b.open()) != 0 {
		t.Errorf("cancelled and reported: %+v", j)
	}
	if got := b.report(77, 1, 1, 1); got.Job != nil {
		t.Errorf("a report of no job: %+v", got.Job)
	}
}

// Unfinished and stored jobs are limited, and all of them are deleted with their webhook.
func TestJobsPerWebhookAreLimited(t *testing.T) {
	b := &metaBench{t, statetest.NewMemory(nil), 0}
	webhook, other := b.hook("w"), b.hook("v")
	b.job("kept", other)
	rows := len(b.rows.Rows)
	for i := range relay.MaxOpenJobs {
		b.job(fmt.Sprint("open", i), webhook)
	}
	if got := b.job("more", webhook); got.Err == nil || got.Err.Code != relay.CodeConflict {
		t.Errorf("one more: %+v", got)
	}
	for i := range 2 * relay.MaxJobs {
		if i < relay.MaxOpenJobs {
			b.apply((&CancelJob{Stamp: 8, Tenant: 1, ID: fmt.Sprint("open", i)}).Encode())
		}
		if j := b.job(fmt.Sprint("job", i), webhook).Job; j == nil {
			t.Fatalf("job %d is refused", i)
		} else {
			b.report(j.Number, 1, 0, 1)
		}
	}
	var ids []string
	if err := Jobs(b.rows, webhook, 0, func(j *relay.ReplayJob) bool { ids = append(ids, j.ID); return true }); err != nil {
		t.Fatal(err)
	}
	if len(ids) != relay.MaxJobs || ids[0] != fmt.Sprint("job", 2*relay.MaxJobs-1) {
		t.Errorf("%d are kept, the newest %s", len(ids), ids[0])
	}
	if j, err := FindJob(b.rows, 1, "open0"); j != nil || err != nil {
		t.Errorf("the oldest: %+v, %v", j, err)
	}
	b.job("last", webhook)
	b.apply((&DeleteWebhook{Tenant: 1, ID: "w"}).Encode())
	// The webhook had two rows, and its deletion added one.
	if got := b.open(); !slices.Equal(got, []string{"kept"}) || len(b.rows.Rows) != rows-1 {
		t.Errorf("open: %v; %d rows, were %d", got, len(b.rows.Rows), rows)
	}
}
