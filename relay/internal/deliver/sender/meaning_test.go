package sender

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
)

func TestCauseOfABatchWithAResponse(t *testing.T) {
	for _, c := range []struct {
		status            int
		want, afterGiveUp Cause
	}{
		{302, CauseReceiver, CauseReceiver},
		{400, CauseEvent, CauseEvent},
		{401, CauseReceiver, CauseReceiver},
		{404, CauseUnknown, CauseEvent},
		{408, CauseUnknown, CauseEvent},
		{410, CauseUnknown, CauseEvent},
		{413, CauseSize, CauseSize},
		{429, CauseReceiver, CauseEvent},
		{500, CauseUnknown, CauseEvent},
		{502, CauseUnknown, CauseEvent},
		{503, CauseReceiver, CauseEvent},
	} {
		r := Result{Class: relay.HTTPClass(c.status), StatusCode: c.status, Error: statusError(c.status)}
		if got := Classify(&r).Cause; got != c.want {
			t.Errorf("status %d has cause %d, want %d", c.status, got, c.want)
		}

		r.Class |= relay.ClassFinal
		if got := Classify(&r).Cause; got != c.afterGiveUp {
			t.Errorf("status %d has cause %d after give_up, want %d", c.status, got, c.afterGiveUp)
		}
	}
}

func TestCauseOfABatchWithoutAResponse(t *testing.T) {
	for code, want := range map[relay.AttemptCode]Cause{
		relay.AttemptTimeout:           CauseUnknown,
		relay.AttemptConnectionReset:   CauseUnknown,
		relay.AttemptProtocol:          CauseUnknown,
		relay.AttemptConnectionRefused: CauseReceiver,
		relay.AttemptDNS:               CauseReceiver,
		relay.AttemptTLS:               CauseReceiver,
		relay.AttemptToken:             CauseReceiver,
	} {
		r := noResponse(wire.NewError(code, "detail"), 0)
		if got := Classify(&r).Cause; got != want {
			t.Errorf("%s has cause %d, want %d", code, got, want)
		}
	}
}
