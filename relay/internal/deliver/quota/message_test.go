package quota

import (
	"bytes"
	"encoding/hex"
	"reflect"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
	"github.com/omnisales/edgerelay/relay/internal/deliver/turn"
)

func TestMessagesRoundTrip(t *testing.T) {
	now := time.Unix(1_700_000_000, 0)
	ago := func(d time.Duration) time.Time { return now.Add(-d) }
	h := health.Receiver{
		PausedUntil: now.Add(time.Second),
		Streak: health.Streak{
			Failures:  20,
			First:     now.Add(-time.Minute),
			Last:      now.Add(-time.Second),
			Raised:    true,
			Uncounted: 3,
			DownSince: ago(8),
		},
		Pace: health.Pace{
			Slots: 2.5, Rate: health.Rate{PerSecond: 0.25}, Cause: relay.SlowDownTimeout, Mixed: true,
			Latest: health.Latest{Accepted: ago(6), Answered: ago(5), Took: 4}, SlowedAt: ago(6), Patience: 7,
		},
		Breaker: health.Breaker{
			Hold:   health.HoldRetries,
			Opened: now.Add(-time.Second / 2),
			Probe:  now.Add(time.Second / 2),
			Wait:   time.Second,
		},
	}
	outcomes := health.Outcomes{Rejected: 2, Hold: health.HoldAll, Tested: true, Signs: health.Signs{
		Overloads: 1, Started: ago(3), Cause: relay.SlowDownRateLimit, TimedOutAfter: 2, OtherFailures: 3, Hung: true,
		Refused: 4, RefusedAgain: 5, Recovered: 6, Latest: h.Pace.Latest,
	}}
	v := request{
		incarnation:    1 << 63,
		seq:            7,
		acked:          3,
		requestContact: true,
		shards: []shardRequest{
			{
				partition: 2,
				term:      9,
				fullSync:  true,
				more:      true,
				reports: []usageReport{
					{webhook: 5, inFlight: 1, wants: 70_000, outcomes: outcomes, receiver: h},
					{webhook: 6, claim: claim{rank: turn.Rank{Category: turn.Resend, Since: ago(9)}}},
				},
			},
			{partition: 3},
		},
	}
	v.shards[1].reports = []usageReport{}
	b := v.encode(now)
	if got, err := decodeRequest(b, now); err != nil || !reflect.DeepEqual(got, v) {
		t.Errorf("request decoded as %+v, %v", got, err)
	}
	r := response{
		seq:    7,
		number: 4,
		more:   true,
		shards: []shardResponse{
			{
				partition: 2,
				term:      9,
				synced:    true,
				grants:    []grant{{webhook: 5, slots: 3, permits: permitRun{first: now.Add(1), left: 2, late: -5}, receiver: h}},
			},
		},
	}
	if got, err := decodeResponse(r.encode(now), now); err != nil || !reflect.DeepEqual(got, r) {
		t.Errorf("response decoded as %+v, %v", got, err)
	}
	for i := range b {
		if _, err := decodeRequest(b[:i], now); err == nil {
			t.Errorf("the first %d bytes of a request are accepted", i)
		}
	}
	if _, err := decodeRequest(append([]byte{messageVersion + 1}, b[1:]...), now); err == nil {
		t.Error("a message of another version is accepted")
	}
}

// Release 0.6.0 has written these messages. It reads ours only if they are the same, apart from the unused fields.
func TestMessagesOfThePreviousRelease(t *testing.T) {
	now := time.Unix(1_700_000_000, 0)
	written, _ := hex.DecodeString("010107000601020900010582808480c0888008e0c50828020c0e")
	v, err := decodeRequest(written, now)
	if err != nil || !bytes.Equal(v.encode(now), written) {
		t.Fatalf("request decoded as %+v, %v", v, err)
	}
	if r := v.shards[0].reports[0]; r.wants != 70_000 || r.outcomes.Signs.Recovered != 6 || r.receiver.Pace.Patience != 7 {
		t.Errorf("report decoded as %+v", r)
	}

	written, _ = hex.DecodeString("01070406010209000105a1808180040608280e")
	r, err := decodeResponse(written, now)
	if err != nil || !bytes.Equal(r.encode(now), written) {
		t.Fatalf("response decoded as %+v, %v", r, err)
	}
	if g := r.shards[0].grants[0]; g.slots != 3 || g.permits.left != 4 || g.receiver.Pace.Patience != 7 {
		t.Errorf("grant decoded as %+v", g)
	}
}

func TestShortRequestOfThePreviousReleaseKeepsItsHold(t *testing.T) {
	written, _ := hex.DecodeString("0180808080808080808001070301020209030205ffffff0102e0c508080c0480f882ad1680d0acf30e02" +
		"068098dc9334020280a8d6b9078094ebdc038094ebdc0380a8d6b9072880e0ba84bf0380a8d6b907028827882706020103000000")

	v, err := decodeRequest(written, time.Unix(1_700_000_000, 0))
	if err != nil || v.shards[0].reports[0].receiver.Breaker.Hold != health.HoldAll {
		t.Errorf("request decoded as %+v, %v", v, err)
	}
}
