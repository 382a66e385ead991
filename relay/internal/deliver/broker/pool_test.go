package broker

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// fakeBroker counts its clients, and answers the publishes with the numbers 1, 2 and so on as a test says.
type fakeBroker struct {
	*Pool
	open, publishes atomic.Int32
	answer          func(n int32, closed <-chan struct{}) *Error
}

type fakeClient struct {
	*fakeBroker
	closed chan struct{}
}

func (c fakeClient) Publish(context.Context, *Message) (string, *Error) {
	return "receipt", c.answer(c.publishes.Add(1), c.closed)
}

func (c fakeClient) Connect(context.Context) *Error { return c.answer(0, c.closed) }

func (c fakeClient) Close() {
	close(c.closed)
	c.open.Add(-1)
}

func run(t *testing.T, answer func(int32, <-chan struct{}) *Error, test func(*testing.T, *fakeBroker)) {
	synctest.Test(t, func(t *testing.T) {
		b := &fakeBroker{answer: answer}
		b.Pool = NewPool(map[*destination.Kind]Open{destination.Kafka: func(*Settings) (Client, error) {
			b.open.Add(1)
			return fakeClient{b, make(chan struct{})}, nil
		}})
		defer b.Close()
		test(t, b)
	})
}

func settings(webhook uint32, version uint64) *Settings {
	return &Settings{
		Webhook: &relay.Webhook{Ordinal: webhook, Version: version},
		Address: &destination.Address{Stored: "kafka://broker/orders"},
	}
}

func (b *fakeBroker) attempt(s *Settings, m Message, timeout time.Duration) (took time.Duration, err *Error) {
	began := time.Now()
	_, err = b.Publish(s, &m, began.Add(timeout))
	return time.Since(began), err
}

// wholeMinute is how long an attempt with a timeout of a minute keeps trying.
const wholeMinute = time.Minute - timeToExplain

func accepts(int32, <-chan struct{}) *Error { return nil }

func hangs(_ int32, closed <-chan struct{}) *Error {
	<-closed
	return Lost()
}

func TestTimeoutHoldsIfAClientIgnoresIt(t *testing.T) {
	run(t, hangs, func(t *testing.T, b *fakeBroker) {
		const timeout = 3 * idleTime // a client in use is not idle
		took, err := b.attempt(settings(1, 1), Message{}, timeout)
		if took != timeout || err.Code != relay.AttemptTimeout {
			t.Errorf("%v after %v", err, took)
		}

		if err := b.Connect(settings(1, 1), time.Second); err.Code != relay.AttemptTimeout {
			t.Errorf("connecting: %v", err)
		}
	})
}

func TestTransientFaultIsTriedAgainWithinTheAttempt(t *testing.T) {
	electing := func(n int32, _ <-chan struct{}) *Error {
		if n == 10 {
			return nil
		}
		return Lost()
	}

	run(t, electing, func(t *testing.T, b *fakeBroker) {
		if _, err := b.attempt(settings(1, 1), Message{}, time.Minute); err != nil {
			t.Errorf("the attempt has failed with %v", err)
		}
		took, err := b.attempt(settings(1, 1), Message{}, time.Minute)
		if took != wholeMinute || err.Code != Lost().Code {
			t.Errorf("a fault that stays gives %v after %v", err, took)
		}
		if took, err := b.attempt(settings(1, 1), Message{Test: true}, time.Minute); took > time.Second || err == nil {
			t.Errorf("a test gives %v after %v", err, took)
		}
	})
}

func TestAttemptWaitsOnlyForABrokerThatWasUp(t *testing.T) {
	goesDown := func(n int32, _ <-chan struct{}) *Error {
		if n == 2 {
			return nil
		}
		return Failure(relay.AttemptConnectionRefused, "")
	}

	run(t, goesDown, func(t *testing.T, b *fakeBroker) {
		for i, want := range []time.Duration{0, 0, wholeMinute, 0} {
			if took, err := b.attempt(settings(1, 1), Message{}, time.Minute); took != want {
				t.Errorf("attempt %d ends with %v after %v", i+1, err, took)
			}
		}
	})
}

func TestRefusalEndsTheAttempt(t *testing.T) {
	refuses := func(int32, <-chan struct{}) *Error { return Refusal(404, "no topic", "") }
	run(t, refuses, func(t *testing.T, b *fakeBroker) {
		if _, err := b.attempt(settings(1, 1), Message{}, time.Minute); err.Status != 404 || b.publishes.Load() != 1 {
			t.Errorf("%v after %d publishes", err, b.publishes.Load())
		}
	})
}

func TestReceiptShowsARepeatOnlyAfterAnUnconfirmedCopy(t *testing.T) {
	for _, unconfirmed := range []bool{false, true} {
		failsTwice := func(n int32, _ <-chan struct{}) *Error {
			if n > 2 {
				return nil
			}
			err := Lost()
			err.Unconfirmed = unconfirmed && n == 1
			return err
		}

		run(t, failsTwice, func(t *testing.T, b *fakeBroker) {
			receipt, err := b.Publish(settings(1, 1), &Message{}, time.Now().Add(time.Minute))
			if err != nil || receipt.Repeated != unconfirmed {
				t.Errorf("unconfirmed %v: %+v, %v", unconfirmed, receipt, err)
			}
		})
	}
}

func TestClientExplainsItsTimeout(t *testing.T) {
	throttled := func(int32, <-chan struct{}) *Error {
		time.Sleep(wholeMinute)
		return Refusal(429, "quota", "")
	}

	run(t, throttled, func(t *testing.T, b *fakeBroker) {
		if _, err := b.attempt(settings(1, 1), Message{}, time.Minute); err.Status != 429 {
			t.Errorf("got %v", err)
		}
	})
}

func TestClientWithALastingFaultIsReplaced(t *testing.T) {
	var first <-chan struct{}
	onlyFirstFails := func(n int32, client <-chan struct{}) *Error {
		if n == 1 {
			first = client
		}
		if client != first {
			return nil
		}
		err := Refusal(403, "no producer id", "")
		err.Lasting = true
		return err
	}

	run(t, onlyFirstFails, func(t *testing.T, b *fakeBroker) {
		_, err := b.attempt(settings(1, 1), Message{}, time.Minute)
		time.Sleep(time.Second)
		if err != nil || b.open.Load() != 1 {
			t.Errorf("%v, with %d clients", err, b.open.Load())
		}
	})
}

func TestOnlyWebhooksInUseHaveAClient(t *testing.T) {
	run(t, accepts, func(t *testing.T, b *fakeBroker) {
		want := func(clients int32) {
			t.Helper()
			synctest.Wait()
			if got := b.open.Load(); got != clients {
				t.Fatalf("%d clients are open, want %d", got, clients)
			}
		}

		for _, s := range []*Settings{settings(1, 1), settings(1, 1), settings(1, 2), settings(2, 2)} {
			b.attempt(s, Message{}, time.Second)
			b.Connect(s, time.Second)
		}
		want(3)

		for range 3 {
			time.Sleep(idleTime - time.Second)
			b.attempt(settings(1, 2), Message{}, time.Second)
		}
		want(1)

		time.Sleep(idleTime)
		want(0)
	})
}

func TestCloseEndsAttemptsAndClients(t *testing.T) {
	run(t, hangs, func(t *testing.T, b *fakeBroker) {
		time.AfterFunc(time.Second, b.Close)
		if took, err := b.attempt(settings(1, 1), Message{}, time.Minute); took != time.Second || err == nil {
			t.Errorf("%v after %v", err, took)
		}

		synctest.Wait()
		if _, err := b.attempt(settings(1, 1), Message{}, time.Minute); err == nil || b.open.Load() != 0 {
			t.Errorf("a later attempt gives %v, with %d clients", err, b.open.Load())
		}
	})
}
