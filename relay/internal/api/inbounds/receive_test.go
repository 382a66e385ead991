package inbounds

import (
	"context"
	"crypto/rand"
	"errors"
	"testing"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
)

// outage is the Lease and the Intake of a node that is cut off for one try.
type outage struct {
	Intake
	over    bool
	catchUp func()
}

func (o *outage) CheckLease() error {
	if o.over {
		return nil
	}
	o.over = true
	o.catchUp()
	return errOutdated
}

func (o *outage) PublishInbound(context.Context, []*relay.Event, []byte) []relay.PublishResult {
	if o.CheckLease() != nil {
		return []relay.PublishResult{{Err: errOutdated}}
	}
	return []relay.PublishResult{{}}
}

// requestDuringOutage returns a request whose endpoint gets a plugin during the outage.
func requestDuringOutage(t *testing.T) *received {
	keyring, err := access.NewKeyring([access.KeySize]byte{1})
	if err != nil {
		t.Fatal(err)
	}
	in := relay.Inbound{ID: "in", Name: "shop", Provider: inbound.Custom}
	in.Secret, err = keyring.Seal(rand.Reader, []byte("token"), inbound.SecretAAD(&in))
	if err != nil {
		t.Fatal(err)
	}

	endpoints := inbound.NewEndpoints(keyring)
	endpoints.Put(new(in))
	in.Plugin = &relay.InboundPlugin{Name: "mask"}

	node := &outage{catchUp: func() { endpoints.Put(&in) }}
	service := &Service{Options: Options{Endpoints: endpoints}, Lease: node, Intake: node}
	request := &web.Request{RequestCtx: &fasthttp.RequestCtx{}, Began: time.Now()}
	request.Node = &web.Node{Keyring: keyring, Random: rand.Reader}
	request.Init2(nil, nil, false)
	e := endpoints.ByID(in.ID)
	return &received{Handler: Handler{request, service}, endpoint: e, deadline: request.Began.Add(e.MaxWait())}
}

func verify(t *testing.T, r *received) *inbound.Verified {
	request := &inbound.Request{Method: "POST", Header: r.Header(), Token: []byte("token")}
	v, refusal := r.endpoint.Verify(request, r.Began)
	if refusal != nil {
		t.Fatal(refusal)
	}
	return v
}

func TestRequestWaitsForTheLeaseAndGetsTheNewPlugin(t *testing.T) {
	r := requestDuringOutage(t)
	if err := r.useCurrentEndpoint(); err != nil || r.endpoint.Plugin == nil {
		t.Errorf("plugin %v, error %v", r.endpoint.Plugin, err)
	}
}

func TestRequestIsRefusedIfTheLeaseReturnsTooLate(t *testing.T) {
	r := requestDuringOutage(t)
	r.deadline = r.Began
	if r.useCurrentEndpoint() == nil {
		t.Error("the request continues with an outdated endpoint")
	}
}

func TestWaitingEventIsNotStoredWithoutTheNewPlugin(t *testing.T) {
	r := requestDuringOutage(t)
	v := verify(t, r)

	if added, err := r.store(v, []*relay.Event{v.Event()}, nil); !errors.Is(err, errNewPlugin) {
		t.Errorf("%d events are stored, error %v", added, err)
	}
}

// busyWriter stores an endpoint at the second try.
type busyWriter struct {
	Writer
	endpoints *inbound.Endpoints
	tries     int
}

func (w *busyWriter) PutInbound(_ context.Context, in *relay.Inbound) error {
	w.tries++
	if w.tries == 1 {
		return errOutdated
	}
	w.endpoints.Put(in)
	return nil
}

func TestEndpointOfAnOlderReleaseGetsAKeyForItsFirstKeptRequest(t *testing.T) {
	r := requestDuringOutage(t) // its plugin has no on_error, and it has no key
	writer := &busyWriter{endpoints: r.Endpoints}
	r.Meta = writer
	if err := r.useCurrentEndpoint(); err != nil {
		t.Fatal(err)
	}
	v := verify(t, r)

	for range 2 {
		if _, _, err := r.storeRequest(v.NewCall(), "mask@1", "failed"); err != nil {
			t.Error(err)
		}
	}
	if writer.tries != 2 {
		t.Errorf("the endpoint was written %d times", writer.tries)
	}
}
